// The teacher's roster: each student's facts, who is connected, and the broadcast state. It does not use the DOM, so it
// is tested without a browser.

import { readQuiz } from "../../membership/quiz";
import { maxFacts, merge, put, readFacts, renew, resultPrefix, getValue, select, timeOf } from "./facts";
import { claimName, nameOf } from "./labels";
import { studentKeys, type StudentMessage, type TeacherMessage } from "./member";
import { mergeStoredClass } from "./migrate";
import { normalizeName } from "./names";
import type { Peer } from "../net/peer";
import { protocol } from "./protocol";
import { latestQuizOf, quizOfKey, quizzesOf, resultKeys } from "./marks";
import { countStudents, evictable, maxStudents, mergeClass, rowOf } from "./stored-class";
import type { ClassState, People, StoredClass } from "./state";
import type { Facts } from "../../membership/state";

/** The maximum number of students in the class's cluster. A room holds 64 servers, including the teacher's tabs. */
const maxClusterStudents = 60;
/** The maximum number of students who preload the lab at once, and the timeout of a student's turn in milliseconds. */
const maxPreloaders = 2;
const preloadTimeout = 90_000;
/** Students start to preload only this many milliseconds after joining, because they first load the lessons. */
const preloadDelay = 30_000;

/** A student who reconnects after this many milliseconds without any change begins a new session. */
export const sessionGap = 60 * 60_000;

export class Roster {
  said: Facts = {};
  people: People = {};
  readonly secret: string;
  /** Each student's open pages: for each incarnation, whether it is on a phone. */
  #pages = new Map<string, Map<string, boolean>>();
  /** The students who were invited to the current cluster. */
  #invited = new Set<string>();
  /** The students who are preloading the lab, with their start times. */
  #loading = new Map<string, number>();
  #hasRefused = false;

  constructor(stored: StoredClass) {
    this.secret = stored.secret;
    this.add(stored);
  }

  /** Merges a stored copy of the class into this one. */
  add(stored: ClassState): void {
    const { said, people } = mergeStoredClass(this, stored);
    this.said = said;
    this.people = people;
  }

