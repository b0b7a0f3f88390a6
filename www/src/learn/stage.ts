// The client of the stage. The stage is a cluster of real Raft cores in a Worker, in virtual time.
// All of Raft is computed in the Worker (wasm/cmd/stage, raft/stage). The same commands always give the
// same story. The page only draws it.
//
// The client has the whole story so far, so going back only moves the playhead. If a command is run
// there, the Worker replays the story up to that moment, and goes on from there. The old
// continuation is kept as a branch.

import { momentOf, placeAt, type Moment, type Story, type StoryEvent, type StoryServer } from "../pictures/story";
import { Questions } from "../client/requests";
import { linkFields } from "../ui/link";
import { loadScript } from "../client/program";
import { pack, unpack } from "./link";
import type { Answer, Call, Start } from "./stage.worker";

/** Addresses of the stage's parts. */
export interface StageFiles {
  /** stage.worker.ts, bundled. */
  worker: string;
  /** Go's wasm_exec.js. */
  exec: string;
  /** stage.wasm. */
  program: string;
}

/** The playhead: a time of the story in milliseconds, and the number of events up to it. */
export interface Playhead {
  at: number;
  place: number;
}

/** A story that was left at a time, when another one began there. */
export interface Branch {
  label: string;
  at: number;
}

/** A property that must always hold. */
export interface Light {
  name: string;
  text: string;
  holds: boolean;
}

/** A rule of Raft that can be switched off. The command "flaw NAME" does so, and "flaw NAME off"
 * switches it on again. */
export interface Flaw {
  name: string;
  label: string;
  on: boolean;
}

/** Each hint says more than the previous one. */
export interface Goal {
  text: string;
  done: boolean;
  hints: string[];
}

export interface Lesson {
  number: number;
  title: string;
  /** Paragraphs. The first is one short sentence. */
  text: string[];
  /** seen is the number of goals after which people have seen the answer. */
  question: { text: string; choices: string[]; right: number; why: string; seen: number };
  goals: Goal[];
  /** Buttons for commands that a click on the picture cannot give: `run(commands)`. */
  actions: { label: string; commands: string }[];
  /** A task for real tabs, if the lesson can be seen there. */
  realTabs?: string;
}

/** The story or lesson that a link has opened. `lesson` has the other parts of a lesson. */
export interface Opened {
  lesson: Lesson | null;
  title: string;
  text: string[];
}

/** `from` is the place of the first new event. */
export interface StageChange {
  from: number;
}

/** The state of the stage at the playhead, for scripts. Servers have the same numbers as in
 * commands. */
export interface StageState {
  at: number;
  servers: {
    id: number;
    up: boolean;
    cut: boolean;
    role: string;
    term: number;
    votedFor: number | null;
    leader: number | null;
    log: { index: number; term: number; text: string }[];
    commitIndex: number;
    lastApplied: number;
  }[];
  /** The messages on their way. */
  messages: {
    number: number;
    from: number;
    to: number;
    type: string;
    reply: boolean;
    term: number;
    text: string;
    due: number;
  }[];
}

/** The program's answer: see raft/stage/reply.go. */
interface Reply {
  error?: string;
  from: number;
  events: StoryEvent[];
  end: number;
  servers: StoryServer[];
  out: string;
  text: string;
  lights: Light[];
  flaws: Flaw[];
  branches: Branch[];
  /** Whether each goal is reached. */
  done: boolean[];
  stands: string;
  stuck: string;
  /** Only in the answer that begins a lesson. */
  lesson?: Omit<Lesson, "goals"> & { goals: Omit<Goal, "done">[] };
  /** The titles and numbers of the lessons, only in the first answer. */
  lessons?: string[];
  numbers?: number[];
}

/** At this speed people can see votes travel and election timers run out. */
export const calmSpeed = 1 / 20;
const slowest = 1 / 1000;
const fastest = 10;
/** The largest step of real time per frame, in milliseconds. So a page does not catch up after it
 * was hidden. */
const longestFrame = 100;

