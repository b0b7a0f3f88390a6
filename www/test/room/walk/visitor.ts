// A visitor, who carries out a script in the browser and reads the screens after each step.

import { cutOff } from "../../../src/room/network";
import { storeStage, type Action } from "../../../src/room/tour";
import { request } from "./browser";
import { checkAlways, checkSettled } from "./claims";
import { Page } from "./page";
import { checkReplay } from "./replay-claims";
import type { Finding, Screen } from "./screen";
import { Truth } from "./truth";

/** What visitors do, and how often. "obey" does what the tour asks for, and "return" closes all tabs and opens one. */
export const acts = {
  obey: 24,
  open: 10,
  close: 10,
  reload: 6,
  write: 10,
  cut: 5,
  split: 3,
  heal: 6,
  crash: 3,
  restart: 4,
  transfer: 2,
  snapshot: 1,
  linger: 3,
  return: 3,
  "new-room": 2,
  "toggle-pre-vote": 1,
  "toggle-check-quorum": 1,
};

export interface Step {
  act: keyof typeof acts;
  /** Selects the tab in which the step is done: 0 is the leader's. It also selects among other choices. */
  choice: number;
  /** If true, the next step follows at once, before the news has reached the tabs. */
  isHasty: boolean;
}

const maxServers = 7;
/** In milliseconds: the time between two hasty steps, and the times at which a page gets a state after a step. */
const haste = 100,
  updates = [80, 220, 700];

export class Visitor {
  readonly findings: Finding[] = [];
  longestReplay: string[] = [];
  #pages: Page[] = [];
  #front!: Page;
  #room: number;
  #writes = 0;
  /** The effect that the last button must have had, once the news has reached the tabs. */
  #promised: { button: string; isKept: (truth: Truth) => boolean } | undefined;

  constructor(seed: number) {
    request("begin", { seed });
    storeStage("begun");
    this.#room = request("create", {});
    this.#open();
  }

