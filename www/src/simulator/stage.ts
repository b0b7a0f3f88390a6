// The client of the simulator, a cluster of real Raft cores that runs in virtual time in a Worker (wasm/cmd/stage,
// raft/stage). The simulation is deterministic, and the page only draws its events.
//
// The client keeps all events so far, so rewinding only moves the playhead, and asks the Worker for the view of that
// moment. When a command is run at an earlier time, the Worker replays the scenario up to that time and continues from
// there. The previous continuation is kept as a branch.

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
import { storyTitles } from "./stories";
import type { Answer, Call, Start } from "./stage.worker";
import { emptyView, type Action, type View } from "./view";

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

export interface Goal {
  text: string;
  done: boolean;
  /** True if the student starts over for this goal. */
  again: boolean;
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
  goals: Omit<Goal, "done">[];
  /** Buttons for simulator commands that cannot be given by clicking the picture. */
  actions: Action[];
  /** A task for real tabs, if the lesson can be seen there. */
  realTabs?: string;
}

/** The scenario or lesson that a link has opened. lesson is null for a plain scenario and the playground. */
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
  /** Earlier releases set this if the lesson had asked the student to start over. Now the text says that. */
  again?: boolean;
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
  branches: Branch[];
  /** The view of the last moment. The answer to "look" has only a view, which is that of the moment asked for. */
  view: View;
  /** Only in the answer that begins a lesson. */
  lesson?: Lesson;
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
/** For this many real milliseconds after `slowMessages`, messages travel at most at this speed. */
const slowTime = 2000;
const slowSpeed = 1 / 250;
const defaultPlaygroundServers = 5;
const playgroundText = [
  "Try to break it.",
  "Each server and each message has a menu. Pause and step to act at an exact moment, or rewind and act differently.",
];
/** Lines that begin a lesson's text, and say how its history came about: see raft/stage/attempt.go. */
const sharedLine = "# shared\n";
const againLine = "# again\n";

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
    const verbatim = this.by === "test" || this.term !== undefined || key === "out" || (this.events && key === "text");
    return typeof value !== "string" || verbatim ? value : value.replace(/\bS([1-9])\b/g, (_, n) => `S${n - 1}`);
  }) as Reply;
}

