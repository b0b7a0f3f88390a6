// <tabraft-banner> shows the cluster's status, or the current problem and a button that fixes it. Its height is
// constant, so that the page does not jump.

import type { State } from "../../client/api";
import { button, h, renew, say, set } from "../../ui/dom";
import { TextDebouncer } from "../debounce";
import { enter, openNewRoom, goBack, joinedRoom, leftRoom } from "../left-room";
import { classPage, isClassRoom } from "../../membership/teacher-room";
import { live } from "../live";
import { isPhone, pausedTabsText } from "../phone";
import { at } from "../../ui/site";
import type { ConflictDialog } from "./conflict-dialog";
import type { ForceCluster } from "./force-cluster";
import type { RoomInvite } from "./room-invite";
import {
  allCommitted,
  welcomeBackText,
  lostLeader,
  replicationText,
  teachingText,
  defaultTeaching,
  healthyStatus,
  isAway,
  mayReopen,
} from "../../ui/labels";

/** How long a problem must last before it is shown, in milliseconds. Most elections end within a second and need no
 * action. */
const gracePeriod = (problem: string) => (problem === "no-leader" ? 1000 : 250);

/** The banner's button for each problem. */
const remedies: Readonly<Record<string, readonly [label: string, act: () => void]>> = {
  isolated: ["Heal the partition", () => void live.api?.isolate(false)],
  crashed: ["Restart", () => void live.api?.restart()],
  alone: ["Make a new room", () => openNewRoom(live.state?.room)],
  removed: ["Reload this tab", () => location.reload()],
  replaced: ["Reload this tab", () => location.reload()],
  founded: ["Reload this tab", () => location.reload()],
  copied: ["Reload this tab", () => location.reload()],
  restored: ["Reload this tab", () => location.reload()],
  storage: ["Reload this tab", () => location.reload()],
  outdated: ["Reload this tab", () => location.reload()],
};

/** The banner's button that takes a teacher back to the class page. */
const backToClassRemedy = ["Back to the class", () => void window.open(at("class/"), classPage)] as const;

/** Returns the button for a conflict or a lost quorum. With both, it is for the one that the banner explains. */
function forceClusterRemedy(state: State): readonly [label: string, act: () => void] | undefined {
  const { conflicts, gone, problem } = state;
  const ask = (element: string) => () => document.querySelector<ForceCluster | ConflictDialog>(element)?.ask();
  const explainsConflict = problem === "two-clusters" && conflicts.length > 0;
  if (gone.length > 0 && !explainsConflict) return ["Continue without them…", ask("tabraft-anew")];
  return conflicts.length > 0 ? ["Choose a version…", ask("tabraft-conflict")] : undefined;
}

/** Reports whether the students have left the class's room, and only the teacher remains. */
function classHasLeft({ gone, members, room }: State): boolean {
  return isClassRoom(room) && gone.length > 0 && !members.some((member) => !member.self && member.reachable);
}

const forkedLinksText =
  "Both versions of this room have made a new link. So somebody who was left out of one may have the other.";

function newLinkRemedy({ room }: State): readonly [label: string, act: () => void] {
  return ["Make a new link…", () => void document.querySelector<RoomInvite>("tabraft-invite")?.open(room.link, true)];
}

const healRemedy = ["Heal the partition", () => void live.api?.partition([])] as const;

/** Returns the button that resets the teaching settings. A partition is healed first, so that its healing can be
 * watched in slow motion. */
function resetTeachingRemedy({ role, teaching }: State): readonly [label: string, act: () => void] | undefined {
  if (role === "stopped") return undefined;
  if (teaching.groups.length > 0) return healRemedy;
  if (teachingText(teaching) === "") return undefined;
  return ["Back to normal", () => void live.api?.teach(defaultTeaching)];
}

/** How long the banner greets a returning user, in milliseconds since the page loaded. */
const greetingDuration = 60_000;

/** The problems that do not stop the cluster from working. */
const harmlessProblems = new Set(["signaling", "broadcast", "outdated"]);

/** This is read while the page loads, because the address then gets the link of the room that is open. */
const joined = joinedRoom(location.hash);

/** Returns the button that leads back to the class, to a room in which the user was a guest, or to the last one. */
function wayBackRemedy({ room }: State): readonly [label: string, act: () => void] | undefined {
  if (isClassRoom(room)) return backToClassRemedy;
  if (joined) return [`Back to room ${joined.name}`, () => enter(joined)];
  const left = leftRoom(room);
  return left && [`Back to room ${left.name}`, () => void hasValues().then((isUsed) => goBack(left, room, isUsed))];
}

async function hasValues(): Promise<boolean> {
  const top = await live.api?.first().catch(() => undefined); // the server may have stopped
  return top !== undefined && top.count > 0;
}

function reloaded(): boolean {
  const [navigation] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
  return navigation?.type === "reload";
}

function reasonOf(state: State): string {
  const reason = state.reason.replace(` (${state.storage.error})`, ""); // the footer shows the error
  const mayBePaused = state.members.some((member) => isAway(member) && mayReopen(member, state));
  return state.problem === "no-quorum" && mayBePaused && isPhone()
    ? reason.replace(". ", `. ${pausedTabsText} `)
    : reason;
}

type Mood = "well" | "busy" | "note" | "trouble" | "stopped";

