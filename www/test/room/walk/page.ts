// One tab's page, without its elements. It asks the same models as they do.

import type { State } from "../../../src/client/api";
import { momentOf } from "../../../src/pictures/timeline";
import { membersOf } from "../../../src/ui/labels";
import { LastElection, refreshed, type ElectionSummary } from "../../../src/room/election";
import { RecentCommands, type WaitingWrite } from "../../../src/room/recent-commands";
import { labelsAt, replayOf } from "../../../src/room/replay/record";
import { serverLabels } from "../../../src/room/ring-servers";
import { followTour } from "../../../src/room/tour";
import { request } from "./browser";
import type { ReplayFrame, Screen } from "./screen";

export class Page {
  state!: State;
  #commands = new RecentCommands();
  #lastElection = new LastElection();

  constructor(
    readonly tab: number,
    readonly room: number,
  ) {
    this.update();
  }

  get id(): string {
    return this.state.id;
  }

  /** Gets a state, as a hidden page does. */
  update(): void {
    this.state = request("state", { tab: this.tab });
    this.#commands.observe(this.state);
  }

  write(key: string, value: string): void {
    const write: WaitingWrite = { op: "put", key, value, old: null, after: this.state.lastIndex };
    this.#commands.waiting.add(write);
    request("put", { tab: this.tab, key, value });
  }

  noteAnswers(unanswered: readonly string[]): void {
    const { waiting } = this.#commands;
    for (const write of waiting) if (!unanswered.includes(write.value)) waiting.delete(write);
  }

  /** Gets a state and draws it, as a visible page does. `crashed` stands for the locks of crashed-servers.ts. */
  async draw(crashed: readonly string[]): Promise<Screen> {
    this.update();
    const { state, tab } = this,
      commands = this.#commands,
      readRecord = async () => request("election", { tab });
    await commands.follow(state, async (from, to) => request("log", { tab, from, to }));
    const election = await this.#lastElection.follow(state, readRecord);
    return {
      card: followTour({ state, commands, election, crashed }),
      note: election && `${election.headline} ${election.details}`,
      ring: membersOf(state).map((member) => {
        const { id, standing } = serverLabels(member, state, "");
        return { id, label: standing![0]!, term: member.term, commands: commands.of(id) };
      }),
      openReplay: async () => election && framesOf(await refreshed(election, readRecord)),
    };
  }
}

function framesOf(summary: ElectionSummary): ReplayFrame[] {
  const replay = replayOf(summary),
    idOf = (index: number) => replay.timeline.servers[index]!.id;
  return replay.steps.map(({ at, sentence, place, lost }) => {
    const moment = momentOf(replay.timeline, place),
      labels = labelsAt(replay, moment);
    return {
      atMs: summary.record.events[0]!.atMs + at,
      sentence,
      servers: moment.servers.map(({ term }, i) => ({ id: idOf(i), label: labels[i]![0]!, term })),
      messages: [...moment.flights.values()].map(({ from, to, type, reply, term, message }) => ({
        from: idOf(from),
        to: idOf(to),
        type: reply ? `${type}Reply` : type,
        term,
        isLost: lost.includes(message),
      })),
    };
  });
}
