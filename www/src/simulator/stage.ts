// The client of the simulator, a cluster of real Raft cores that runs in virtual time in a Worker (wasm/cmd/stage,
// raft/stage). The simulation is deterministic, and the page only draws its events.
//
// The client keeps all events so far, so rewinding only moves the playhead. When a command is run at an earlier time,
// the Worker replays the scenario up to that time and continues from there. The previous continuation is kept as a
// branch.

import {
  momentOf,
  placeAt,
  type Moment,
  type Timeline,
  type TimelineEvent,
  type TimelineServer,
} from "../pictures/timeline";
import { Requests } from "../platform/requests";
import { linkFields } from "../ui/link";
import { loadProgram, loadScript } from "../platform/program";
import { pack, unpack } from "./link";
import { migrateScenario } from "./migrate";
import type { Answer, Call, Start } from "./stage.worker";

/** URLs of the simulator's files. */
export interface StageFiles {
  /** stage.worker.ts, bundled. */
  worker: string;
  /** Go's wasm_exec.js. */
  exec: string;
  /** stage.wasm. */
  program: string;
}

/** The playhead: a virtual time in milliseconds, and the number of events up to it. */
export interface Playhead {
  at: number;
  place: number;
}

/** A history that was abandoned by rewinding, and the time at which it diverges from the current history. */
export interface Branch {
  label: string;
  at: number;
}

/** A safety property, and whether it holds. */
export interface Property {
  name: string;
  text: string;
  holds: boolean;
}

/** A bug that can be injected. The command "bug NAME" enables it, and "bug NAME off" disables it. */
export interface Bug {
  name: string;
  label: string;
  on: boolean;
}

/** A goal of a lesson, with hints that reveal progressively more. */
export interface Goal {
  text: string;
  done: boolean;
  hints: string[];
  /** True if the student starts over for this goal. */
  again: boolean;
}

/** The current step of a lesson: see raft/stage/next.go. */
export interface LessonStep {
  /** The primary button. Both are empty if only time has to pass. The command "back" starts over. */
  label: string;
  commands: string;
  picture: string;
  /** During joint consensus: how many of the old voters, and of the new ones, have stored the joint entry. */
  quorums: { stored: number; voters: number }[];
}

export interface Lesson {
  number: number;
  title: string;
  /** Paragraphs. The first is one short sentence. */
  text: string[];
  /** "logs" if the logs are the main picture, instead of the ring. */
  picture?: string;
  /** The lesson's multiple-choice question. `seen` is the number of goals after which the answer is revealed. */
  question: { text: string; choices: string[]; right: number; why: string; seen: number };
  goals: Goal[];
  /** Buttons for simulator commands that cannot be given by clicking the picture. */
  actions: { label: string; commands: string }[];
  /** A task for real tabs, if the lesson can be seen there. */
  realTabs?: string;
}

/** The scenario or lesson that a link has opened. lesson is null for a plain scenario. */
export interface Opened {
  lesson: Lesson | null;
  title: string;
  text: string[];
  /** The URL fragment that opens it. */
  hash: string;
}

/** A history and its playhead. Unlike a link, it can be taken synchronously, while the page unloads. */
export interface Snapshot {
  lesson: number;
  text: string;
  at: number;
  /** True if the lesson has asked the student to start over, so that this history may lack the earlier goals. */
  again: boolean;
}

/** `from` is the index of the first new event. */
export interface StageChange {
  from: number;
}

/** The cluster's state at the playhead, for scripts. Server ids count from 1, as in commands. */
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
  /** The messages in flight. */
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

/** The simulator's reply: see raft/stage/reply.go. */
interface Reply {
  error?: string;
  from: number;
  events: TimelineEvent[];
  end: number;
  servers: TimelineServer[];
  out: string;
  text: string;
  lights: Property[];
  bugs: Bug[];
  branches: Branch[];
  /** For each goal of the lesson, whether it is reached. */
  done: boolean[];
  stands: string;
  stuck: string;
  step?: LessonStep;
  /** Set if the request has reached a goal at which the lesson pauses. */
  caption?: string;
  /** Only in the answer that begins a lesson. */
  lesson?: Omit<Lesson, "goals"> & { goals: Omit<Goal, "done">[] };
  /** The titles and numbers of the lessons, only in the first answer. */
  lessons?: string[];
  numbers?: number[];
}

