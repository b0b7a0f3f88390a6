// Who is at the computer, and which class they are in. It does not use the DOM, so it is tested without a browser.
//
// Students share computers, and most just close the tab when they go. So whoever opens a new tab, types a code or opens
// a class's link has arrived anew. nextQuestion says what is not known yet. Nothing is stored until arrive has
// all answers.

import { choose, classOf, guestId, keepRecord, people, recordOf, setSoleUser, soleUser } from "../../membership/person";
import type { Person } from "../../membership/person";
import type { Membership } from "../../membership/state";
import { toLink } from "../../ui/bytes";
import { hasWork } from "../../ui/progress";
import { put } from "../model/facts";
import { newMembership } from "../model/member";
import { codeOf, idOf, keysOf, readKey } from "../net/crypto";
import { newIncarnation } from "../net/peer";
import { keepMembership, membershipOf, nameOf, recordProgressOf } from "./memberships";

/** What a class's link has: the teacher's public key and, if it is from another device, the student's private key. */
export interface Invitation {
  teacher: Uint8Array;
  secret?: Uint8Array | undefined;
}

export type Question =
  /** Which of these people is there, or is it a newcomer or a guest? */
  | { about: "who"; people: Person[] }
  /** Is the guest's work the newcomer's? */
  | { about: "work" }
  /** Is the person to go from one class to another? */
  | { about: "class"; from: string; to: string };

export const newcomer = Symbol("newcomer");

export interface Answers {
  who?: string | typeof newcomer;
  /** Whether nobody else uses this device. */
  isSole?: boolean;
  /** Whether the guest's work is the newcomer's. */
  claims?: boolean;
  /** Whether the person accepts the invitation. It is asked only of somebody who is in another class. */
  joins?: boolean;
}

/** Returns the answers of somebody who continues as the guest. */
export function asGuest(): Answers {
  return { who: guestId(), joins: false };
}

export function nextQuestion(invitation: Invitation | undefined, answers: Answers): Question | undefined {
  const who = answers.who ?? evidentPerson(invitation);
  if (who === undefined) return { about: "who", people: candidates(invitation) };
  if (!invitation || answers.joins !== undefined) return undefined;
  if (who === newcomer) return answers.claims === undefined && hasWork(guestId()) ? { about: "work" } : undefined;
  const [from, to] = [classOf(who), codeOf(invitation.teacher)];
  return from !== "" && from !== to ? { about: "class", from, to } : undefined;
}

/** Returns who is there, if that needs no question. */
function evidentPerson(invitation: Invitation | undefined): Answers["who"] {
  const offered = candidates(invitation);
  const owner = invitation?.secret && offered.find(({ id }) => membershipOf(codeOf(invitation.teacher), id));
  if (owner) return owner.id;
  const sole = soleUser();
  if (offered.some(({ id }) => id === sole)) return sole!;
  if (offered.length > 0) return undefined;
  return invitation ? newcomer : guestId();
}

/** Returns the people who may have arrived. A student's own link excludes those who have another row in its class. */
function candidates(invitation: Invitation | undefined): Person[] {
  if (!invitation?.secret) return people();
  const [code, secret] = [codeOf(invitation.teacher), toLink(invitation.secret)];
  return people().filter(({ id }) => (membershipOf(code, id)?.secret ?? secret) === secret);
}

/** Makes the person current once nextQuestion has no question left. Returns false if the storage is full. */
export function arrive(invitation: Invitation | undefined, answers: Answers): boolean {
  const who = answers.who ?? evidentPerson(invitation)!;
  const newId = () => (answers.claims === false ? newIncarnation() : guestId());
  const id = who === newcomer ? newId() : who;
  if (invitation && answers.joins !== false && !join(id, invitation)) return false;
  if (!choose(id)) return false;
  const record = recordOf(id);
  if (record) keepRecord({ ...record, usedAt: Date.now() });
  if (record && answers.isSole) setSoleUser(id);
  return true;
}

function join(id: string, invitation: Invitation): boolean {
  recordProgressOf(id);
  const code = codeOf(invitation.teacher);
  // Whoever arrives by the class's link follows the teacher's latest command again.
  const membership = { ...(membershipOf(code, id) ?? membershipFor(id, invitation)), followed: 0 };
  return keepMembership(code, id, membership) && keepRecord({ id, code, usedAt: Date.now() });
}

/**
 * Returns a new membership. With a key from another device, it gets its name from the teacher. Otherwise its student is
 * asked for a name, unless that is known from another class.
 */
function membershipFor(id: string, { teacher, secret }: Invitation): Membership {
  const { publicKey, secretKey } = keysOf(secret);
  const membership = newMembership(toLink(teacher), toLink(secretKey), idOf(publicKey));
  if (secret) return { ...membership, unnamed: false };
  const record = recordOf(id);
  if (!record || membershipOf(record.code, id)?.unnamed) return membership;
  return { ...membership, facts: put(membership.facts, "name", nameOf(record), 0), unnamed: false };
}

/** Returns the public key of a class's teacher, if somebody has joined that class in this browser. */
export function knownTeacher(code: string): Uint8Array | undefined {
  const ids = ["", ...people().map(({ id }) => id)]; // the first person has no record until migrate.ts has run
  return readKey(ids.map((id) => membershipOf(code, id)).find(Boolean)?.key);
}

/** Makes the guest current. The person stays in their class. */
export function signOut(): void {
  choose(guestId());
}

/** Ends a person's reports to their class. They keep their work, and get their row back if they join again. */
export function leaveClass(id: string): void {
  recordProgressOf(id);
  keepRecord({ ...recordOf(id)!, hasLeft: true });
  if (soleUser() !== id) signOut();
}
