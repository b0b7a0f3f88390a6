// Takes each lesson for real tabs on real servers in virtual time: with the lesson's tab as the leader and as a
// follower, and with each other move at each step.
//
//	make test-lab PKG=./wasm/tab RUN=TestLessonsInRealTabs ONLY="No quorum, follower, step 3"
//
// A step must end only by its own event, its text must be true, and doing what it says must finish the lesson.

import type { Teaching } from "../../../src/client/api";
import type { Step } from "../../../src/room/lesson/progress";
import { realLessons, type RealLesson } from "../../../src/room/lesson/real";
import { request } from "./browser";
import { claimsOf, type Facts } from "./lesson-claims";
import { LessonTab } from "./lesson-tab";
import { Truth } from "./truth";

// Importing node:process would make standard input non-blocking, which browser.ts cannot read.
const { process } = globalThis;
const [seed, only] = [Number(process.argv[2]), process.argv[3] ?? ""];

/** In milliseconds: how long a text may lag behind the truth, and the time between two states at normal speed. */
const reportDelay = 600,
  frame = 100;
/** In milliseconds on the slow clock: how long the learner watches after a move, and before pressing again. */
const moveTime = 1500,
  patience = 3000;
/** How many states pass before the learner does what a new step says. */
const readingFrames = 3;
const maxActions = 30;
/** In milliseconds of real time: how long a slow learner reads a step. */
const slowReading = 15_000;

type Move = (run: Run) => void | Promise<void>;

/** What a learner may do instead of what the step says. */
const moves = {
  "heal the partition": (run) => run.teach({ groups: [] }),
  "cut off this tab": (run) => run.teach({ groups: [[run.truth.self]] }),
  "cut off another tab": (run) => run.teach({ groups: [[run.other]] }),
  "close another tab": (run) => run.close(run.other),
  "open a tab": (run) => void run.open(),
  "write here": (run) => run.tab.typeWrite("here"),
  "write in another tab": (run) => run.writeElsewhere(),
  "change the leader": (run) => run.changeLeader(),
  "end slow motion": (run) => run.teach({ slow: 1 }),
  "toggle pre-vote and check-quorum": (run) => {
    const { preVote, checkQuorum } = run.truth.recorded.teaching;
    run.teach({ preVote: !preVote, checkQuorum: !checkQuorum });
  },
} satisfies Record<string, Move>;

class Run {
  readonly tab: LessonTab;
  readonly findings = new Set<string>();
  readonly #room: number;
  /** The step that is shown, the truth when it began, and for how long its text has been false. */
  #shown: { step: Step | undefined; at: number; then: Truth; falseFor: number };
  #writes = 0;

  constructor(
    readonly lesson: RealLesson,
    seed: number,
    isLeader: boolean,
  ) {
    request("begin", { seed });
    this.#room = request("create", {});
    const tabs = [0, 1, 2].map(() => {
      const tab = this.open();
      request("wait", { ms: 1500 });
      return tab;
    });
    this.tab = new LessonTab(tabs[isLeader ? 0 : 1]!, lesson.steps, () => this.open());
    this.#shown = { step: this.tab.progress.step, at: 0, then: this.truth, falseFor: 0 };
  }