/** The default speed, at which one can see votes travel and election timers run down. */
const defaultSpeed = 1 / 20;
const slowest = 1 / 1000;
const fastest = 10;
/** The cap on real time per frame, in milliseconds, so that the page does not fast-forward after being hidden. */
const longestFrame = 100;

/**
 * Returns the number in the first server's displayed name. Lessons count from S0, like the lab. Other scenarios count
 * from S1, to match their commands, the pages that embed them, and the paper's figures.
 */
function defaultFirst(isLesson: boolean): number {
  return isLesson ? 0 : 1;
}

/** Parses a reply. The program names servers from S1, so with first = 0 the names in its texts are decremented. A
 * scenario's own text (its commands, comments and log entries) is left as it is. */
function parseReply(json: string, first: number): Reply {
  if (first === 1) return JSON.parse(json) as Reply;
  return JSON.parse(json, function (this: { by?: string; term?: number; events?: unknown }, key, value: unknown) {
    const verbatim = this.by === "test" || this.term !== undefined || (this.events && ["text", "out"].includes(key));
    return typeof value !== "string" || verbatim ? value : value.replace(/\bS([1-9])\b/g, (_, n) => `S${n - 1}`);
  }) as Reply;
}

/** Starts the simulator in a Worker. Rejects if it cannot be loaded. */
export async function openStage(files: StageFiles): Promise<Stage> {
  const stage = new Stage(new Worker(await loadScript(files.exec, files.worker)));
  // The page loads the program, because a Worker cannot use the page's <link rel="preload">.
  await stage.start(loadProgram(files.program));
  return stage;
}

export class Stage {
  /** All events of the current history, including those after the playhead. */
  readonly timeline: Timeline = { servers: [], events: [], end: 0 };
  /** The safety properties, and whether each one holds. */
  lights: readonly Property[] = [];
  /** The bugs that can be injected. */
  bugs: readonly Bug[] = [];
  /** The abandoned branches, newest first. */
  branches: readonly Branch[] = [];
  /** The lessons' titles and their stable ids: see raft/stage/lesson.go. */
  lessons: readonly string[] = [];
  numbers: readonly number[] = [];
  /** Virtual time divided by real time: 0.05 shows 50 ms in a second. */
  speed = defaultSpeed;
  /** Says which action the lesson is waiting for before time can pass. Empty if it is not waiting. */
  stands = "";
  /** Explains why the lesson's own steps would miss its next goal. Empty if they reach it. */
  stuck = "";
  /** Describes the decisive moment at which the lesson has paused. Empty at all other times. */
  caption = "";
  /** The lesson's step at the end of the timeline. */
  lessonStep: LessonStep | undefined;
  /** What is open, whether the page or a script has opened it. Undefined while something else is being opened. */
  opened: Opened | undefined;
  /** The virtual time at which the lesson begins, or at which the scenario was opened. */
  begin = 0;
  /** Called whenever the playhead moves. */
  onmove = (): void => undefined;

  /** The number in the first server's displayed name, 0 or 1: see `open`. */
  #first = 1;
  /** The main picture of a scenario. The lab asks for the logs with "picture=logs". */
  #picture = "ring";
  #worker: Worker;
  #calls = new Requests<Reply>();
  #text = "";
  #lesson: Lesson | undefined;
  #at = 0;
  #place = 0;
  #frame: number | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #moment: Moment | undefined;
  #listeners = new Set<(change: StageChange) => void>();

  constructor(worker: Worker) {
    this.#worker = worker;
    worker.onmessage = (event: MessageEvent<Answer>) => {
      if ("failed" in event.data) this.#fail(event.data.failed);
      else this.#answered(event.data.call, parseReply(event.data.reply, this.#first));
    };
    worker.onerror = (event) => this.#fail(event.message || "its Worker could not be loaded");
  }