  async take({ act, choice, isHasty }: Step): Promise<void> {
    const { leader } = this.#truth(),
      inRoom = this.#pages.filter(({ room }) => room === this.#room);
    this.#front = inRoom.find(({ id }) => choice === 0 && id === leader) ?? inRoom[choice % inRoom.length]!;
    await this.#act(act, choice, await this.#look(this.#front));
    const promised = this.#promised;
    this.#promised = undefined;
    if (isHasty) return this.#wait(haste);
    await this.#settle();
    if (promised && !promised.isKept(this.#truth()))
      this.findings.push({ kind: `the tour's button has no effect: ${promised.button}`, details: "" });
    // A tab that the visitor does not look at misses some states.
    for (const [i, page] of this.#pages.entries()) if (page === this.#front || (i + choice) % 2) await this.#read(page);
  }

  async #act(act: Step["act"], choice: number, { card }: Screen): Promise<void> {
    const { tab, id, state } = this.#front,
      other = state.members[choice % state.members.length]!.id;
    const teach = (change: object) => void request("teach", { tab, change });
    switch (act) {
      case "obey":
        if (card?.action) return this.#press(card.action);
        if (card?.title.startsWith("Restart")) return this.#restartAll();
        return card?.title.startsWith("Close the leader") ? this.#close(state.leader) : undefined;
      case "open":
        return void this.#open();
      case "close":
        return this.#close(id);
      case "reload":
        this.#remove(this.#front);
        request("wait", { ms: 300 });
        return void this.#open(id);
      case "write":
        return void this.#write();
      case "cut":
        return teach({ groups: cutOff(state, choice === 0 ? id : other) });
      case "split":
        return teach({ groups: [[...new Set([id, other])]] });
      case "heal":
        return teach({ groups: [] });
      case "crash":
      case "snapshot":
        return void request(act, { tab });
      case "restart":
        return this.#restartAll();
      case "transfer":
        return void request("transfer", { tab, id: other });
      case "linger":
        for (let i = 0; i < 7; i++) await this.#wait(choice < 3 ? 4000 : 10_000);
        return;
      case "return":
        for (const page of this.#pages) this.#remove(page);
        request("wait", { ms: 5000 });
        return void this.#open();
      case "new-room":
        this.#remove(this.#front);
        this.#room = request("create", {});
        return void this.#open();
      case "toggle-pre-vote":
        return teach({ preVote: !state.teaching.preVote });
      case "toggle-check-quorum":
        return teach({ checkQuorum: !state.teaching.checkQuorum });
    }
  }

  /** Presses the tour's button. */
  #press(action: Action): void {
    const { tab, state } = this.#front;
    const promise = (isKept: (truth: Truth) => boolean) => void (this.#promised = { button: action.kind, isKept });
    // If two tabs change the partition at the same time, one of the changes wins. A card that has not heard of a new
    // partition yet offers a write that has to wait.
    const before = this.#truth(),
      promiseOfPartition = before.wasPartitionChanging(before.recorded.now) ? () => {} : promise;
    switch (action.kind) {
      case "open": {
        const page = this.#open();
        return page && promise((truth) => truth.runs(page.id));
      }
      case "enter": {
        const write = this.#write();
        return promiseOfPartition((truth) => truth.committed(write) !== undefined);
      }
      case "cut":
        request("teach", { tab, change: { groups: cutOff(state, action.member.id) } });
        return promiseOfPartition(({ leader }) => leader !== undefined && leader !== action.member.id);
      case "heal":
        request("teach", { tab, change: { groups: [] } });
        return promiseOfPartition(({ recorded }) => recorded.teaching.groups.length === 0);
      case "learn":
        return storeStage("begun"); // so that the rest of the walk has a tour
    }
  }

  #open(id?: string): Page | undefined {
    const room = this.#room;
    if (this.#pages.filter((page) => page.room === room).length >= maxServers) return undefined;
    this.#front = new Page(request("open", id ? { room, id } : { room }), room);
    this.#pages = [...this.#pages, this.#front];
    return this.#front;
  }

  /** Closes a server's tab, unless it is the room's last one, and goes to the next tab. */
  #close(id: string): void {
    const page = this.#pages.find((page) => page.id === id),
      next = this.#pages.find((other) => other !== page && other.room === this.#room);
    if (!page || !next) return;
    this.#remove(page);
    this.#front = next;
  }

  #remove(page: Page): void {
    request("close", { tab: page.tab });
    this.#pages = this.#pages.filter((other) => other !== page);
  }

  #restartAll(): void {
    for (const { tab } of this.#pages) request("restart", { tab });
  }

  #write(): string {
    const value = String(++this.#writes),
      key = `k${this.#writes % 2}`;
    this.#front.write(key, value);
    return `${key} = ${value}`;
  }

  /** Waits until the room has stayed the same for longer than any timer that a step can start. */
  async #settle(): Promise<void> {
    for (const ms of updates) await this.#wait(ms);
    let fingerprint = "";
    for (let quiet = 0, rounds = 0; quiet < 2 && rounds < 20; rounds++) {
      await this.#wait(1200);
      const now = this.#pages.map((page) => this.#truth(page).fingerprint).join();
      quiet = now === fingerprint ? quiet + 1 : 0;
      fingerprint = now;
    }
  }

  /** Lets time pass. Hidden pages get a state at most once a second, and do not draw it. */
  async #wait(ms: number): Promise<void> {
    const unanswered = request("wait", { ms });
    for (const page of this.#pages) {
      page.noteAnswers(unanswered);
      if (ms >= 1000 && page !== this.#front) page.update();
    }
    await this.#look(this.#front);
  }

  async #look(page: Page): Promise<Screen> {
    const crashed = this.#pages.filter(({ state }) => state.problem === "crashed").map(({ id }) => id),
      screen = await page.draw(crashed);
    this.findings.push(...checkAlways(screen, this.#truth(page)));
    return screen;
  }

  async #read(page: Page): Promise<void> {
    const screen = await this.#look(page),
      truth = this.#truth(page),
      replay = (await screen.openReplay()) ?? [];
    if (screen.note && replay.length === 0) this.findings.push({ kind: "no replay opens", details: screen.note });
    this.findings.push(...checkSettled(screen, truth), ...checkReplay(replay, truth, page.room));
    if (replay.length > this.longestReplay.length) this.longestReplay = replay.map(({ sentence }) => sentence);
  }

  #truth({ room, id }: Page = this.#front): Truth {
    return new Truth(request("truth", { room }), id);
  }
}
