// How a browser joins a class and leaves it. It does not use the DOM, so it is tested without a browser.

import { remember, remembered } from "../client/web-storage";
import { toLink } from "../ui/bytes";
import { codeOf, idOf, keysOf } from "./crypto";
import { classKey } from "./entry";
import { Member, newMembership } from "./member";

/** Returns this browser's member of the class with a code. */
export function memberOf(code: string): Member {
  const key = `${classKey}.${code}`;
  return new Member({ read: () => remembered(key), write: (text) => remember(key, text) }, () => Date.now());
}

/** Joins the class of the teacher with a public key. `secret` is the student's key, from another of their devices. */
export function joinClass(teacher: Uint8Array, secret?: Uint8Array): void {
  const code = codeOf(teacher);
  const key = `${classKey}.${code}`;
  if (secret || !remembered(key)) {
    const { publicKey, secretKey } = keysOf(secret);
    const membership = newMembership(toLink(teacher), toLink(secretKey), idOf(publicKey));
    // A student's second device gets the name from the teacher.
    remember(key, JSON.stringify({ ...membership, unnamed: !secret }));
  }
  remember(classKey, code);
}

export function leaveClass(): void {
  remember(classKey, "");
}
