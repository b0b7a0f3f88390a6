// The loader for class support, which every page includes. It loads student.ts only in a browser that has joined a
// class.

import { h } from "../ui/dom";
import { linkFields } from "../ui/link";
import { remembered, rememberedAs } from "../platform/web-storage";
import { freshStart } from "../ui/progress";
import type { Membership } from "./state";
import { metaElements } from "../platform/meta";

/** The localStorage key of the current class code. Each Membership is stored under `${classKey}.${code}`. */
export const classKey = "tabraft.class";

/** Returns what this browser has stored about its class. */
export function membership(): Partial<Membership> {
  const code = remembered(classKey);
  return code ? rememberedAs(`${classKey}.${code}`, {}) : {};
}

/** Reports whether this browser belongs to a student in a class. */
export function inClass(): boolean {
  return Boolean(remembered(classKey)) || isInvited();
}

function isInvited(): boolean {
  return linkFields(location.hash).has("class");
}

/** Loads the class script and its style sheet, now or when another tab has joined a class. */
export function loadClassScript(): void {
  addEventListener("hashchange", () => {
    if (isInvited()) location.reload();
  }); // a link that was pasted into an open page
  const [part] = metaElements("tabraft-class");
  if (!part) return;
  const load = () =>
    document.head.append(
      h("link", { rel: "stylesheet", href: part.dataset["sheet"]! }),
      h("script", { src: part.content }),
    );
  if (inClass()) return load();
  const loadedAfter = freshStart().at;
  const waiting = new AbortController();
  const follow = () => {
    const { secret, previous } = membership();
    if (!secret || previous) return;
    waiting.abort();
    if (freshStart().at === loadedAfter) load();
    else reloadWithoutFragment();
  };
  for (const event of ["storage", "pageshow"]) addEventListener(event, follow, { signal: waiting.signal });
}

/** The page and the fragment of its address may have the previous student's work. */
export function reloadWithoutFragment(): void {
  location.replace(location.pathname + location.search);
}
