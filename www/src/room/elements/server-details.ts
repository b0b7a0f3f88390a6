// <tabraft-details> shows one server's state and controls. A click on a server in the ring opens it.

import type { Member, State } from "../../client/api";
import { button, h, onKey, renew, say } from "../../ui/dom";
import { crashedServers } from "../crashed-servers";
import { openAnotherTab } from "../invitation";
import { live } from "../live";
import { cutOff } from "../network";
import { mayTimeOut, timeOutText, timeOutTitle } from "../time-out";
import { ActionAnswer } from "./action-answer";
import type { ForceCluster } from "./force-cluster";
import {
  bytes,
  count,
  duration,
  formatThousands,
  hostText,
  isAway,
  linkText,
  mayReopen,
  membersOf,
  nameOf,
  removalText,
  snapshotShare,
  staleText,
  standing,
  voteText,
} from "../../ui/labels";

/** The value of Settings.removeAfterMs while the checkbox for automatic removal is checked. */
const removeAfter = 60_000;

export class ServerDetails extends HTMLElement {
  #name = h("h2", { id: "details-name", tabindex: -1 });
  #role = h("p", { class: "summary" });
  #away = h("p", { class: "away" });
  /** The IDs of the servers that have crashed in other tabs. */
  #crashed: string[] = [];
  #facts = h("dl");
  /** It names no server, because the new tab may get another closed one, even one that has never joined. */
  #reopen = button("Open another tab", () => openAnotherTab(), { class: "primary" });
  #lead = button("Make leader", () => this.#do(() => live.api?.transfer(this.#id)));
  #campaign = button(
    "Time out now",
    () =>
      this.#do(async () => {
        const why = timeOutText(this.#id, live.state!),
          advice = this.#lead.hidden || live.state!.problem ? "" : " To change the leader, press “Make leader”.";
        await live.api?.campaign(this.#id);
        this.#answer.show(why && why + advice);
      }),
    { title: timeOutTitle },
  );
  #snapshot = button("Snapshot", () => this.#do(() => live.api?.snapshot()));
  #cut = button("Cut off", () => this.#do(() => live.api?.partition(cutOff(live.state!, this.#id))), {
    title: "Partition it from all other servers",
  });
  #restore = button("Restore…", () => void document.querySelector<ForceCluster>("tabraft-anew")?.askRestore(), {
    title: "Servers of this browser that were archived in the last week",
  });
  #remove = button("", (event) => this.#removeServer(event), { class: "danger" });
  #removal = checkbox((on) => live.api?.settings({ removeAfterMs: on ? removeAfter : 0 }));
  #handOver = checkbox((on) => live.api?.settings({ handOver: on }));
  #settings = h(
    "fieldset",
    {},
    h("legend", {}, "Settings of this browser's tabs"),
    this.#removal.element,
    this.#handOver.element,
  );
  #answer = new ActionAnswer();
  #id = "";
  #opener: Element | null = null;
  /** True if the Remove button is waiting for confirmation, so that the next click removes the server. */
  #confirming = false;
  /** The IDs of the servers whose removal has been asked for, and not yet answered. */
  #removing = new Set<string>();

  connectedCallback(): void {
    this.hidden = true;
    this.setAttribute("role", "region");
    this.setAttribute("aria-labelledby", "details-name");
    this.append(
      h(
        "header",
        {},
        this.#name,
        this.#role,
        button("✕", () => this.#close(), { class: "quiet", "aria-label": "Close" }),
      ),
      h(
        "div",
        { class: "scroller" },
        h(
          "div",
          { class: "actions" },
          this.#reopen,
          this.#lead,
          this.#campaign,
          this.#cut,
          this.#snapshot,
          this.#restore,
          this.#remove,
        ),
        this.#answer.element,
        this.#away,
        this.#facts,
        this.#settings,
      ),
    );
    this.#remove.addEventListener("blur", () => {
      this.#confirming = false;
      live.redraw();
    });
    onKey(this, (event) => {
      if (event.key === "Escape") this.#close();
    });
    document.addEventListener("server", (event) => this.#toggle((event as CustomEvent<string>).detail));
    live.watch(async (state) => {
      this.#crashed = this.hidden ? [] : await crashedServers(state);
      this.#draw(state);
    });
  }

  /** Opens the panel for a server, or closes the panel if it already shows that server. */
  #toggle(id: string): void {
    if (!this.hidden && this.#id === id) {
      this.#close();
      return;
    }
    if (this.hidden) this.#opener = document.activeElement;
    this.#id = id;
    this.#confirming = this.hidden = false;
    this.#answer.show("");
    if (live.state) this.#draw(live.state);
    live.redraw();
    this.#name.focus({ preventScroll: true });
    this.scrollIntoView({ block: "nearest" });
  }

  #close(): void {
    const focused = this.contains(document.activeElement);
    this.hidden = true;
    if (focused && (this.#opener instanceof SVGElement || this.#opener instanceof HTMLElement))
      this.#opener.focus({ preventScroll: true });
  }

  #draw(state: State): void {
    if (this.hidden) return;
    const members = membersOf(state);
    const member = members.find((candidate) => candidate.id === this.#id);
    if (!member) {
      this.#close();
      return;
    }
    say(this.#name, member.name);
    say(
      this.#role,
      [standing(member, state), member.term === 0 ? "" : `term ${member.term}`].filter(Boolean).join(", "),
    );
    renew(
      this.#facts,
      ...factsOf(member, state).map(([name, value]) => h("div", {}, h("dt", {}, name), h("dd", {}, value))),
    );
    const there = member.self ? member.role !== "stopped" : member.transport !== "";
    const cut = state.teaching.groups.some((group) => group.length === 1 && group[0] === this.#id);
    this.#lead.hidden = !member.voter || member.role === "leader" || !there || cut;
    this.#campaign.hidden = !mayTimeOut(member, state);
    this.#cut.hidden = members.length < 2 || !there || cut; // the banner has the button that heals a cut
    this.#away.hidden = there || state.role === "stopped";
    const hasCrashed = this.#crashed.includes(member.id);
    say(this.#away, hasCrashed ? "It has crashed. Press Restart in its tab." : "This tab has no connection to it.");
    this.#reopen.hidden = there || !mayReopen(member, state) || hasCrashed;
    this.#restore.hidden = !member.self || !there || state.kept.length === 0;
    this.#snapshot.hidden = !member.self || !there;
    this.#snapshot.disabled = state.snapshotIndex >= state.lastApplied;
    this.#remove.hidden = state.role === "stopped";
    this.#settings.hidden = !member.self;
    const removeLabel = this.#removing.has(member.id) ? "Removing…" : "Remove";
    say(this.#remove, this.#confirming ? "Remove permanently?" : removeLabel);
    this.#removal.show(state.settings.removeAfterMs > 0, removalLabel(state));
    this.#handOver.show(state.settings.handOver, "Hand over leadership when the leader's tab is closed");
  }

  #removeServer({ detail: clicks }: MouseEvent): void {
    if (clicks > 1) return; // the confirmation needs a click of its own
    if (!this.#confirming) {
      this.#confirming = true;
      live.redraw();
      return;
    }
    this.#confirming = false;
    const id = this.#id;
    this.#removing.add(id);
    live.redraw();
    void this.#do(() => live.api?.remove(id).finally(() => this.#removing.delete(id)));
  }

  async #do(action: () => unknown): Promise<void> {
    this.#answer.show("");
    try {
      await action();
    } catch (error) {
      this.#answer.show((error as Partial<Error>).message ?? String(error));
    }
    live.redraw();
  }
}

/** Returns the known facts about a server, except for its role and term. */
function factsOf(member: Member, state: State): [string, string][] {
  const facts: [string, string][] = [];
  if (member.self) {
    facts.push(
      ["log", logText(state)],
      ["snapshot", state.snapshotIndex === 0 ? "none yet" : `up to entry ${formatThousands(state.snapshotIndex)}`],
      ["members", state.configuration.text],
    );
    if (state.signaling !== "connected")
      facts.push(["signaling", state.signaling === "none" ? "none: tabs of this browser only" : state.signaling]);
    if (state.votes) facts.push(["votes", voteText(member, state)]);
  } else {
    const host = hostText(member, state);
    if (host) facts.push(["runs", `${host}, since its own is closed`]);
    facts.push(["link", linkText(member)]);
    if (member.ageMs !== null) facts.push(["its log", entriesText(member)]);
    if (member.leader && !isAway(member))
      facts.push(["follows", member.leader === member.id ? "itself" : nameOf(state, member.leader)]);
    if (member.hidden && !isAway(member)) facts.push(["its tab", "in the background"]);
    if (member.ageMs !== null) facts.push(["as of", staleText(member) || `${duration(member.ageMs)} ago`]);
    if (member.rttMs !== null) facts.push(["round trip", duration(member.rttMs)]);
    if (member.matchIndex !== null) facts.push(["matchIndex", `${member.matchIndex} of ${state.lastIndex}`]);
    if (member.nextIndex !== null) facts.push(["nextIndex", `${member.nextIndex}`]);
    if (member.progress) facts.push(["replication", sendingText(member)]);
    if (state.votes && member.voter) facts.push(["vote", voteText(member, state)]);
    if (member.removalMs !== null) facts.push(["away", removalText(member)]);
  }
  return facts;
}

function removalLabel(state: State): string {
  const after = state.settings.removeAfterMs;
  const time = after === 0 || after === removeAfter ? "a minute" : duration(after);
  return `Remove servers that are away for ${time}; voters only if that makes the quorum smaller`;
}

/**
 * Describes this server's log: the number of entries, the first index if the log is compacted, and the commit index.
 */
function logText(state: State): string {
  const entries = count(state.lastIndex - state.firstIndex + 1, "entry", "entries");
  const from = state.firstIndex > 1 ? `, from ${formatThousands(state.firstIndex)} on` : "";
  return `${entries}${from}; committed up to ${formatThousands(state.commitIndex)}`;
}

/** Describes the log of another server in numbers. */
function entriesText(member: Member): string {
  const isCurrent = member.reachable && !member.stale,
    rate = isCurrent && member.appliedPerSecond ? `, ${formatThousands(member.appliedPerSecond)} per second` : "";
  const counts = `${formatThousands(member.commitIndex)} committed, ${formatThousands(member.lastApplied)} applied`;
  return `up to ${formatThousands(member.lastIndex)}; ${counts}${rate}`;
}

/** Describes how the leader sends its log to a member. */
function sendingText(member: Member): string {
  const progress = member.progress!;
  if (!member.reachable) return "paused until it is back";
  if (progress.state === "snapshot") {
    return (
      `receiving the snapshot, ${snapshotShare(progress)} %: ${bytes(progress.snapshotReceived)} of ` +
      `${bytes(progress.snapshotSize)}`
    );
  }
  if (progress.state === "probe") return "probing for the last matching entry";
  return progress.inflight === 0 ? "streaming" : `streaming, ${count(progress.inflight, "message")} in flight`;
}

/** Returns a labeled checkbox that reflects the server's actual setting rather than the last click. */
function checkbox(changed: (on: boolean) => void): { element: HTMLElement; show(on: boolean, label: string): void } {
  const input = h("input", { type: "checkbox" });
  const text = h("span");
  input.addEventListener("change", () => {
    changed(input.checked);
    live.redraw();
  });
  return {
    element: h("label", {}, input, text),
    show(on, label) {
      input.checked = on;
      say(text, label);
    },
  };
}
