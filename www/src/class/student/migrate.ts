// Turns what releases without people have stored into people. They had one set of work, which belonged to the browser's
// last user, so that user becomes the first person and nothing of theirs moves. But their keys also have:
//
//   - the memberships of earlier students. Each becomes a person, who so gets their row back
//   - the lessons that were done after the last user had left, which become the guest's
//   - the code of earlier students: see migrate-code.ts
//
// Each step writes before it deletes, and derives its ids from the data, so an interrupted migration can be repeated.

import { classKey } from "../../membership/entry";
import { guestId, isRemoved, keep, keepRecord, people, personal, recordOf } from "../../membership/person";
import type { Person } from "../../membership/person";
import { readQuiz } from "../../membership/quiz";
import { readResult } from "../../membership/result";
import type { Membership } from "../../membership/state";
import { forget, remembered, rememberedAs } from "../../platform/web-storage";
import { lessonProgress, type LessonProgress } from "../../ui/progress";
import { getValue } from "../model/facts";
import { idOf, keysOf, readKey } from "../net/crypto";
import { keepMembership, membershipKey, membershipOf } from "./memberships";
import { migrateCode } from "./migrate-code";
import { classesOf } from "./unsent";

interface OldMembership extends Membership {
  /** The student's number among the users of this browser. The oldest releases did not count them. */
  user?: number;
  /** The name of the browser's last user, while it was not known who had arrived. */
  previous?: string;
  linked?: string;
  /** The earlier students whose latest work the teacher may lack. */
  unsent?: Pick<Membership, "secret" | "facts" | "papers">[];
}

/** The keys of the last user's number, of their name once they had left, and of their work at that time. */
const [userKey, leaverKey, ownedKey] = [`${classKey}.user`, `${classKey}.left`, `${classKey}.owned`];
const [lessonsKey, paperKey, resultKey] = ["tabraft.learn", "tabraft.exam", "tabraft.exam.result"];

const oldMembership = (code: string) => membershipOf(code, "") as OldMembership;
const nameIn = ({ facts }: OldMembership) => getValue(facts, "name");

/** Rejects if the storage fails. The next page then goes on. */
export async function migrate(): Promise<void> {
  if (remembered(classKey) === null) return;
  if (!isRemoved("")) {
    if (!recordOf("")) makePeople();
    must(keep(classKey, "")); // a tab of the previous release reloads now
    dropOthersMemberships();
    const owned = rememberedAs<{ lessons?: Record<number, LessonProgress>; lab?: string[] }>(ownedKey, {});
    if (owned.lessons && recordOf("")) giveLaterLessonsToGuest(owned.lessons);
    // If the database fails, the student may do more lessons before this is repeated.
    must(keep(ownedKey, JSON.stringify({ lab: owned.lab })));
    const checksum = remembered("tabraft.code") ?? "0";
    await migrateCode(owned.lab !== undefined && checksum !== "0" && !owned.lab.includes(`code,${checksum}`));
  }
  for (const key of [ownedKey, userKey, leaverKey, classKey]) forget(key);
}

function must(isStored: boolean): void {
  if (!isStored) throw new Error("the storage is full");
}

/** Stores the first person's record last, because it says that this step is complete. */
function makePeople(): void {
  const codes = classesOf("");
  if (codes.length === 0) return; // nobody has joined, so the work is the guest's
  const current = remembered(classKey)!;
  const inCurrent = codes.includes(current) ? oldMembership(current) : undefined;
  const previous = rememberedAs<Partial<OldMembership>>(membershipKey(current, ""), {}).previous;
  const name = previous || (inCurrent ? nameIn(inCurrent) : (remembered(leaverKey) ?? ""));
  const lastUser = Number(remembered(userKey)) || 0;
  // Without numbers, a name would be the only sign that two memberships are one student's. That is not enough.
  const hasName = (code: string) => name === "" || nameIn(oldMembership(code)) === name;
  const unnumbered = (inCurrent ? [current, ...codes] : codes).find(hasName);
  const own = codes.filter((code) => {
    const { user } = oldMembership(code);
    return user === undefined ? lastUser === 0 && code === unnumbered : user === lastUser;
  });
  for (const code of codes) {
    const { user, unsent = [], ...membership } = oldMembership(code);
    if (!own.includes(code)) addPerson(code, membership, user === undefined ? undefined : `user${user}`);
    // A student who has come back by her own link has several entries, of which the last one is the latest.
    for (const earlier of unsent.filter(({ secret }) => secret !== membership.secret))
      addPerson(code, { key: membership.key, noted: {}, followed: 0, ...earlier });
  }
  const code = own.includes(current) ? current : (own[0] ?? "");
  movePaper(own, code);
  const first: Person = { id: "", code, hasLeft: !own.includes(current), usedAt: 0 };
  must(keepRecord(code ? first : { ...first, name: name || "an earlier user" }));
}

function addPerson(code: string, old: OldMembership, id = idOf(keysOf(readKey(old.secret)).publicKey)): void {
  const { previous, linked, ...membership } = old;
  const done = Object.keys(membership.facts).filter((key) => /^lesson \d+$/.test(key));
  const lessons = { ...lessonProgress(id), ...Object.fromEntries(done.map((key) => [key.slice(7), { done: true }])) };
  // Progress that is absent from `noted` is not taken back from the teacher, although this person no longer has it.
  must(keepMembership(code, id, { ...membership, noted: {} }));
  must(keep(personal(lessonsKey, id), JSON.stringify(lessons)));
  must(keepRecord({ id, code, usedAt: 0 }));
}

/** A browser had one paper, and now each class has its own. */
function movePaper(own: readonly string[], lastClass: string): void {
  const quiz = readResult(remembered(resultKey) ?? "")?.test;
  const code = own.find((one) => String(readQuiz(oldMembership(one).exam ?? "")?.at) === quiz) ?? lastClass;
  for (const key of code ? [paperKey, resultKey] : []) {
    const value = remembered(key);
    if (value !== null) must(keep(`${key}.${code}`, value));
    forget(key);
  }
}

function dropOthersMemberships(): void {
  const others = people().filter(({ id }) => id !== "");
  for (const code of classesOf("")) {
    const { user, previous, linked, unsent, ...membership } = oldMembership(code);
    if (others.some(({ id }) => membershipOf(code, id)?.secret === membership.secret)) forget(membershipKey(code, ""));
    else must(keepMembership(code, "", membership));
  }
}

function giveLaterLessonsToGuest(owned: Record<number, LessonProgress>): void {
  const later = Object.entries(lessonProgress("")).filter(([id, { done }]) => done && !owned[Number(id)]?.done);
  const guest = guestId();
  if (later.length > 0)
    must(keep(personal(lessonsKey, guest), JSON.stringify({ ...lessonProgress(guest), ...Object.fromEntries(later) })));
  must(keep(lessonsKey, JSON.stringify(owned)));
}