/** Rounds a time down to the simulator's resolution. The small addend makes up for the error of the product. */
function wholeMicroseconds(ms: number): number {
  return Math.floor(ms * 1000 + 1e-4) / 1000;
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
  /** What the page says about the moment at the playhead. After a rewind, listeners are told when it has arrived. */
  view = emptyView;
  /** The view at the end of the timeline. */
  lastView = emptyView;
  /** The abandoned branches, newest first. */
  branches: readonly Branch[] = [];
  /** The lessons' titles and their stable ids: see raft/stage/lesson.go. */
  lessons: readonly string[] = [];
  numbers: readonly number[] = [];
  /** Virtual time divided by real time: 0.05 shows 50 ms in a second. */
  speed = defaultSpeed;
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
  /** The fields of a link that say which lesson, story or playground is open, such as "lesson=3". */
  #subject = "";
  /** The moment that `view` describes, as given by #keyOf. */
  #viewKey = "";
  #at = 0;
  #place = 0;
  #frame: number | undefined;
  #slowUntil = 0;
  #pausesAtNotes = false;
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

  /** Describes the decisive moment at which the lesson is paused. Empty at all other times. */
  get caption(): string {
    return !this.playing && this.view.captionAt === this.#at ? this.view.caption : "";
  }

  /** Returns the playhead. Call it for each frame, since the playhead moves during playback. */
  now(): Playhead {
    return { at: this.#at, place: this.#place };
  }

  play(speed = this.speed): void {
    this.speed = Math.min(fastest, Math.max(slowest, speed));
    if (this.playing || this.#isWaiting) return;
    let last = performance.now();
    const frame = async (time: number) => {
      const isSlow = time < this.#slowUntil && this.speed <= defaultSpeed && this.moment().flights.size > 0;
      const speed = isSlow ? Math.min(this.speed, slowSpeed) : this.speed;
      const passed = Math.min(longestFrame, Math.max(0, time - last)) * speed;
      last = time;
      // Playback pauses if the simulator reports a safety violation or reaches the scenario's length limit.
      await this.#enqueue(() => this.#advance(passed)).catch(() => this.pause());
      if (this.playing) this.#frame = requestAnimationFrame(frame);
    };
    this.#frame = requestAnimationFrame(frame);
    this.#changed(this.timeline.events.length);
  }

  /** Slows the messages down for a moment, so that one can be clicked. A speed above the default stays as it is. */
  slowMessages(): void {
    this.#slowUntil = performance.now() + slowTime;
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
        if (this.#isWaiting) break;
        if (this.#place === events.length) await this.#act("next", this.timeline.end, "");
        else this.seek(events[this.#place]!.at);
      }
      await this.#look();
    });
  }

  /** True if the playhead is at the end and the lesson is waiting for an action. */
  get #isWaiting(): boolean {
    return this.lastView.stands !== "" && this.#place === this.timeline.events.length;
  }

  /** Moves the playhead to a time, at most to the end of the scenario. */
  seek(at: number): void {
    const time = at >= this.timeline.end ? this.timeline.end : Math.max(0, wholeMicroseconds(at));
    this.#setPlayhead(time, placeAt(this.timeline, time));
  }

  #setPlayhead(at: number, place: number): void {
    this.#at = at;
    this.#place = place;
    this.onmove();
    if (this.#keyOf(at) !== this.#viewKey) void this.#enqueue(() => this.#look()).catch(() => this.pause());
  }

  /** Identifies the moment at a time. Between two events the view stays the same, unless the lesson begins there. */
  #keyOf(at: number): string {
    return at === this.timeline.end ? "end" : `${placeAt(this.timeline, at)} ${at >= this.begin}`;
  }

  /** Brings the view up to date with the playhead. It must run in the queue. */
  async #look(): Promise<void> {
    const key = this.#keyOf(this.#at);
    if (key === this.#viewKey) return;
    this.view = key === "end" ? this.lastView : (await this.#call("look", this.#at, "")).view;
    this.#viewKey = key;
    this.#changed(this.timeline.events.length);
  }

  /** Runs simulator commands at the playhead, one per line, and returns their output. Rejects on an invalid command
   * or a safety violation. If the lesson was waiting for these commands, playback starts. */
  run(commands: string): Promise<string> {
    return this.#enqueue(async () => {
      const stood = this.view.stands !== "";
      let out = "";
      for (const command of commands.split("\n")) {
        if (command.trim() !== "") out += (await this.#act("run", this.#at, command)).out;
      }
      if (stood && this.view.stands === "" && this.caption === "") this.play();
      return out;
    });
  }

  /** Returns to the time `begin`. The current history is kept as a branch. */
  startOver(): Promise<unknown> {
    return this.#enqueue(() => this.#act("back", this.begin, ""));
  }

  /** Switches to an abandoned branch. The current history becomes a branch in turn. */
  goBackTo(branch: number): Promise<void> {
    return this.#enqueue(async () => {
      const at = this.branches[branch]?.at ?? 0;
      await this.#call("branch", branch, "");
      this.seek(at);
      await this.#look();
    });
  }

  /** Opens a URL fragment: "13" for the 13th lesson, "lesson=11" for the lesson with that id, "play" or "play=7" for
   * the playground, "story=figure8" for a file of raft/testdata, or a result of link(). "part=d" opens a story at its
   * note that begins with "(d)", and pauses at each later note. "s=" is an empty scenario, and the default is lesson 1.
   *
   * "first=0" or "first=1" says whether the servers are displayed from S0 or from S1; commands
   * and state() always count from 1. If `saved` returns a result of link() for the lesson's id, that session is
   * resumed. A snapshot of the same lesson or scenario takes precedence. */
  open(hash: string, saved?: (lesson: number) => string | undefined, snapshot?: Snapshot): Promise<Opened> {
    const what = linkFields(hash);
    const named = /^[\w-]+/.exec(what.get("story") ?? "")?.[0] ?? null,
      own = what.get("s"),
      at = what.get("at");
    const servers = !named && what.has("play") ? Number.parseInt(what.get("play")!, 10) || defaultPlaygroundServers : 0;
    const lesson = named || servers ? 0 : (this.lessonIn(what) ?? Number(own === undefined));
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
        this.#pausesAtNotes = what.has("part");
        this.#picture = what.get("picture") === "logs" ? "logs" : "ring";
        if (servers) await this.#call("playground", servers, "");
        else await this.#call(named ? "story" : "lesson", lesson, named ?? "");
        this.#subject = named ? `story=${named}` : servers ? `play=${servers}` : lesson ? `lesson=${lesson}` : "";
        this.begin = this.timeline.end;
        opened = this.#describe(named, hash);
        if (text) await this.#load((lesson ? sharedLine : "") + migrateScenario(text));
        this.seek(at ? Number.parseFloat(at) : named ? this.#timeOfPart(what.get("part")) : this.timeline.end);
        if (!lesson && !servers) this.begin = this.#at;
        const session = saved?.(lesson);
        if (snapshot?.lesson === lesson) await this.#restore(snapshot);
        else if (session) await this.#resume(linkFields(session));
        await this.#look();
        return opened;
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

  #timeOfPart(part: string | undefined): number {
    return this.timeline.events.find((event) => event.kind === "note" && event.text.startsWith(`(${part})`))?.at ?? 0;
  }

  async #resume(session: Map<string, string>): Promise<void> {
    await this.#call("open", 0, migrateScenario(await unpack(session.get("s") ?? "")));
    this.seek(Number.parseFloat(session.get("at") ?? "Infinity"));
  }

  async #restore({ text, at, again }: Snapshot): Promise<void> {
    await this.#load((again ? againLine : "") + migrateScenario(text));
    this.seek(at);
  }

  /** Replaces the history. */
  async #load(text: string): Promise<void> {
    if (!this.#lesson && !this.view.playground && this.#text !== "" && text.startsWith(this.#text)) {
      // The text lacks the scenario's notes, so only the added commands run. The last one may violate safety.
      for (const command of text.slice(this.#text.length).match(/.+/g) ?? [])
        await this.#call("run", this.timeline.end, command).catch(() => {});
    } else if (text !== this.#text) await this.#call("open", 0, text);
  }

  snapshot(): Snapshot {
    return { lesson: this.lessonNumber, text: this.#text, at: this.#at };
  }

  /** Returns the URL fragment for this scenario at this moment. It opens paused, unless the scenario is playing at its
   * end. */
  async link(): Promise<string> {
    // Everything is read before the await, during which another lesson may open.
    const before = this.#subject ? [this.#subject] : [],
      after: string[] = [];
    if (this.#first !== defaultFirst(this.#lesson !== undefined)) after.push(`first=${this.#first}`);
    // Without a time, a story would open at its beginning.
    const playsOn = this.playing && this.#at === this.timeline.end && !this.#subject.startsWith("story=");
    if (!playsOn) after.push(`at=${this.#at}`);
    return `#${[...before, `s=${await pack(this.#text)}`, ...after].join("&")}`;
  }

  /** Returns the URL fragment that continues this moment in the playground. */
  async playgroundLink(): Promise<string> {
    const created = this.timeline.events.find((event) => event.kind === "server")?.at ?? 0;
    const [at, first] = [Math.max(this.#at, created), this.#first];
    const { out } = await this.#enqueue(() => this.#call("until", at, ""));
    return `#play=${defaultPlaygroundServers}&s=${await pack(out)}&first=${first}&at=${at}`;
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
    return this.view.picture || this.#picture;
  }

  /** Returns the lesson's goals, and whether each is reached at the playhead. */
  goals(): readonly Goal[] {
    return this.#lesson?.goals.map((goal, i) => ({ ...goal, done: this.view.done[i] === true })) ?? [];
  }

  /** Returns the servers and the messages at the playhead. The next call may change the result in place. */
  moment(): Moment {
    this.#moment = momentOf(this.timeline, this.#place, this.#moment);
    return this.#moment;
  }

  /** Returns the state at the playhead. */
  state(): StageState {
    const { servers } = this.timeline,
      moment = this.moment();
    const name = (index: number | null) => (index === null ? null : Number(servers[index]!.id));
    return {
      at: this.#at,
      servers: moment.servers.map((s, index) => ({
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
      messages: [...moment.flights.values()].map((f) => ({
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
    if (this.view.playground) return { lesson, hash, title: "Playground", text: playgroundText };
    const note = this.timeline.events.find((event) => event.kind === "note" && event.by === "test");
    const title = storyTitles.get(named ?? "") ?? "A scenario";
    return { lesson, hash, title, text: named && note?.kind === "note" ? [title, note.text] : [] };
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
    const stop = this.#pausesAtNotes ? this.#nextNote() : Infinity;
    if (this.#at + by >= stop) {
      this.seek(stop);
      this.pause();
    } else if (more <= 0) this.seek(this.#at + by);
    else if (this.lastView.stands !== "") this.pause();
    else await this.#act("play", this.timeline.end, `${more.toFixed(3)}ms`);
  }

  /** Returns the time of the story's next note, or Infinity. */
  #nextNote(): number {
    const isNext = (event: TimelineEvent) => event.at > this.#at && event.kind === "note" && event.by === "test";
    return this.timeline.events.find(isNext)?.at ?? Infinity;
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
      this.seek(this.#at === from ? this.timeline.end : this.#at);
      if (this.lastView.caption !== "" && this.lastView.captionAt === this.#at && this.#at !== at) this.pause();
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
    this.#lesson = reply.view.done.length > 0 ? (reply.lesson ?? this.#lesson) : undefined;
    this.branches = reply.branches;
    // The playhead usually follows. If it does not, its next move asks for its own view.
    this.view = this.lastView = reply.view;
    this.#viewKey = "end";
    this.#changed(reply.from);
  }

  #changed(from: number): void {
    for (const listener of this.#listeners) listener({ from });
  }

  #fail(why: string): void {
    this.#calls.drop(new Error(`The simulator could not start: ${why}`));
  }
}