  async start(loading: Promise<WebAssembly.Module>): Promise<void> {
    const sent = loading.then((program) => this.#worker.postMessage({ program } satisfies Start));
    await Promise.all([sent, this.#call("start", 0, "")]);
  }

  get playing(): boolean {
    return this.#frame !== undefined;
  }

  /** Returns the playhead. Call it for each frame, since the playhead moves during playback. */
  now(): Playhead {
    return { at: this.#at, place: this.#place };
  }

  play(speed = this.speed): void {
    this.speed = Math.min(fastest, Math.max(slowest, speed));
    if (this.playing || this.#isWaiting) return;
    this.caption = "";
    let last = performance.now();
    const frame = async (time: number) => {
      const passed = Math.min(longestFrame, Math.max(0, time - last)) * this.speed;
      last = time;
      // Playback pauses if the simulator reports a safety violation or reaches the scenario's length limit.
      await this.#enqueue(() => this.#advance(passed)).catch(() => this.pause());
      if (this.playing) this.#frame = requestAnimationFrame(frame);
    };
    this.#frame = requestAnimationFrame(frame);
    this.#changed(this.timeline.events.length);
  }

  pause(): void {
    if (this.#frame === undefined) return;
    cancelAnimationFrame(this.#frame);
    this.#frame = undefined;
    this.#changed(this.timeline.events.length);
  }

  /** Steps forward, or backward if steps is negative. A step is one input to a server, with its effects. After the
   * last event, time advances to the next input. */
  step(steps = 1): Promise<void> {
    this.pause();
    return this.#enqueue(async () => {
      const { events } = this.timeline;
      for (; steps < 0 && this.#place > 0; steps++) {
        const place = this.#eventsBefore(events[this.#place - 1]!.at);
        this.#setPlayhead(events[place - 1]?.at ?? 0, place);
      }
      for (; steps > 0; steps--) {
        if (this.#isWaiting) return;
        if (this.#place === events.length) await this.#act("next", this.timeline.end, "");
        else this.seek(events[this.#place]!.at);
      }
    });
  }

  /** True if the playhead is at the end and the lesson is waiting for an action. */
  get #isWaiting(): boolean {
    return this.stands !== "" && this.#place === this.timeline.events.length;
  }

  /** Moves the playhead to a time, at most to the end of the scenario. */
  seek(at: number): void {
    const time = Math.min(Math.max(0, at), this.timeline.end);
    this.#setPlayhead(time, placeAt(this.timeline, time));
  }

  #setPlayhead(at: number, place: number): void {
    this.#at = at;
    this.#place = place;
    this.onmove();
  }

  /** Runs simulator commands at the playhead, one per line, and returns their output. Rejects on an invalid command
   * or a safety violation. If the lesson was waiting for these commands, playback starts. */
  run(commands: string): Promise<string> {
    return this.#enqueue(async () => {
      const stood = this.stands !== "";
      let out = "";
      for (const command of commands.split("\n")) {
        if (command.trim() !== "") out += (await this.#act("run", this.#at, command)).out;
      }
      if (stood && this.stands === "" && this.caption === "") this.play();
      return out;
    });
  }

  /** Returns to the time `begin`. The current history is kept as a branch. */
  startOver(): Promise<unknown> {
    this.seek(this.begin);
    return this.#enqueue(() => this.#act("run", this.begin, "play 0s"));
  }

  /** Switches to an abandoned branch. The current history becomes a branch in turn. */
  goBackTo(branch: number): Promise<void> {
    return this.#enqueue(async () => {
      const at = this.branches[branch]?.at ?? 0;
      await this.#call("branch", branch, "");
      this.seek(at);
    });
  }

  /** Opens a URL fragment: "13" for the 13th lesson, "lesson=11" for the lesson with that id, "story=figure8" for a
   * file of raft/testdata, or a result of link(). "s=" is an empty scenario, and the default is lesson 1. "first=0"
   * or "first=1" says whether the servers are displayed from S0 or from S1; commands and state() always count from
   * 1. If `saved` returns a result of link() for the lesson's id, that session is resumed. A snapshot of the same
   * lesson or scenario takes precedence. */
  open(hash: string, saved?: (lesson: number) => string | undefined, snapshot?: Snapshot): Promise<Opened> {
    const what = linkFields(hash);
    const named = /^[\w-]+/.exec(what.get("story") ?? "")?.[0] ?? null,
      own = what.get("s"),
      at = what.get("at");
    const lesson = named ? 0 : (this.lessonIn(what) ?? Number(own === undefined));
    const first = /^[01]/.exec(what.get("first") ?? "")?.[0] ?? defaultFirst(lesson > 0);
    this.pause();
    return this.#enqueue(async () => {
      // If decoding fails, retry without everything after the first space, because other text may have been pasted
      // after the link.
      const text = own && (await unpack(own).catch(() => unpack(linkFields(hash.split("%20")[0]!).get("s")!)));
      const before = { opened: this.opened, first: this.#first };
      let { opened } = before;
      [this.opened, this.#first] = [undefined, Number(first)];
      try {
        this.#picture = what.get("picture") === "logs" ? "logs" : "ring";
        await this.#call(named ? "story" : "lesson", lesson, named ?? "");
        opened = this.#describe(named, hash);
        if (text) await this.#call("open", 0, migrateScenario(text));
        this.seek(at ? Number.parseFloat(at) : named ? 0 : this.timeline.end);
        if (!this.#lesson) this.begin = this.#at;
        const session = saved?.(lesson),
          left = snapshot?.lesson === lesson ? snapshot : undefined;
        if (session && (!left || left.again)) await this.#resume(linkFields(session));
        if (left) await this.#restore({ ...left, text: migrateScenario(left.text) });
        return (opened = this.#describe(named, hash));
      } finally {
        if (opened === before.opened) this.#first = before.first; // there is no such lesson or scenario
        this.opened = opened;
        this.#changed(0);
      }
    });
  }

  /**
   * Returns the id of the lesson that a link names, if any. "#13" means the 13th lesson. "lesson=13" means the lesson
   * with id 13 or, if there is none, the 13th lesson.
   */
  lessonIn(fields: Map<string, string>): number | undefined {
    const [first = ""] = fields.keys(),
      named = fields.get("lesson");
    const typed = Number.parseInt(named ?? first, 10);
    if (Number.isNaN(typed) || (named !== undefined && this.numbers.includes(typed))) return typed || undefined;
    return this.numbers[typed - 1] ?? typed;
  }

  async #resume(session: Map<string, string>): Promise<void> {
    await this.#call("open", 0, migrateScenario(await unpack(session.get("s") ?? "")));
    this.seek(Number.parseFloat(session.get("at") ?? "Infinity"));
  }

  async #restore({ lesson, text, at }: Snapshot): Promise<void> {
    if (lesson === 0 && this.#text !== "" && text.startsWith(this.#text)) {
      // The text lacks the scenario's notes, so only the added commands run. The last one may violate safety.
      for (const command of text.slice(this.#text.length).match(/.+/g) ?? [])
        await this.#call("run", this.timeline.end, command).catch(() => {});
    } else if (text !== this.#text) await this.#call("open", 0, text);
    this.seek(at);
  }

  snapshot(): Snapshot {
    const again = this.goals().some((goal, i, all) => goal.again && all[i - 1]?.done);
    return { lesson: this.lessonNumber, text: this.#text, at: this.#at, again };
  }

  /** Returns the URL fragment for this scenario at this moment. */
  async link(): Promise<string> {
    // Everything is read before the await, during which another lesson may open.
    const lesson = this.#lesson ? `lesson=${this.#lesson.number}&` : "",
      parts: string[] = [];
    if (this.#first !== defaultFirst(this.#lesson !== undefined)) parts.push(`first=${this.#first}`);
    if (this.#at < this.timeline.end) parts.push(`at=${Math.ceil(this.#at * 1000) / 1000}`);
    return [`#${lesson}s=${await pack(this.#text)}`, ...parts].join("&");
  }

  async lesson(number: number): Promise<Lesson> {
    await this.open(`lesson=${number}`);
    return this.#lesson!;
  }

  /** The id of the open lesson, or 0. */
  get lessonNumber(): number {
    return this.#lesson?.number ?? 0;
  }

  /** The main picture of the open lesson or scenario. */
  get picture(): string {
    return this.lessonStep?.picture || this.#picture;
  }

  goals(): readonly Goal[] {
    return this.#lesson?.goals ?? [];
  }

  /** Returns the state at the playhead. */
  state(): StageState {
    const { servers } = this.timeline;
    this.#moment = momentOf(this.timeline, this.#place, this.#moment);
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

  /** Calls listener after every change other than a move of the playhead. Returns a function that unsubscribes. */
  listen(listener: (change: StageChange) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #describe(named: string | null, hash: string): Opened {
    const lesson = this.#lesson ?? null;
    if (lesson) return { lesson, hash, title: lesson.title, text: lesson.text };
    const note = this.timeline.events.find((event) => event.kind === "note" && event.by === "test");
    return { lesson, hash, title: named ?? "A scenario", text: named && note?.kind === "note" ? [note.text] : [] };
  }

  /** Returns the number of events before `at`, which must be the time of the last event before the playhead. */
  #eventsBefore(at: number): number {
    let place = this.#place;
    while (place > 0 && this.timeline.events[place - 1]!.at === at) place--;
    return place;
  }

  /** Advances the playhead. Beyond the last event, the Worker simulates further. */
  async #advance(by: number): Promise<void> {
    if (!this.playing) return;
    const more = this.#at + by - this.timeline.end;
    if (more <= 0) this.seek(this.#at + by);
    else if (this.stands !== "") this.pause();
    else await this.#act("play", this.timeline.end, `${more.toFixed(3)}ms`);
  }

  /** Serializes operations, because each starts at the playhead, which the previous one may move. */
  #enqueue<T>(act: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(act);
    this.#queue = done.catch(() => undefined);
    return done;
  }

  /** Sends a request for the given virtual time, then moves the playhead to the end, unless the user has moved it
   * meanwhile. */
  async #act(verb: string, at: number, text: string): Promise<Reply> {
    const from = this.#at;
    try {
      return await this.#call(verb, at, text);
    } finally {
      if (this.#at === from) this.seek(this.timeline.end);
    }
  }

  #call(verb: string, at: number, text: string): Promise<Reply> {
    return this.#calls.ask((call) => this.#worker.postMessage({ call, verb, at, text } satisfies Call));
  }

  #answered(number: number, reply: Reply): void {
    if (reply.events) this.#applyReply(reply);
    this.#calls.answer(number, reply.error ? new Error(reply.error) : reply);
  }

  #applyReply(reply: Reply): void {
    const { events } = this.timeline;
    if (reply.from < events.length) {
      events.length = reply.from;
      this.#moment = undefined;
    }
    for (const event of reply.events) events.push(event);
    this.timeline.end = reply.end;
    this.timeline.servers = reply.servers;
    this.#text = reply.text;
    this.lessons = reply.lessons ?? this.lessons;
    this.numbers = reply.numbers ?? this.numbers;
    this.lessonStep = reply.step;
    if (reply.lesson) {
      this.begin = reply.end;
      this.#lesson = { ...reply.lesson, goals: reply.lesson.goals.map((goal) => ({ ...goal, done: false })) };
    }
    if (reply.done.length === 0) this.#lesson = undefined;
    reply.done.forEach((done, i) => {
      this.#lesson!.goals[i]!.done = done;
    });
    this.stands = reply.stands;
    this.stuck = reply.stuck;
    this.caption = reply.caption ?? "";
    this.lights = reply.lights;
    this.bugs = reply.bugs;
    this.branches = reply.branches;
    this.#changed(reply.from);
    if (this.caption !== "") this.pause();
  }

  #changed(from: number): void {
    for (const listener of this.#listeners) listener({ from });
  }

  #fail(why: string): void {
    this.#calls.drop(new Error(`The simulator could not start: ${why}`));
  }
}