  get truth(): Truth {
    const { id, teaching } = this.tab.state; // all changes are made in this tab, and take a moment to spread
    return new Truth({ ...request("truth", { room: this.#room }), teaching }, id);
  }

  /** Another tab's server: the leader if possible, because losing it changes most. */
  get other(): string {
    const { leader, self, recorded } = this.truth;
    return leader && leader !== self ? leader : Object.keys(recorded.places).find((id) => id !== self)!;
  }

  open(): number {
    return request("open", { room: this.#room });
  }

  close(id: string): void {
    request("close", { tab: this.#tabOf(id) });
  }

  teach(change: Partial<Teaching>): void {
    request("teach", { tab: this.tab.tab, change });
  }

  writeElsewhere(): void {
    request("put", { tab: this.#tabOf(this.other), key: "x", value: String(++this.#writes) });
  }

  changeLeader(): void {
    const { truth } = this,
      { leader } = truth;
    const id = leader && truth.sideOf(leader).find((other) => other !== leader);
    if (leader && id) request("transfer", { tab: this.#tabOf(leader), id });
  }

  /** Does what the lesson says, until it is at the given step or beyond. Returns false if it does not get there. */
  async obeyUntil(goal: number): Promise<boolean> {
    const { progress } = this.tab;
    await this.#tick();
    for (let actions = 0; progress.at < goal; actions++) {
      const step = progress.step!;
      if (actions === maxActions) {
        this.findings.add(`the lesson leads nowhere: ${step.text}`);
        return false;
      }
      for (let i = 0; i < readingFrames; i++) await this.#tick();
      if (progress.step !== step) continue;
      this.#trace("the learner obeys");
      this.#obey(step);
      await this.watch(patience, () => progress.step !== step);
    }
    return true;
  }

  /** Lets time pass on the slow clock, or until a condition holds. */
  async watch(ms: number, isOver = () => false): Promise<void> {
    for (let passed = 0; passed < ms && !isOver() && this.tab.progress.step;) passed += await this.#tick();
  }

  /** Stays at a step for longer than a command waits at normal speed. */
  async readSlowly(): Promise<void> {
    const end = this.truth.recorded.now + slowReading;
    await this.watch(Infinity, () => this.truth.recorded.now >= end);
    if (this.tab.hasLostRead) this.findings.add("a read times out while the learner reads the next step");
  }

  #obey({ text }: Step): void {
    const { leader, self } = this.truth;
    if (text.includes("In another tab, type")) this.writeElsewhere();
    else if (text.includes("Close the tab that leads") && leader && leader !== self) this.close(leader);
    else this.tab.press();
  }

  /** Prints an event and the servers, if only some runs were selected. */
  #trace(event: string): void {
    if (only === "") return;
    const { truth } = this,
      { now, teaching } = truth.recorded;
    const describe = (id: string) =>
      `${truth.standing(id).role} ${truth.standing(id).term} of ${truth.sideOf(id).length}`;
    console.error(`  ${now} ms, ×${teaching.slow}: ${event}; ${truth.ids.map(describe).join(", ")}`);
  }

  #tabOf(id: string): number {
    return this.truth.recorded.places[id]!.tab;
  }

  /** Gives the lesson its next state, and checks what it shows. Returns the time that has passed on the slow clock. */
  async #tick(): Promise<number> {
    const { slow } = this.tab.state.teaching,
      ms = frame * Math.min(slow, 4);
    await this.tab.wait(ms);
    const { step, at } = this.tab.progress,
      shown = this.#shown;
    const facts = (): Facts => ({ now: this.truth, then: shown.then, isWaiting: this.tab.isWaiting });
    if (step !== shown.step) {
      for (const { text } of this.lesson.steps.slice(shown.at, at))
        if (!claimsOf(text).event(facts())) this.findings.add(`another event completes: ${text}`);
      this.#shown = { step, at, then: this.truth, falseFor: 0 };
      this.#trace(`step ${at + 1}`);
    } else if (step) {
      // The last step's text stays while the servers find each other again.
      const isHealing =
        step.act?.label === "Heal the partition" && at > 0 && this.tab.state.teaching.groups.length === 0;
      shown.falseFor = isHealing || (claimsOf(step.text).text?.(facts()) ?? true) ? 0 : shown.falseFor + ms;
      if (shown.falseFor > reportDelay + ms) this.findings.add(`this is false: ${step.text}`);
    }
    return ms / slow;
  }
}

let runs = 0,
  failures = 0;

/** Takes a lesson, and makes a move when it first shows the given step. */
async function take(name: string, start: () => Run, step: number, move?: Move): Promise<void> {
  if (!name.includes(only)) return;
  const run = start();
  if ((await run.obeyUntil(step)) && run.tab.progress.at === step) {
    await move?.(run);
    await run.watch(moveTime);
  }
  await run.obeyUntil(run.lesson.steps.length);
  request("end", {});
  runs++;
  if (run.findings.size > 0) failures++;
  for (const finding of run.findings) console.error(`FOUND in "${name}": ${finding}`);
}

for (const lesson of Object.values(realLessons)) {
  for (const role of ["leader", "follower"]) {
    const start = () => new Run(lesson, seed, role === "leader");
    await take(`${lesson.title}, ${role}, no other move`, start, 0);
    // The room has its three servers, so no lesson shows the step that asks for them.
    for (let step = lesson.steps[0]!.act?.label === "Open another tab" ? 1 : 0; step < lesson.steps.length; step++)
      for (const [what, move] of Object.entries(moves))
        await take(`${lesson.title}, ${role}, step ${step + 1}, ${what}`, start, step, move);
    await take(`${lesson.title}, ${role}, read slowly`, start, lesson.steps.length - 1, (run) => run.readSlowly());
  }
}
console.error(`${runs} runs, of which ${failures} failed.`);
process.exitCode = runs === 0 || failures > 0 ? 1 : 0;
