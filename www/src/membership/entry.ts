// The loader for class support, which every page includes. It loads student.ts only in a browser in which somebody has
// joined a class, or is invited to one.

import { h } from "../ui/dom";
import { linkFields } from "../ui/link";
import { metaElements } from "../platform/meta";
import { remembered, rememberedAs } from "../platform/web-storage";
import { classOf, currentPerson, isChosen, noteChoice, pagePerson, people, personal, storageFull } from "./person";
import { deleteRemovedData } from "./removal";
import type { Membership } from "./state";

/**
 * Each Membership is stored under the personal key `${classKey}.${code}`. The key itself exists only in the data of
 * releases without people, until class/student/migrate.ts has run.
 */
export const classKey = "tabraft.class";

/** The window events that say that the class script knows who is there, and that the page has its header. */
export const personChosen = "tabraft-person-chosen";
export const headerShown = "tabraft-header-shown";

/** Returns what the page's person has stored about their class. */
export function membership(): Partial<Membership> {
  const code = classOf();
  return code ? rememberedAs(personal(`${classKey}.${code}`), {}) : {};
}

export function inClass(): boolean {
  return classOf() !== "";
}

function isInvited(): boolean {
  return linkFields(location.hash).has("class");
}

/** Reports whether the class script must find out who is there. */
function isInDoubt(): boolean {
  return isInvited() || remembered(classKey) !== null || !isChosen();
}

/** Resolves when the page's person is known to be at the computer. A page with personal work waits for that. */
export async function awaitPerson(): Promise<void> {
  const { dataset } = document.documentElement;
  dataset["person"] = "awaited";
  followPeople();
  if (isInDoubt()) await new Promise((resolve) => addEventListener(personChosen, resolve, { once: true }));
  dataset["person"] = "shown";
}

/** Reports whether the page waits in awaitPerson. */
export function awaitsPerson(): boolean {
  return document.documentElement.dataset["person"] === "awaited";
}

let isFollowing = false;

/** Loads the class script when it is needed, and ends the page when another person is chosen. */
export function followPeople(): void {
  if (isFollowing) return;
  isFollowing = true;
  pagePerson();
  deleteRemovedData();
  addEventListener("hashchange", () => {
    if (isInvited()) location.reload();
  }); // a link that was pasted into an open page
  addEventListener(storageFull, () => showFailure(fullText), { once: true });
  let isLoaded = isInDoubt() || people().length > 0;
  if (isLoaded) loadClassScript();
  const follow = () => {
    if (currentPerson() !== pagePerson()) return reloadForPerson();
    if (isLoaded || !inClass()) return;
    // This page's guest has joined a class in another tab.
    isLoaded = true;
    noteChoice(pagePerson());
    loadClassScript();
  };
  for (const event of ["storage", "pageshow"]) addEventListener(event, follow);
}

function loadClassScript(): void {
  const [part] = metaElements("tabraft-class");
  if (!part) return;
  const script = h("script", { src: part.content });
  script.onerror = () => awaitsPerson() && showFailure("A part of this page could not be loaded. Reload the page.");
  document.head.append(h("link", { rel: "stylesheet", href: part.dataset["sheet"]! }), script);
}

export const fullText =
  "This browser's storage for this site is full, so your latest progress is not stored. Under their names, people " +
  "who no longer work here can save their work and remove it.";

function showFailure(text: string): void {
  document.body.prepend(h("p", { class: "notice", role: "alert" }, text));
}

/** Loads the page for the current person. The page, and the fragment of its address, may have another one's work. */
export function reloadForPerson(): void {
  const showsOthersWork = currentPerson() !== pagePerson() && document.documentElement.dataset["person"] === "shown";
  if (!showsOthersWork) return location.reload();
  document.documentElement.style.visibility = "hidden";
  location.replace(location.pathname + location.search);
}