  /** Merges the facts of a message or of a command. */
  #merge(more: ClassState): void {
    const { said, people } = mergeClass(this, more);
    this.said = said;
    this.people = people;
  }

  get stored(): StoredClass {
    return { secret: this.secret, said: this.said, people: this.people };
  }
  get present(): ReadonlySet<string> {
    return new Set(this.#pages.keys());
  }

  /** True from the time at which a student was refused, until the class has space again. */
  get isRefusing(): boolean {
    this.#hasRefused &&= countStudents(this.people) >= maxStudents;
    return this.#hasRefused;
  }

  /** Returns the class for the teacher's next page, which learns from it that the connected students were just here. */
  storedAt(now: number): StoredClass {
    const people = { ...this.people };
    for (const id of this.#pages.keys()) people[id] = renew(people[id]!, ".seen", "", now);
    return { ...this.stored, people };
  }

  /** Handles a student's message. Returns the reply, or undefined if the message is malformed. */
  receive(
    { id, incarnation }: Pick<Peer, "id" | "incarnation">,
    message: unknown,
    now: number,
  ): TeacherMessage | undefined {
    const { told: given, papers, phone, absent } = (message ?? {}) as Partial<Record<keyof StudentMessage, unknown>>;
    if (!given) return undefined;
    if (!this.people[id] && !this.#makeRoom()) {
      this.#hasRefused = true;
      return { protocol, at: now, said: {}, got: "", out: true, full: true };
    }
    const told = readFacts(given, studentKeys);
    const known = this.people[id] ?? {};
    // Time without progress counts from the arrival, so that nobody is "stuck" since last week's class.
    const isNewSession = !known[".came"] || Object.values(known).every((fact) => now - timeOf(fact, now) > sessionGap);
    const arrives = !this.#pages.has(id) && isNewSession;
    const claim = claimName(this.people, id, nameOf(id, merge(known, told)), now);
    this.#merge({ said: {}, people: { [id]: { ...this.#admitted(known, told, papers), ...claim } } });
    if (absent === true) return { ...this.messageFor(id, now), gotAbsent: true };
    if (arrives) this.#setFact(id, ".came", "", now);
    this.#pages.set(id, (this.#pages.get(id) ?? new Map<string, boolean>()).set(incarnation, phone === true));
    this.#noteDevices(id, now);
    if (getValue(known, ".seen") !== "") this.#setFact(id, ".seen", "", now);
    const got = quizzesOf(this).includes(latestQuizOf(told)) ? getValue(told, "exam") : "";
    return { ...this.messageFor(id, now, told), got };
  }

  /** Returns the facts of a student's message that may enter the class. */
  #admitted(known: Facts, told: Facts, papers: unknown): Facts {
    const fits = Object.keys({ ...known, ...told }).filter((key) => !key.startsWith(".")).length <= maxFacts;
    const quizzes = quizzesOf(this);
    return {
      ...select(told, (key) => key === "exam" || fits || key in known),
      ...select(readFacts(papers, resultKeys), (key) => quizzes.includes(quizOfKey(key))),
    };
  }

  /** Records that a page has disconnected. */
  left({ id, incarnation }: Pick<Peer, "id" | "incarnation">, now: number): void {
    const pages = this.#pages.get(id);
    if (!pages?.delete(incarnation)) return;
    if (pages.size > 0) return this.#noteDevices(id, now);
    this.#pages.delete(id);
    this.#setFact(id, ".seen", "gone", now);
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
    const own = this.people[id] ?? {};
    // A device stores these as its own, so they include neither a merged row's facts nor another device's paper.
    const known = has && select(own, (key) => !key.startsWith(".") && key !== "exam");
    const quiz = readQuiz(getValue(this.said, "exam"));
    const out = getValue(own, ".out") === "yes",
      { go, ...others } = this.said;
    const invited =
      !go?.[1].startsWith("room ") ||
      this.#invited.has(id) ||
      (!out && this.#invited.size < maxClusterStudents && this.#invited.add(id));
    return {
      protocol,
      at: now,
      said: invited ? this.said : others,
      ...(known && merge(has, known) !== has && { you: known }),
      got: "",
      ...(quiz && { seat: Object.keys(this.people).indexOf(id), counted: getValue(own, resultPrefix + quiz.at) }),
      ...(out && { out }),
      ...(this.#loading.has(id) && { load: true }),
    };
  }

  /** Sets a broadcast key: see teacherKeys in member.ts. */
  broadcast(key: string, what: string, now: number): void {
    if (key === "go") this.#invited.clear();
    // A repeated navigation command or pause is a new one.
    const write = key === "go" || (key === "pause" && what === "on") ? renew : put;
    this.#merge({ said: write(this.said, key, what, now), people: {} });
  }

  /** Renames a row, also on its student's pages. Rows that were merged into it keep their names for an undo. */
  rename(id: string, name: string, now: number): void {
    const tidy = normalizeName(name);
    const shown = this.#shown(id);
    if (tidy === "" || tidy === getValue(shown, "name")) return;
    const renamed = select(renew(shown, "name", tidy, now), (key) => key === "name");
    const claim = claimName(this.people, id, nameOf(id, renamed), now);
    this.#merge({ said: {}, people: { [id]: { ...renamed, ...claim } } });
  }

  /** Shows two rows as one, with the name of `other`. The facts of each stay apart. */
  mergeRows(id: string, other: string, now: number): void {
    const [from, into] = [rowOf(this.people, id), rowOf(this.people, other)];
    if (from === into) return;
    const name = getValue(this.#shown(into), "name");
    this.#setFact(from, ".same", into, now);
    this.rename(into, name, now);
  }

  /** Undoes the merge of a row into another. */
  separate(id: string, now: number): void {
    // The other row may point back, if two copies of the class have merged them in opposite directions.
    for (const one of [rowOf(this.people, id), id]) this.#setFact(one, ".same", "", now);
  }

  /** Removes or restores a student. */
  remove(id: string, out: boolean, now: number): void {
    for (const one of this.#row(id)) this.#setFact(one, ".out", out ? "yes" : "", now);
  }

  /** Returns the students whose turn it now is to preload the lab. */
  nextToLoad(now: number): string[] {
    const needs = (id: string) => {
      const facts = this.people[id]!;
      return (
        this.#pages.has(id) &&
        getValue(facts, "laptop") === "yes" &&
        getValue(facts, "lab") !== "ready" &&
        now - timeOf(facts[".came"], now) >= preloadDelay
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

  /** Returns the facts that a row shows. */
  #shown(id: string): Facts {
    return this.#row(id).reduce<Facts>((all, one) => merge(all, this.people[one]!), {});
  }

  #setFact(id: string, key: string, what: string, now: number): void {
    this.people = { ...this.people, [id]: renew(this.people[id] ?? {}, key, what, now) };
  }

  /**
   * Reports whether the class has space for another student. If the class is full, it tries to evict a disconnected
   * student who has made no progress.
   */
  #makeRoom(): boolean {
    const excess = countStudents(this.people) + 1 - maxStudents; // two copies together may have more than the maximum
    if (excess <= 0) return true;
    const idle = evictable(this.people).filter((id) => !this.#pages.has(id));
    if (idle.length < excess) return false;
    const evicted = new Set(idle.slice(0, excess));
    this.people = Object.fromEntries(Object.entries(this.people).filter(([id]) => !evicted.has(id)));
    return true;
  }
}