/** Starts the Worker. Rejects if it cannot be loaded. */
export async function openStage(files: StageFiles): Promise<Stage> {
  const stage = new Stage(new Worker(await loadScript(files.exec, files.worker)));
  await stage.start({ program: new URL(files.program, document.baseURI).href });
  return stage;
}

export class Stage {
  /** The whole present story, including what comes after the playhead. */
  readonly story: Story = { servers: [], events: [], end: 0 };
  lights: readonly Light[] = [];
  flaws: readonly Flaw[] = [];
  /** The stories that were left, the latest first. */
  branches: readonly Branch[] = [];
  /** The titles of all lessons, and the numbers by which links name them: see raft/stage/lesson.go. */
  lessons: readonly string[] = [];
  numbers: readonly number[] = [];
  /** Virtual time divided by real time: 0.05 shows 50 ms in a second. */
  speed = calmSpeed;
  /** The reason why the story does not go on by itself: the lesson waits for an act. Otherwise empty. */
  stands = "";
  /** What keeps the student from reaching the next goal of the lesson, or empty. */
  stuck = "";
  /** Is called when the playhead has moved. */
  onmove = (): void => undefined;

  /** The first server is S1 in lessons, and S0 beside a student's code. */
  #first = 1;
  #worker: Worker;
  #calls = new Questions<Reply>();
  #text = "";
  #lesson: Lesson | undefined;
  #at = 0;
  #place = 0;
  #frame: number | undefined;
  #turn: Promise<unknown> = Promise.resolve();
  #moment: Moment | undefined;
  #listeners = new Set<(change: StageChange) => void>();

  constructor(worker: Worker) {
    this.#worker = worker;
    worker.onmessage = (event: MessageEvent<Answer>) => {
      if ("failed" in event.data) this.#fail(event.data.failed);
      else this.#answered(event.data.call, JSON.parse(event.data.reply) as Reply);
    };
    worker.onerror = (event) => this.#fail(event.message || "its Worker could not be loaded");
  }

  async start(start: Start): Promise<void> {
    this.#worker.postMessage(start);
    await this.#call("start", 0, "");
  }

  get playing(): boolean {
    return this.#frame !== undefined;
  }

