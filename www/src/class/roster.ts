// The teacher's roster: each student's facts, who is connected, and the broadcast state. It does not use the DOM, so it
// is tested without a browser.

import { ownValue } from "../ui/own";
import { maxFacts, merge, put, readFacts, getValue, type Facts } from "./facts";
import { studentKeys, type StudentMessage, type TeacherMessage } from "./member";
import { normalizeName } from "./names";
import type { Peer } from "./peer";
import { isResult, maxQuizzes, quizzesOf, withResultArchived } from "./results";

/** A class as it is stored in the teacher's browser or in a file. */
export interface StoredClass {
  /** The teacher's private key, which decrypts the students' messages. */
  secret: string;
  said: Facts;
  people: Readonly<Record<string, Facts>>;
}

// The teacher's facts about a student have these keys in addition to studentKeys:
//
//   .came   when the first message arrived, or the first one after a long absence
//   .seen   when the student's last page disconnected; "gone" unless that was due to the teacher's connection
//   .same   the id of the row into which this one was merged
//   .exam N the result of the quiz that started at N: see results.ts
//   .phone  "yes" if all of the student's open pages, or the last one, are on phones
//   .out    "yes" if the teacher has removed the student

/** The maximum number of students. */
export const maxStudents = 500;
/** The maximum number of students in the class's cluster. A room holds 64 servers, including the teacher's tabs. */
const maxClusterStudents = 60;
/** The maximum number of students who preload the lab at once, and the timeout of a student's turn in milliseconds. */
const maxPreloaders = 2;
const preloadTimeout = 90_000;
/** Students start to preload only this many milliseconds after joining, because they first load the lessons. */
const preloadDelay = 30_000;

/** A student who reconnects after this many milliseconds without any change begins a new session. */
export const sessionGap = 60 * 60_000;

const maxClockSkew = 24 * 60 * 60_000;

export class Roster {
  said: Facts;
  people: Readonly<Record<string, Facts>>;
  readonly secret: string;
  /** Each student's open pages: for each incarnation, whether it is on a phone. */
  #pages = new Map<string, Map<string, boolean>>();
  /** The students who were invited to the current cluster. */
  #invited = new Set<string>();
  /** The students who are preloading the lab, with their start times. */
  #loading = new Map<string, number>();

  constructor({ secret, said, people }: StoredClass) {
    [this.secret, this.said, this.people] = [secret, said, people];
  }

