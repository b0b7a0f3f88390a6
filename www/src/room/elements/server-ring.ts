// <tabraft-ring> shows the cluster of real tabs on the same ring as the lessons, with the newest commands of each log.
// Only the messages that this tab sends and receives are drawn. There are always at least three slots, and a click on
// an empty one opens a tab.

import type { Member, MessageEvent, State } from "../../client/api";
import { h, say, set } from "../../ui/dom";
import { openAnotherTab } from "../invitation";
import { recentCommands } from "../recent-commands";
import { serverLabels, toServerState } from "../ring-servers";
import { TextDebouncer } from "../debounce";
import { live } from "../live";
import { cutLinks } from "../network";
import type { Pick, RingServer } from "../../pictures/ring";
import { newServer, type ServerNow } from "../../pictures/timeline";
import { describeCommands } from "../../pictures/ring-commands";
import { Traffic } from "../../pictures/traffic";
import { lostLeader, membersOf, progressText } from "../../ui/labels";

/** The smallest cluster that tolerates one failure. */
const minSlots = 3;
/** A follower that lags by fewer entries than this counts as keeping up. */
const tolerableLag = 10;

const vacant: RingServer = {
  id: "",
  name: "Open a tab",
  standing: [""],
  vacant: true,
  description: "An empty slot: open a tab to add a server",
};
const emptySlot = newServer();

export class ServerRing extends HTMLElement {
  #ring = h("cluster-ring");
  #name = h("strong");
  #servers: RingServer[] = [];
  #members: Member[] = [];
  #debouncer = new TextDebouncer();
  #traffic = new Traffic((at) => this.#ring.draw(this.#servers, this.#traffic.moment, at));

  connectedCallback(): void {
    this.append(
      h("header", {}, h("h2", {}, "This tab is ", this.#name)),
      h("div", { class: "stage" }, this.#ring),
      document.createElement("tabraft-election"),
    );
    this.#ring.addEventListener("pick", (event) => {
      const what = (event as CustomEvent<Pick>).detail;
      if (!("server" in what)) return;
      const { id } = this.#servers[what.server]!;
      if (id === "") openAnotherTab();
      // This event opens <tabraft-details> for the server.
      else this.dispatchEvent(new CustomEvent("server", { detail: id, bubbles: true }));
    });
    live.watch((state, at) => this.#draw(state, at));
    live.watchMessages((message) => this.#send(message));
  }

  async #draw(state: State, at: number): Promise<void> {
    say(this.#name, state.name || "not a server yet");
    // The background has the color of the leader's term, and is gray without a leader.
    set(this, "data-tint", state.leader !== "" && !lostLeader(state) && state.term % 6);
    this.#members = membersOf(state);
    await recentCommands.follow(state, (from, to) => live.api!.entriesOf(from, to));
    this.#servers = this.#members.map((member) => {
      const labels = serverLabels(member, state, this.#progress(member, state)),
        commands = recentCommands.of(member.id);
      return { ...labels, commands, description: labels.description + describeCommands(commands) };
    });
    const free = state.role === "stopped" ? 0 : Math.max(0, minSlots - this.#members.length);
    for (let i = 0; i < free; i++) this.#servers.push(vacant);
    const indexOf = (id: string) => {
      const found = this.#members.findIndex((member) => member.id === id);
      return found < 0 ? null : found;
    };
    const cuts = state.role === "stopped" ? [] : cutLinks(this.#members, state);
    this.#traffic.moment.cuts = cuts;
    // Reports whether the cuts leave a server in a group of at most half of all servers.
    const isCut = (i: number) =>
      cuts.filter((link) => link.includes(i)).length >= Math.max(1, this.#members.length / 2);
    this.#traffic.moment.servers = [
      ...this.#members.map((member, i) => toServerState(member, state, at, isCut(i), indexOf)),
      ...new Array<ServerNow>(free).fill(emptySlot),
    ];
    this.#traffic.show();
  }

  /**
   * Describes how a member is catching up with the leader. Under load a healthy follower always lags by a few entries,
   * so a small lag is reported only if the follower's matchIndex stops advancing.
   */
  #progress(member: Member, state: State): string {
    const match = member.matchIndex ?? 0;
    return this.#debouncer.text(
      member.id,
      progressText(member, state),
      "",
      state.commitIndex - match < tolerableLag ? match : 0,
    );
  }

  #send(message: MessageEvent): void {
    const self = this.#members.findIndex((member) => member.self);
    if (message.dir === "received" && message.type === "AppendEntries") this.#traffic.leaderHeard(self);
    const peer = this.#members.findIndex((member) => member.id === message.peer);
    if (self < 0 || peer < 0) return;
    // Do not draw a message to a server that is not connected. A message on a cut link is drawn, and lost halfway.
    if (message.dir === "sent" && !message.lost && this.#members[peer]!.link !== "open") return;
    // In slow motion, the message was already drawn when its transit began (dir is "coming").
    if (message.dir === "received" && message.travelMs > 0) return;
    const reply = message.type.endsWith("Reply");
    this.#traffic.send(
      {
        type: message.type.replace(/Reply$/, ""),
        reply,
        term: message.term,
        from: message.dir === "sent" ? self : peer,
        to: message.dir === "sent" ? peer : self,
        entries: new Array<number>(Math.min(message.entries, 4)).fill(message.term),
      },
      message,
    );
  }
}
