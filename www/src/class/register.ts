// The teacher's register of a class: what is known of each person, who is here, and what the teacher
// has said. It touches no page, so that its rules are tested without a browser.

import { factsMost, merge, put, readFacts, word, type Facts } from "./facts";
import { studentTells, type TeacherLetter } from "./member";
import { tidyName } from "./names";
import type { Peer } from "./peer";
import { isResult, testsMost, testsOf, withResultKept } from "./results";

/** What the teacher's browser, or a file, keeps of a class. */
export interface KeptClass {
  /** The teacher's secret key. Whoever has it can read the letters of the students. */
  secret: string;
  said: Facts;
  people: Readonly<Record<string, Facts>>;
}

// What the teacher knows of a person has these subjects besides those of studentTells:
//
//   .came   when the first letter came
//   .seen   when the person's last page was closed
//   .same   the id under which the person is listed, after two rows were merged
//   .exam N the result of the test that began at N: see results.ts
//   .out    "yes" if the teacher has removed the person

/** The largest number of people. */
export const peopleMost = 500;
/** So many people go into one room together: a room has 64 servers, and the teacher opens some tabs, too. */
const roomPlaces = 60;
/** So many people load the lab at the same time. After so many milliseconds the next ones begin in any case. */
const loadersMost = 2;
const loadLasts = 90_000;
/** In the first milliseconds somebody's browser still loads the lessons. */
const settleLasts = 30_000;

const day = 24 * 60 * 60_000;

export class Register {
  said: Facts;
  people: Readonly<Record<string, Facts>>;
  readonly secret: string;
  /** The open pages of each person. */
  #pages = new Map<string, Set<string>>();
  /** Who was sent into the present room. */
  #guests = new Set<string>();
  /** Who loads the lab, and since when. */
  #loading = new Map<string, number>();

  constructor({ secret, said, people }: KeptClass) {
    [this.secret, this.said, this.people] = [secret, said, people];
  }