  get stored(): StoredClass {
    return { secret: this.secret, said: this.said, people: this.people };
  }
  get present(): ReadonlySet<string> {
    return new Set(this.#pages.keys());
  }

  /** Returns the class for the teacher's next page, which learns from it that the connected students were just here. */
  storedAt(now: number): StoredClass {
    const people = { ...this.people };
    for (const id of this.#pages.keys()) people[id] = { ...people[id], ".seen": [now, ""] };
    return { ...this.stored, people };
  }

  /** Handles a student's message. Returns the reply, or undefined if the message is malformed or the class is full. */
  receive(
    { id, incarnation }: Pick<Peer, "id" | "incarnation">,
    message: unknown,
    now: number,
  ): TeacherMessage | undefined {
    const { told: given, phone } = (message ?? {}) as Partial<Record<keyof StudentMessage, unknown>>;
    if (!given) return undefined;
    const told = readFacts(given, studentKeys, now + maxClockSkew),
      before = this.people[id];
    if (!before && !this.#makeRoom()) return undefined;
    const tests = quizzesOf(this);
    // Time without progress counts from the arrival, so that nobody is "stuck" since last week's class.
    const arrives = !this.#pages.has(id) && Object.values(before ?? {}).every(([at]) => now - at > sessionGap);
    const known: Facts = arrives ? { ...before, ".came": [now, ""] } : (before ?? {});
    const facts = merge(withResultArchived(known, tests), withResultArchived(told, tests));
    if (Object.keys(facts).filter((key) => !isResult(key)).length <= maxFacts) this.#setFacts(id, facts);
    this.#pages.set(id, (this.#pages.get(id) ?? new Map<string, boolean>()).set(incarnation, phone === true));
    this.#noteDevices(id, now);
    if (getValue(known, ".seen") !== "") this.#setFact(id, ".seen", "", now);
    return this.messageFor(id, now, told);
  }

  /** Records that a page has disconnected. */
  left({ id, incarnation }: Pick<Peer, "id" | "incarnation">, now: number): void {
    const pages = this.#pages.get(id);
    if (!pages?.delete(incarnation)) return;
    if (pages.size > 0) return this.#noteDevices(id, now);
    this.#pages.delete(id);
    this.#setFacts(id, { ...this.people[id], ".seen": [now, "gone"] });
  }

  /** Marks all students as disconnected, because the teacher's own connection was lost. */
  lost(now: number): void {
    this.people = this.storedAt(now).people;
    this.#pages.clear();
  }

  /**
   * Returns the teacher's message for a student. `has` holds the facts that the student's page already has. If the
   * teacher has newer facts, the message includes the teacher's copy.
   */
  messageFor(id: string, now: number, has?: Facts): TeacherMessage {
    const known = has && this.#visibleFacts(id);
    const out = getValue(this.people[id] ?? {}, ".out") === "yes",
      { go, ...others } = this.said;
    const invited =
      !go?.[1].startsWith("room ") ||
      this.#invited.has(id) ||
      (!out && this.#invited.size < maxClusterStudents && this.#invited.add(id));
    return {
      at: now,
      said: invited ? this.said : others,
      ...(known && merge(has, known) !== has && { you: known }),
      ...(this.said["exam"] && { seat: Object.keys(this.people).indexOf(id) }),
      ...(out && { out }),
      ...(this.#loading.has(id) && { load: true }),
    };
  }

  /** Sets a broadcast key: see teacherKeys in member.ts. */
  broadcast(key: string, what: string, now: number): void {
    if (key === "go") this.#invited.clear();
    // Record the list of quizzes before the previous value of "exam" is overwritten.
    if (key === "exam") this.said = put(this.said, "exams", quizzesOf(this).join(" "), now);
    // Clear "go" first, so that a repeated navigation command gets a new timestamp.
    this.said = put(key === "go" ? put(this.said, key, "", now) : this.said, key, what, now);
  }

  /** Renames a student, also on the student's own pages. */
  rename(id: string, name: string, now: number): void {
    const tidy = normalizeName(name);
    if (tidy !== "") for (const one of this.#row(id)) this.#setFact(one, "name", tidy, now);
  }

  /** Merges two rows that belong to one student. */
  mergeRows(id: string, other: string, now: number): void {
    if (rowOf(this.people, id) !== rowOf(this.people, other))
      this.#setFact(rowOf(this.people, id), ".same", rowOf(this.people, other), now);
  }

  /** Removes or restores a student. */
  remove(id: string, out: boolean, now: number): void {
    for (const one of this.#row(id)) this.#setFact(one, ".out", out ? "yes" : "", now);
  }

  /** Merges another copy of the same class into this one. */
  add({ said, people }: StoredClass): void {
    const tests = new Set([...quizzesOf(this), ...quizzesOf({ said, people })]);
    this.said = merge(this.said, said);
    if (tests.size > quizzesOf(this).length) {
      this.said = put(this.said, "exams", [...tests].slice(-maxQuizzes).join(" "), 0);
    }
    for (const [id, facts] of Object.entries(people)) this.#setFacts(id, merge(this.people[id] ?? {}, facts));
  }

  /** Returns the students whose turn it now is to preload the lab. */
  nextToLoad(now: number): string[] {
    const needs = (id: string) => {
      const facts = this.people[id]!;
      return (
        this.#pages.has(id) &&
        getValue(facts, "laptop") === "yes" &&
        getValue(facts, "lab") !== "ready" &&
        now - (facts[".came"]?.[0] ?? 0) >= preloadDelay
      );
    };
    for (const [id, since] of this.#loading) if (!needs(id) || now - since > preloadTimeout) this.#loading.delete(id);
    const next = [...this.#pages.keys()]
      .filter((id) => needs(id) && !this.#loading.has(id))
      .slice(0, Math.max(0, maxPreloaders - this.#loading.size));
    for (const id of next) this.#loading.set(id, now);
    return next;
  }

  #noteDevices(id: string, now: number): void {
    const value = [...this.#pages.get(id)!.values()].every((isPhone) => isPhone) ? "yes" : "";
    if (getValue(this.people[id] ?? {}, ".phone") !== value) this.#setFact(id, ".phone", value, now);
  }

  /** Returns all ids that are merged into the same row as id. */
  #row(id: string): string[] {
    const row = rowOf(this.people, id);
    return Object.keys(this.people).filter((other) => rowOf(this.people, other) === row);
  }

  /** Returns the facts that a student's own pages may see, merged over all ids of the row. */
  #visibleFacts(id: string): Facts {
    const facts = this.#row(id).reduce<Facts>((all, one) => merge(all, this.people[one]!), {});
    return Object.fromEntries(Object.entries(facts).filter(([key]) => !key.startsWith(".")));
  }

  #setFact(id: string, key: string, what: string, now: number): void {
    this.#setFacts(id, put(this.people[id] ?? {}, key, what, now));
  }

  #setFacts(id: string, facts: Facts): void {
    if (facts !== this.people[id]) this.people = { ...this.people, [id]: facts };
  }

  /**
   * Reports whether the class has space for another student. If the class is full, it tries to evict a disconnected
   * student who was removed or has made no progress.
   */
  #makeRoom(): boolean {
    const all = Object.entries(this.people);
    if (all.length < maxStudents) return true;
    const idle = all.find(
      ([id, facts]) =>
        !this.#pages.has(id) &&
        (getValue(facts, ".out") === "yes" || !Object.keys(facts).some((key) => /^(?:lesson|gap|test) /.test(key))),
    );
    if (!idle) return false;
    const { [idle[0]]: _, ...rest } = this.people;
    this.people = rest;
    return true;
  }
}

/** Returns the id of the row into which a student was merged. If two copies of a class merged rows in opposite
 * directions, the smallest id in the cycle wins. */
export function rowOf(people: Readonly<Record<string, Facts>>, id: string): string {
  const way: string[] = [];
  for (let at = id; ; at = getValue(people[at]!, ".same")) {
    if (way.includes(at)) return way.slice(way.indexOf(at)).sort()[0]!;
    if (!ownValue(people, getValue(people[at] ?? {}, ".same"))) return at;
    way.push(at);
  }
}
