// Tells the applications of one origin apart, if they do not name their storage.
//
// A page describes its application by marks. Two pages that have a mark in common are one application:
//
//   the page's path       it stays the same in any deployment
//   the page's scripts    they are the same at each route of a router
//   the page's folder     only without signaling, where no invitation can reveal anything to another person
//
// wasm/internal/disk/applications_js.go chooses a room by the marks.

import type { Options } from "./api";
import { isBundled, programURL } from "./program-url";

/** Matches the hash that Vite, esbuild, Angular, Parcel and webpack put into the name of a script. */
const fileHash = /[-.](?:[\w-]{8}|[\da-f]{9,})(?=\.m?js$)/;

const folderOf = (path: string) => path.slice(0, path.lastIndexOf("/") + 1);

/** Returns the marks of this page, separated by spaces. The first is its path. */
export function applicationMarks({ storage, signal, program }: Options): string {
  const path = location.pathname.replace(/\/index\.html$/, "/"),
    scripts = describeScripts(path, program);
  const marks = [path];
  if (scripts) marks.push(`scripts:${hash(scripts)}`);
  if (!signal) marks.push(`folder:${folderOf(path)}`);
  if (storage !== undefined) marks.push("named");
  return marks.join(" ");
}

export function isSameApplication(marks: string, others: string): boolean {
  return marks.split(" ").some((mark) => others.split(" ").includes(mark));
}

/** Describes the page's code in a way that survives a deployment. Returns "" if the page has nothing to tell it by. */
function describeScripts(path: string, givenProgram: Options["program"]): string {
  const program = new URL(givenProgram ?? programURL() ?? "", document.baseURI);
  const modules = [...document.scripts]
    .filter(({ type }) => type === "module")
    .flatMap((script) => describeModule(script, program));
  // Next.js, SvelteKit and webpack have no module in the page, and their other scripts vary with the route. But each of
  // their builds has a folder of its own.
  const isRouteOfABuild = (givenProgram !== undefined || isBundled()) && !path.endsWith(".html");
  if (modules.length === 0 && !isRouteOfABuild) return "";
  return JSON.stringify([program.origin + folderOf(program.pathname), ...modules]);
}

/** Returns a module's text if it is inline, and else its path. It returns nothing for a third party's module. */
function describeModule({ src, text }: HTMLScriptElement, program: URL): string[] {
  if (!src) return [text];
  const { origin, pathname } = new URL(src);
  return [location.origin, program.origin].includes(origin) ? [pathname.replace(fileHash, "")] : [];
}

/** The 32-bit FNV-1a hash. It must not change, because stored rooms have its results. */
function hash(text: string): number {
  let sum = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) sum = Math.imul(sum ^ text.charCodeAt(i), 0x01000193);
  return sum >>> 0;
}
