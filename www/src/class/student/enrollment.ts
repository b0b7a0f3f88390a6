// How a browser joins a class and leaves it. It does not use the DOM, so it is tested without a browser.
//
// Students share computers, and most just close the tab when they go. So whoever types a code or opens a class's link
// has arrived anew, and joins only after saying who they are.
//
// A browser has a Membership for each class, but only one set of work: progress, code and a paper. That belongs to its
// last user, who may have been in another class. So the browser counts its users, and a Membership has the number of
// its student. The work is that student's only while no further user has been counted. ownership.ts tells
// it from the work that was done while the browser did not know who was there.

import { fenceOffLateWrites, remember, remembered, rememberedAs } from "../../platform/web-storage";
import { toLink } from "../../ui/bytes";
import { forgetGuesses, progress } from "../../ui/progress";
import { codeOf, idOf, keysOf, readKey } from "../net/crypto";
import { classKey } from "../../membership/entry";
import { getValue, put } from "../model/facts";
import { Member, newMembership, progressValues } from "../model/member";
import { forgetPaper } from "../../membership/paper";
import { readQuiz } from "../../membership/quiz";
import { readResult } from "../../membership/result";
import type { Earlier, Membership } from "../../membership/state";
import { handOver, hasUnownedWork, recordOwner } from "./ownership";

/** The localStorage key of the name of the student who left last, for when the next one joins another class. */
const leaverKey = `${classKey}.left`;
/** The localStorage key of the number of the browser's last user. */
const userKey = `${classKey}.user`;

type Stored = Partial<Membership>;

const keyOf = (code: string): string => `${classKey}.${code}`;
const read = (code: string): Stored => rememberedAs(keyOf(code), {});
const nameOf = ({ facts = {} }: Stored): string => getValue(facts, "name");
const userNumber = (): number => Number(remembered(userKey)) || 0;

/** Stores a membership after somebody has arrived, has answered or has left. No open tab may undo that. */
function write(code: string, membership: Stored): void {
  remember(keyOf(code), JSON.stringify(membership));
  fenceOffLateWrites(keyOf(code));
}

/** Returns this browser's member of a class. It has no membership while the browser is in another class. */
export function memberOf(code: string): Member {
  const key = keyOf(code);
  const storage = {
    read: () => (remembered(classKey) === code ? remembered(key) : null),
    write: (text: string) => remember(key, text),
    fence: () => fenceOffLateWrites(key),
  };
  return new Member(storage, () => Date.now());
}

/**
 * Notes that somebody has typed a code. Returns the teacher's public key, if this browser has it. Otherwise the browser
 * leaves its class, because the person may be another student, who goes on working while the teacher is away.
 */
export function typeCode(code: string): Uint8Array | undefined {
  const key = readKey(read(code).key);
  const current = remembered(classKey);
  if (!key && current) leaveClass(current);
  return key;
}

/** Joins the class of the teacher with a public key. `secret` is the student's key, from another of their devices. */
export function joinClass(teacher: Uint8Array, secret?: Uint8Array): void {
  endVisit();
  const code = codeOf(teacher);
  const stored = read(code);
  const previous = lastUser() || nameOf(stored);
  const given = secret ? toLink(secret) : "";
  const linked = given === stored.secret ? "" : given;
  const arrival: Stored = { ...stored, key: toLink(teacher), previous, linked, followed: 0 };
  write(code, arrival);
  remember(classKey, code);
  if (hasUnownedWork()) return;
  if (!previous) identify(code, { isStudent: false });
  else if (given === stored.secret && hasOwnWork(arrival)) identify(code, { isStudent: true });
}

/** Gives the work so far to the student who is known to be at the computer, if any. No tab need have reported it. */
function endVisit(): void {
  const member = memberOf(remembered(classKey) ?? "");
  if (!member.membership) return;
  member.recordProgress(progressValues(progress()));
  recordOwner();
}

