// The door of a class. Each page with a header has it. Students load the rest of the class, and others do
// not.

import { h } from "../ui/dom";
import { linkFields } from "../ui/link";
import { remembered, rememberedAs } from "../client/web-storage";

/** Where a browser keeps the code of its class. The membership is below it, by code. */
export const classKey = "tabraft.class";

/** What the lab needs of a browser's membership in a class: what the teacher has said of the lab, and
 * the teacher's clock minus ours. */
export function membership(): { tells?: string; exam?: string; ahead?: number } {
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

/** Loads the class's part of the page for a student. */
export function openDoor(): void {
  addEventListener("hashchange", () => {
    if (isInvited()) location.reload();
  }); // a link that was pasted into an open page
  const part = document.querySelector<HTMLMetaElement>('meta[name="tabraft-class"]');
  if (part && inClass())
    document.head.append(
      h("link", { rel: "stylesheet", href: part.dataset["sheet"]! }),
      h("script", { src: part.content }),
    );
}