  /** Returns the playhead. Call it for each frame, since the playhead moves while the stage
   * plays. */
  now(): Playhead {
    return { at: this.#at, place: this.#place };
  }

  play(speed = this.speed): void {
    this.speed = Math.min(fastest, Math.max(slowest, speed));
    if (this.playing || this.#waits) return;
    let last = performance.now();
    const frame = async (time: number) => {
      const passed = Math.min(longestFrame, Math.max(0, time - last)) * this.speed;
      last = time;
      await this.#inTurn(() => this.#move(passed)).catch(() => this.pause()); // a rule was broken, or the story has reached its longest length
      if (this.playing) this.#frame = requestAnimationFrame(frame);
    };
    this.#frame = requestAnimationFrame(frame);
    this.#changed(this.story.events.length);
  }

  pause(): void {
    if (this.#frame === undefined) return;
    cancelAnimationFrame(this.#frame);
    this.#frame = undefined;
    this.#changed(this.story.events.length);
  }

  /** Goes some steps on, or back if steps is negative. A step is one input to a server and its
   * effects. At the end of the story, time goes on to the next input. */
  step(steps = 1): Promise<void> {
    this.pause();
    return this.#inTurn(async () => {
      const { events } = this.story;
      for (; steps < 0 && this.#place > 0; steps++) {
        const place = this.#before(events[this.#place - 1]!.at);
        this.#put(events[place - 1]?.at ?? 0, place);
      }
      for (; steps > 0; steps--) {
        if (this.#waits) return;
        if (this.#place === events.length) await this.#act("next", this.story.end, "");
        else this.seek(events[this.#place]!.at);
      }
    });
  }

  /** True at the end of a story that does not go on by itself. */
  get #waits(): boolean {
    return this.stands !== "" && this.#place === this.story.events.length;
  }

  /** Moves the playhead to a time, at most to the end of the story. */
  seek(at: number): void {
    const time = Math.min(Math.max(0, at), this.story.end);
    this.#put(time, placeAt(this.story, time));
  }

  #put(at: number, place: number): void {
    this.#at = at;
    this.#place = place;
    this.onmove();
  }

  /** Runs commands of the stage's language at the playhead, one per line (www/docs/reference/scripting.md).
   * Returns a description of what happened. Rejects if a command is wrong or a rule is broken. If this was what
   * the lesson waited for, the story plays. */
  run(commands: string): Promise<string> {
    return this.#inTurn(async () => {
      const stood = this.stands !== "";
      let out = "";
      for (const command of commands.split("\n")) {
        if (command.trim() !== "") out += (await this.#act("run", this.#at, command)).out;
      }
      if (stood && this.stands === "") this.play();
      return out;
    });
  }

  /** Returns to a story that was left. The present story takes its place in branches. */
  goBackTo(branch: number): Promise<void> {
    return this.#inTurn(async () => {
      const at = this.branches[branch]?.at ?? 0;
      await this.#call("branch", branch, "");
      this.seek(at);
    });
  }

  /** Opens the part of a link after #: "13" for the 13th lesson, "lesson=11" for the one with this number,
   * "story=figure8" (a file of raft/testdata), or a result of link(). "s=" is an empty stage. Without any of
   * these, it opens lesson 1. */
  open(hash: string): Promise<Opened> {
    const what = linkFields(hash);
    const named = /^[\w-]+/.exec(what.get("story") ?? "")?.[0] ?? null,
      own = what.get("s"),
      at = what.get("at");
    this.#first = what.get("first") === "0" ? 0 : 1;
    this.pause();
    return this.#inTurn(async () => {
      // Words may follow the link.
      const text = own && (await unpack(own).catch(() => unpack(linkFields(hash.split("%20")[0]!).get("s")!)));
      if (named) await this.#call("story", 0, named);
      else await this.#call("lesson", this.lessonIn(what) ?? Number(own === undefined), "");
      if (text) await this.#call("open", 0, text);
      this.seek(at ? Number.parseFloat(at) : named ? 0 : this.story.end);
      return this.#opened(named);
    });
  }

  /** Returns the number of the lesson that a link names, if it names one. People type a lesson's place, and some
   * type it after "lesson=". No lesson's number is the place of another one that has no such number. */
  lessonIn(fields: Map<string, string>): number | undefined {
    const [first = ""] = fields.keys(),
      named = fields.get("lesson");
    const typed = Number.parseInt(named ?? first, 10);
    if (Number.isNaN(typed) || (named !== undefined && this.numbers.includes(typed))) return typed || undefined;
    return this.numbers[typed - 1] ?? typed;
  }

  /** Goes on with a story of the present lesson, whose text is in a result of link(). */
  resume(link: string): Promise<void> {
    const fields = linkFields(link);
    return this.#inTurn(async () => {
      await this.#call("open", 0, await unpack(fields.get("s") ?? ""));
      this.seek(Number.parseFloat(fields.get("at") ?? "Infinity"));
    });
  }

  /** Returns the part after # of a link to this story at this moment. */
  async link(): Promise<string> {
    const parts = [`s=${await pack(this.#text)}`];
    if (this.#lesson) parts.unshift(`lesson=${this.#lesson.number}`);
    if (this.#at < this.story.end) parts.push(`at=${Math.ceil(this.#at * 1000) / 1000}`);
    return `#${parts.join("&")}`;
  }

  async lesson(number: number): Promise<Lesson> {
    await this.open(`lesson=${number}`);
    return this.#lesson!;
  }

  goals(): readonly Goal[] {
    return this.#lesson?.goals ?? [];
  }

  /** Returns the state at the playhead. */
  state(): StageState {
    const { servers } = this.story;
    this.#moment = momentOf(this.story, this.#place, this.#moment);
    const name = (index: number | null) => (index === null ? null : Number(servers[index]!.id));
    return {
      at: this.#at,
      servers: this.#moment.servers.map((s, index) => ({
        id: name(index)!,
        up: s.up,
        cut: s.cut,
        role: s.role,
        term: s.term,
        votedFor: name(s.votedFor),
        leader: name(s.leader),
        log: s.log.map(({ term, text }, i) => ({ index: s.firstIndex + i, term, text })),
        commitIndex: s.commitIndex,
        lastApplied: s.lastApplied,
      })),
      messages: [...this.#moment.flights.values()].map((f) => ({
        number: f.message,
        from: name(f.from)!,
        to: name(f.to)!,
        type: f.type,
        reply: f.reply ?? false,
        term: f.term,
        text: f.text,
        due: f.due ?? 0,
      })),
    };
  }

  /** Calls listener after each change, except for moves of the playhead. The function that it
   * returns ends this. */
  listen(listener: (change: StageChange) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #opened(named: string | null): Opened {
    const lesson = this.#lesson ?? null;
    if (lesson) return { lesson, title: lesson.title, text: lesson.text };
    const note = this.story.events.find((event) => event.kind === "note" && event.by === "test");
    return { lesson, title: named ?? "A story", text: named && note?.kind === "note" ? [note.text] : [] };
  }

  /** Returns the number of events before a time, which is that of the event before the playhead. */
  #before(at: number): number {
    let place = this.#place;
    while (place > 0 && this.story.events[place - 1]!.at === at) place--;
    return place;
  }

  /** Lets time pass. At the end of the story, the Worker continues it. */
  async #move(by: number): Promise<void> {
    if (!this.playing) return;
    const more = this.#at + by - this.story.end;
    if (more <= 0) this.seek(this.#at + by);
    else if (this.stands !== "") this.pause();
    else await this.#act("run", this.story.end, `play ${more.toFixed(3)}ms`);
  }

  /** Runs acts one after another. Each begins at the playhead, which the previous act may move. */
  #inTurn<T>(act: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(act);
    this.#turn = done.catch(() => undefined);
    return done;
  }

  /** Runs a command at a time, and moves the playhead to the end of the story, unless it was moved
   * meanwhile. */
  async #act(verb: string, at: number, text: string): Promise<Reply> {
    const from = this.#at;
    try {
      return await this.#call(verb, at, text);
    } finally {
      if (this.#at === from) this.seek(this.story.end);
    }
  }

  #call(verb: string, at: number, text: string): Promise<Reply> {
    return this.#calls.ask((call) => this.#worker.postMessage({ call, verb, at, text } satisfies Call));
  }

  #answered(number: number, reply: Reply): void {
    if (reply.events) this.#take(reply);
    this.#calls.answer(number, reply.error ? new Error(reply.error) : reply);
  }

  #take(reply: Reply): void {
    const { events } = this.story;
    if (reply.from < events.length) {
      events.length = reply.from;
      this.#moment = undefined;
    }
    for (const event of reply.events) events.push(event);
    this.story.end = reply.end;
    this.story.servers = reply.servers.map(({ id }) => ({ id, name: `S${Number(id) - 1 + this.#first}` }));
    this.#text = reply.text;
    this.lessons = reply.lessons ?? this.lessons;
    this.numbers = reply.numbers ?? this.numbers;
    if (reply.lesson) {
      this.#lesson = { ...reply.lesson, goals: reply.lesson.goals.map((goal) => ({ ...goal, done: false })) };
    }
    if (reply.done.length === 0) this.#lesson = undefined;
    reply.done.forEach((done, i) => {
      this.#lesson!.goals[i]!.done = done;
    });
    this.stands = reply.stands;
    this.stuck = reply.stuck;
    this.lights = reply.lights;
    this.flaws = reply.flaws;
    this.branches = reply.branches;
    this.#changed(reply.from);
  }

  #changed(from: number): void {
    for (const listener of this.#listeners) listener({ from });
  }

  #fail(why: string): void {
    this.#calls.drop(new Error(`The stage could not be started: ${why}`));
  }
}