/** Returns the name of the student who was in any class last, or "". */
function lastUser(): string {
  const code = remembered(classKey);
  if (!code) return remembered(leaverKey) ?? "";
  const stored = read(code);
  return stored.previous || nameOf(stored);
}

/** Reports whether a membership's student was the browser's last user. Earlier versions have stored only names. */
function hasOwnWork(stored: Stored): boolean {
  return stored.user === undefined ? nameOf(stored) === stored.previous : stored.user === userNumber();
}

export function leaveClass(code: string): void {
  endVisit();
  const previous = lastUser();
  write(code, { ...read(code), previous, followed: 0 });
  remember(leaverKey, previous);
  remember(classKey, "");
}

/** What is known when somebody arrives at a browser that has been used. Both names are "" if no student has used it. */
export interface Arrival {
  /** The name of the student who is most likely to have arrived. */
  student: string;
  /** The name of the student whose work the browser has. */
  lastUser: string;
  /** Whether those two are one person, which their names cannot tell. */
  isLastUser: boolean;
}

/** Returns undefined once it is known who is at the computer. */
export function arrivalIn(code: string): Arrival | undefined {
  const stored = read(code);
  const { previous: lastUser, key, secret, linked } = stored;
  if (!lastUser) return key && !secret ? { student: "", lastUser: "", isLastUser: false } : undefined;
  if (!secret || linked || hasOwnWork(stored)) return { student: lastUser, lastUser, isLastUser: true };
  return { student: nameOf(stored), lastUser, isLastUser: false };
}

/** What the person who has arrived says. */
export interface Answer {
  /** Whether they are Arrival.student. */
  isStudent: boolean;
  /** Whether the work of another student is set aside. Otherwise they take over the progress and the code. */
  startsAfresh?: boolean;
  /** Whether the work that has no owner is theirs. */
  claims?: boolean;
}

/** Reports whether the last user's work stays in the browser. */
export function keepsOwnedWork({ isLastUser }: Arrival, { isStudent, startsAfresh }: Answer): boolean {
  return (isStudent && isLastUser) || !startsAfresh;
}

/** Completes joining a class in which there is an Arrival. */
export function identify(code: string, answer: Answer): void {
  const arrival = arrivalIn(code);
  if (!arrival) return; // another tab has answered
  const { previous, linked = "", ...stored } = read(code);
  const { isStudent, claims = false } = answer;
  handOver(arrival.lastUser, keepsOwnedWork(arrival, answer), claims);
  if (arrival.lastUser && !(isStudent && arrival.isLastUser)) {
    remember(userKey, String(userNumber() + 1));
    forgetGuesses();
    forgetPaper();
  } else if (hasPaperOfAnotherClass(stored)) {
    forgetPaper();
  }
  if (isStudent && stored.secret && !linked) write(code, { ...stored, user: userNumber() });
  else write(code, membershipFor(stored, linked, isStudent ? arrival.student : ""));
}

function hasPaperOfAnotherClass({ exam = "" }: Stored): boolean {
  const result = readResult(progress().quizResult);
  return result !== undefined && result.test !== String(readQuiz(exam)?.at);
}

/**
 * Returns a new membership, which takes the place of `replaced`. With a `secret` from another device, it gets its name
 * from the teacher. Otherwise its student is asked for a name, unless `name` is known from another class.
 */
function membershipFor(replaced: Stored, secret: string, name = ""): Membership {
  const { publicKey, secretKey } = keysOf(readKey(secret));
  const membership = newMembership(replaced.key!, toLink(secretKey), idOf(publicKey));
  return {
    ...membership,
    ...(name && !secret && { facts: put(membership.facts, "name", name, 0) }),
    unnamed: !secret && !name,
    user: userNumber(),
    unsent: unsentOf(replaced),
  };
}

/** Returns the students of a membership, its own included, whose latest work the teacher may lack. */
function unsentOf({ secret, facts = {}, papers = {}, unsent = [] }: Stored): Earlier[] {
  return secret ? [...unsent, { secret, facts, papers }] : unsent;
}
