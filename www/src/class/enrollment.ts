// How a browser joins a class and leaves it. It does not use the DOM, so it is tested without a browser.
//
// Students share computers, and most just close the tab when they go. So whoever types a code or opens a class's link
// has arrived anew, and joins only after saying whether they are the student who was here before.

import { remember, remembered, rememberedAs } from "../client/web-storage";
import { forgetPaper } from "./paper";
import { toLink } from "../ui/bytes";
import { forgetAnswers, startAfresh } from "../ui/progress";
import { codeOf, idOf, keysOf } from "./crypto";
import { classKey } from "./entry";
import { getValue } from "./facts";
import { Member, newMembership } from "./member";
import type { Earlier, Membership } from "./state";

/** The localStorage key of the name of the student who left last, for when the next one joins another class. */
const leaverKey = `${classKey}.left`;

const keyOf = (code: string): string => `${classKey}.${code}`;
const read = (code: string): Partial<Membership> => rememberedAs(keyOf(code), {});
const write = (code: string, membership: Partial<Membership>): void =>
  remember(keyOf(code), JSON.stringify(membership));
const nameOf = ({ facts = {} }: Partial<Membership>): string => getValue(facts, "name");

/** Returns this browser's member of the class with a code. */
export function memberOf(code: string): Member {
  const key = keyOf(code);
  return new Member({ read: () => remembered(key), write: (text) => remember(key, text) }, () => Date.now());
}

/** Joins the class of the teacher with a public key. `secret` is the student's key, from another of their devices. */
export function joinClass(teacher: Uint8Array, secret?: Uint8Array): void {
  const code = codeOf(teacher);
  const stored = read(code);
  if (secret && toLink(secret) === stored.secret) {
    write(code, { ...stored, previous: "", followed: 0 });
  } else if (secret || !stored.secret) {
    const membership = membershipFor(toLink(teacher), stored, secret);
    const previous = stored.previous || lastStudent(stored);
    write(code, { ...membership, previous });
  } else if (!stored.previous) {
    write(code, withdrawn(stored));
  }
  remember(classKey, code);
}

/** Returns the name of the student who was in a class last, or "". `stored` belongs to the class that is joined. */
function lastStudent(stored: Partial<Membership>): string {
  const code = remembered(classKey);
  if (code) return previousStudent(code) || nameOf(read(code));
  return remembered(leaverKey) ?? nameOf(stored);
}

/** Returns a new membership, which takes the place of `replaced`. */
function membershipFor(teacher: string, replaced: Partial<Membership>, secret?: Uint8Array): Membership {
  const { publicKey, secretKey } = keysOf(secret);
  const membership = newMembership(teacher, toLink(secretKey), idOf(publicKey));
  // A student's second device gets the name from the teacher.
  return { ...membership, unnamed: !secret, unsent: unsentOf(replaced) };
}

/** Returns the students of a membership, its own included, whose quiz results the teacher lacks. */
function unsentOf({ secret, facts = {}, papers = {}, delivered = "", unsent = [] }: Partial<Membership>): Earlier[] {
  return secret && getValue(facts, "exam") !== delivered ? [...unsent, { secret, facts, papers }] : unsent;
}

/** Returns the membership of a student who may have left. If they return, they go to the class's activity again. */
function withdrawn(membership: Partial<Membership>): Partial<Membership> {
  return { ...membership, previous: nameOf(membership), followed: 0 };
}

export function leaveClass(code: string): void {
  const stored = read(code);
  if (!stored.previous) write(code, withdrawn(stored));
  remember(leaverKey, previousStudent(code));
  remember(classKey, "");
}

/** Returns the name of the last student, while it is unknown who is at the computer now. Otherwise "". */
export function previousStudent(code: string): string {
  return read(code).previous ?? "";
}

/** Who is at the computer: the previous student, or a new one who starts afresh or takes over the browser's work. */
export type Identity = "same" | "new" | "afresh";

/** Completes joining a class that has a previousStudent. */
export function identify(code: string, who: Identity): void {
  const { previous, ...stored } = read(code);
  if (!previous) return; // another tab has answered
  if (who === "same") return write(code, stored);
  forgetAnswers();
  forgetPaper();
  if (who === "afresh") startAfresh(previous);
  // If the previous student was in another class, or the link named a student, the membership is not theirs anyway.
  write(code, nameOf(stored) === previous ? membershipFor(stored.key!, stored) : stored);
}