export class StatusBanner extends HTMLElement {
  #icon = h("span", { class: "icon", "aria-hidden": "true" }, "…");
  // There are two live regions, so that screen readers interrupt for a problem but not for a normal status.
  #status = h("p", { role: "status" }, "Starting the server in this tab.");
  #alert = h("p", { role: "alert" });
  #more = h("p", { class: "more" });
  #teaching = h("p", { class: "taught", role: "status" });
  #details = h("pre");
  #remedy = button("", () => this.#act?.());
  #newRoom = button("New room", () => openNewRoom(live.state?.room), { hidden: true });
  #act: (() => void) | undefined;
  #problem = "";
  #since = 0;
  #timer = 0;
  #failed = false;
  #debouncer = new TextDebouncer();
  #greets = true; // the greeting is shown until another tab joins

  connectedCallback(): void {
    this.dataset["mood"] = "busy";
    this.setAttribute("role", "region");
    this.setAttribute("aria-label", "Status");
    this.#details.hidden = this.#remedy.hidden = true;
    this.append(
      this.#icon,
      h("div", {}, this.#status, this.#alert, this.#more, this.#details),
      this.#teaching,
      this.#remedy,
      this.#newRoom,
    );
    live.watch((state) => this.#draw(state));
  }

  /** Shows a fatal error, which later states do not replace. */
  fail(text: string, details: string): void {
    this.#failed = true;
    this.#show("stopped", "", text, "", ["Reload this tab", () => location.reload()]);
    say(this.#details, details);
    this.#details.hidden = details === "";
  }

  #draw(state: State): void {
    if (this.#failed) return;
    // A stopped server does not learn of changes to the room's settings.
    say(this.#teaching, state.role === "stopped" ? "" : teachingText(state.teaching));
    if (state.problem === "" || !this.#hasLasted(state)) {
      if (state.room.needsNewLink) {
        this.#show("trouble", "", forkedLinksText, "", newLinkRemedy(state));
        return;
      }
      const busy =
        state.role === "joining" || state.role === "learner" || state.leader === "" || lostLeader(state) !== undefined;
      const isNew =
        this.#greets &&
        performance.now() < greetingDuration &&
        state.lastOpened < performance.timeOrigin &&
        !reloaded();
      const welcome = isNew && !busy ? welcomeBackText(state, new Date()) : "";
      if (!busy) this.#greets = welcome !== "";
      const more = busy ? "" : this.#replication(state);
      this.#show(
        busy ? "busy" : "well",
        welcome || healthyStatus(state),
        "",
        more,
        resetTeachingRemedy(state) ?? wayBackRemedy(state),
        welcome !== "" && !isClassRoom(state.room),
      );
      return;
    }
    if (classHasLeft(state)) {
      this.#show("note", "The class has left this room.", "", "Your own room is unchanged.", backToClassRemedy);
      return;
    }
    const works = harmlessProblems.has(state.problem) && state.leader !== "";
    const reason = reasonOf(state);
    const mood = state.role === "stopped" ? "stopped" : works ? "note" : "trouble";
    const back = isClassRoom(state.room) ? backToClassRemedy : undefined;
    const remedy = remedies[state.problem] ?? forceClusterRemedy(state) ?? resetTeachingRemedy(state) ?? back;
    this.#show(mood, works ? healthyStatus(state) : "", works ? "" : reason, works ? reason : "", remedy);
  }

  /** In slow motion, the visitor watches each entry in flight, so the text follows it at once. */
  #replication(state: State): string {
    const text = replicationText(state);
    return state.teaching.slow > 1 ? text : this.#debouncer.text("replication", text, allCommitted);
  }

  /**
   * Reports whether a problem has lasted long enough to be shown. A stopped server and a partition are shown at once,
   * because they do not go away by themselves.
   */
  #hasLasted({ problem, role }: State): boolean {
    if (problem !== this.#problem) {
      this.#problem = problem;
      this.#since = performance.now();
    }
    const left =
      role === "stopped" || ["isolated", "partition"].includes(problem)
        ? 0
        : gracePeriod(problem) - (performance.now() - this.#since);
    if (left <= 0) return true;
    window.clearTimeout(this.#timer);
    this.#timer = window.setTimeout(() => live.redraw(), left);
    return false;
  }

  #show(
    mood: Mood,
    well: string,
    wrong: string,
    more: string,
    remedy?: readonly [label: string, act: () => void],
    offersNewRoom = false,
  ): void {
    set(this, "data-mood", mood);
    say(this.#icon, { well: "✓", busy: "…", note: "i", trouble: "!", stopped: "✕" }[mood]);
    say(this.#status, well);
    // The first sentence, in bold, states the problem. The rest is advice.
    const end = wrong.search(/(?<=\.) /),
      first = end < 0 ? wrong : wrong.slice(0, end);
    renew(this.#alert, ...(wrong === "" ? [] : [h("strong", {}, first), h("span", {}, wrong.slice(first.length))]));
    say(this.#more, more);
    this.#act = remedy?.[1];
    set(this.#remedy, "hidden", remedy === undefined);
    set(this.#remedy, "data-action", remedy === healRemedy && "heal");
    say(this.#remedy, remedy?.[0] ?? "");
    set(this.#newRoom, "hidden", !offersNewRoom);
  }
}
