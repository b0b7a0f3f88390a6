// Keeps classes in the teacher's browser, and in files.

import { toLink } from "../ui/bytes";
import { remember, remembered } from "../client/web-storage";
import { factsMost, merge, readFacts, type Facts } from "./facts";
import { studentTells, teacherSays } from "./member";
import { peopleMost, type KeptClass } from "./register";
import { testsMost } from "./results";
import { codeOf, keysOf, readKey } from "./seal";

/** Where the browser keeps the code of the last class. The classes are below it, by code. */
const key = "tabraft.teacher";
/** The largest file that is read, in bytes. */
export const fileMost = 8 << 20;

const teacherKnows = new RegExp(`${studentTells.source}|^\\.(?:came|seen|same|out|exam \\d{1,16})$`);

/** Writes a class as text. It has the private key. */
export function writeClass({ secret, said, people }: KeptClass): string {
  return JSON.stringify({ tabraft: "class", version: 1, secret, said, people });
}

/** Reads a result of writeClass. It throws an Error that ends the sentence "… cannot be opened:". */
export function readClass(text: string): KeptClass {
  let given: Partial<KeptClass> & { tabraft?: unknown; version?: unknown };
  try {
    given = JSON.parse(text.replace(/^\ufeff/, "").trim()) as typeof given;
  } catch {
    throw new Error("it is no class that was saved here, or it is damaged");
  }
  if (given?.tabraft !== "class" || !readKey(given.secret)) throw new Error("it is no class that was saved here");
  if (given.version !== 1) throw new Error("a newer version of tabraft has saved it");
  const people = Object.entries(given.people ?? {})
    .filter(([id]) => /^[0-9a-f]{16}$/.test(id))
    .slice(0, peopleMost);
  return {
    secret: given.secret!,
    said: readFacts(given.said, teacherSays, Number.MAX_SAFE_INTEGER),
    people: Object.fromEntries(
      people.map(([id, facts]) => [id, readFacts(facts, teacherKnows, Number.MAX_SAFE_INTEGER, factsMost + testsMost)]),
    ),
  };
}

export function newClass(): KeptClass {
  return { secret: toLink(keysOf().secretKey), said: {}, people: {} };
}

export function codeOfClass({ secret }: Pick<KeptClass, "secret">): string {
  return codeOf(keysOf(readKey(secret)).publicKey);
}

/** Returns a class that this browser keeps: the last one, unless a code says which. */
export function keptClass(code = remembered(key)): KeptClass | undefined {
  try {
    return readClass(remembered(`${key}.${code}`) ?? "");
  } catch {
    return undefined;
  }
}

/** Returns the codes of the classes that this browser keeps, and how many people each has. */
export function keptClasses(): { code: string; people: number }[] {
  let names: string[] = [];
  try {
    names = Object.keys(localStorage);
  } catch {
    /* nothing is kept */
  }
  return names
    .filter((name) => name.startsWith(`${key}.`))
    .map((name) => name.slice(key.length + 1))
    .map((code) => ({ code, people: Object.keys(keptClass(code)?.people ?? {}).length }));
}

/** Keeps a class, with what another page has kept of it meanwhile. Returns false if the browser refuses. */
export function keepClass(kept: KeptClass, code: string): boolean {
  const text = writeClass(merged(kept, keptClass(code)));
  remember(`${key}.${code}`, text);
  remember(key, code);
  try {
    return localStorage.getItem(`${key}.${code}`) === text;
  } catch {
    return false;
  }
}

function merged(kept: KeptClass, other: KeptClass | undefined): KeptClass {
  if (!other) return kept;
  const people: Record<string, Facts> = {};
  for (const id of new Set([...Object.keys(kept.people), ...Object.keys(other.people)]))
    people[id] = merge(kept.people[id] ?? {}, other.people[id] ?? {});
  return { ...kept, said: merge(kept.said, other.said), people };
}

/** Deletes a class from this browser. */
export function forgetClass(code: string): void {
  remember(key, "");
  try {
    localStorage.removeItem(`${key}.${code}`);
  } catch {
    /* nothing is kept */
  }
}