  get kept(): KeptClass {
    return { secret: this.secret, said: this.said, people: this.people };
  }
  get present(): ReadonlySet<string> {
    return new Set(this.#pages.keys());
  }

  /** Takes a student's letter. Returns the answer, or undefined if the letter makes no sense. */
  hear({ id, incarnation }: Pick<Peer, "id" | "incarnation">, letter: unknown, now: number): TeacherLetter | undefined {
    const given = (letter as { told?: unknown } | undefined)?.told;
    if (!given) return undefined;
    const told = readFacts(given, studentTells, now + day),
      before = this.people[id];
    if (!before && !this.#makeRoom()) return undefined;
    const tests = testsOf(this);
    const facts = merge(withResultKept(before ?? put({}, ".came", "", now), tests), withResultKept(told, tests));
    if (Object.keys(facts).filter((subject) => !isResult(subject)).length <= factsMost) this.#know(id, facts);
    this.#pages.set(id, (this.#pages.get(id) ?? new Set()).add(incarnation));
    return this.answer(id, now, told);
  }

  /** A page was closed. */
  left({ id, incarnation }: Pick<Peer, "id" | "incarnation">, now: number): void {
    const pages = this.#pages.get(id);
    if (!pages?.delete(incarnation) || pages.size > 0) return;
    this.#pages.delete(id);
    this.#know(id, { ...this.people[id], ".seen": [now, ""] });
  }

  /** The teacher's own connection is lost, so nobody is known to be here. */
  lost(now: number): void {
    for (const [id, pages] of [...this.#pages])
      for (const incarnation of [...pages]) this.left({ id, incarnation }, now);
  }

  /** Returns a letter to a person. has are the facts that the person's page has, if they may have to be
   * completed. */
  answer(id: string, now: number, has?: Facts): TeacherLetter {
    const known = has && this.#told(id);
    const out = word(this.people[id] ?? {}, ".out") === "yes",
      { go, ...others } = this.said;
    const invited =
      !go?.[1].startsWith("room ") ||
      this.#guests.has(id) ||
      (!out && this.#guests.size < roomPlaces && this.#guests.add(id));
    return {
      at: now,
      said: invited ? this.said : others,
      ...(known && merge(has, known) !== has && { you: known }),
      ...(out && { out }),
      ...(this.#loading.has(id) && { load: true }),
    };
  }

  /** Says something to everybody: see teacherSays in member.ts. */
  say(subject: string, what: string, now: number): void {
    if (subject === "go") this.#guests.clear();
    if (subject === "exam") this.said = put(this.said, "exams", testsOf(this).join(" "), now); // before it is replaced
    // The same order counts again when it is given again.
    this.said = put(subject === "go" ? put(this.said, subject, "", now) : this.said, subject, what, now);
  }

  /** Gives a person another name. The person's pages get it, too. */
  rename(id: string, name: string, now: number): void {
    const tidy = tidyName(name);
    if (tidy !== "") for (const one of this.#row(id)) this.#note(one, "name", tidy, now);
  }

  /** Lists two people as one. */
  unite(id: string, other: string, now: number): void {
    if (rowOf(this.people, id) !== rowOf(this.people, other))
      this.#note(rowOf(this.people, id), ".same", rowOf(this.people, other), now);
  }

  /** Removes a person, or brings the person back. */
  remove(id: string, out: boolean, now: number): void {
    for (const one of this.#row(id)) this.#note(one, ".out", out ? "yes" : "", now);
  }

  /** Adds what another page or a file knows of the same class. */
  add({ said, people }: KeptClass): void {
    const tests = new Set([...testsOf(this), ...testsOf({ said, people })]);
    this.said = merge(this.said, said);
    if (tests.size > testsOf(this).length) {
      this.said = put(this.said, "exams", [...tests].slice(-testsMost).join(" "), 0);
    }
    for (const [id, facts] of Object.entries(people)) this.#know(id, merge(this.people[id] ?? {}, facts));
  }

  /** Lets the next people load the lab. Returns who begins now. */
  nextToLoad(now: number): string[] {
    const needs = (id: string) => {
      const facts = this.people[id]!;
      return (
        this.#pages.has(id) &&
        word(facts, "laptop") === "yes" &&
        word(facts, "lab") !== "ready" &&
        now - (facts[".came"]?.[0] ?? 0) >= settleLasts
      );
    };
    for (const [id, since] of this.#loading) if (!needs(id) || now - since > loadLasts) this.#loading.delete(id);
    const next = [...this.#pages.keys()]
      .filter((id) => needs(id) && !this.#loading.has(id))
      .slice(0, Math.max(0, loadersMost - this.#loading.size));
    for (const id of next) this.#loading.set(id, now);
    return next;
  }

  /** Returns the ids that are listed as one person. */
  #row(id: string): string[] {
    const row = rowOf(this.people, id);
    return Object.keys(this.people).filter((other) => rowOf(this.people, other) === row);
  }

  /** Returns what the person's own pages may know: the facts of all ids of the row. */
  #told(id: string): Facts {
    const facts = this.#row(id).reduce<Facts>((all, one) => merge(all, this.people[one]!), {});
    return Object.fromEntries(Object.entries(facts).filter(([subject]) => !subject.startsWith(".")));
  }

  #note(id: string, subject: string, what: string, now: number): void {
    this.#know(id, put(this.people[id] ?? {}, subject, what, now));
  }

  #know(id: string, facts: Facts): void {
    if (facts !== this.people[id]) this.people = { ...this.people, [id]: facts };
  }

  /** Returns whether there is a place for one more person. If the class is full, somebody loses it who
   * is away and has done nothing, or was removed. */
  #makeRoom(): boolean {
    const all = Object.entries(this.people);
    if (all.length < peopleMost) return true;
    const idle = all.find(
      ([id, facts]) =>
        !this.#pages.has(id) &&
        (word(facts, ".out") === "yes" || !Object.keys(facts).some((subject) => /^(?:lesson|gap|test) /.test(subject))),
    );
    if (!idle) return false;
    const { [idle[0]]: _, ...rest } = this.people;
    this.people = rest;
    return true;
  }
}

/** Returns the id under which a person is listed. If two copies of a class have merged two rows in
 * opposite ways, it is the smaller id. */
export function rowOf(people: Readonly<Record<string, Facts>>, id: string): string {
  const way: string[] = [];
  for (let at = id; ; at = word(people[at]!, ".same")) {
    if (way.includes(at)) return way.slice(way.indexOf(at)).sort()[0]!;
    if (!people[word(people[at] ?? {}, ".same")]) return at;
    way.push(at);
  }
}
