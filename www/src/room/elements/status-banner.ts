// <tabraft-banner> says that all is well, or what is wrong and what people can do. Its height is
// constant, so that the page below does not jump.

import type { State } from "../../client/api";
import { button, h, renew, say, set } from "../../ui/dom";
import { nextStep } from "../first-steps";
import { Lasting } from "../debounce";
import { beginAnew, classPage, goBack, isClassRoom, leftRoom } from "../left-room";
import { live } from "../live";
import { at } from "../../ui/site";
import type { FoundAnew } from "./found-anew";
import {
  allCommitted,
  backWords,
  lostLeader,
  replicationWords,
  taughtWords,
  untaught,
  wellWords,
} from "../../ui/labels";

/** How long a problem must last before it is shown, in milliseconds. Most elections take less than
 * a second, and people need not do anything. */
const patience = (problem: string) => (problem === "no-leader" ? 1000 : 250);

/** The banner's button for each problem. */
const remedies: Readonly<Record<string, readonly [label: string, act: () => void]>> = {
  isolated: ["Mend the cut", () => void live.api?.isolate(false)],
  crashed: ["Restart", () => void live.api?.restart()],
  alone: ["Make a new room", () => beginAnew(live.state?.room)],
  removed: ["Reload this tab", () => location.reload()],
  replaced: ["Reload this tab", () => location.reload()],
  founded: ["Reload this tab", () => location.reload()],
  copied: ["Reload this tab", () => location.reload()],
  restored: ["Reload this tab", () => location.reload()],
  storage: ["Reload this tab", () => location.reload()],
  outdated: ["Reload this tab", () => location.reload()],
};

/** Leads a teacher back to the class. */
const toClass = ["Back to the class", () => void window.open(at("class/"), classPage)] as const;

const anew = (label: string) => [label, () => document.querySelector<FoundAnew>("tabraft-anew")?.ask()] as const;

/** Returns the button for a problem that is solved by founding the room's cluster anew. */
function founding({ problem, gone }: State): readonly [label: string, act: () => void] | undefined {
  if (problem === "two-clusters") return anew("Keep this cluster…");
  return gone.length > 0 ? anew("Go on without them…") : undefined;
}

/** Reports whether a class has gone back to the lessons, and only its teacher is still in the room. */
function isLeft({ gone, members, room }: State): boolean {
  return isClassRoom(room) && gone.length > 0 && !members.some((member) => !member.self && member.reachable);
}

/** Returns the button that ends what a lesson has changed for the whole room. The partition comes
 * first, so that people can see in slow motion how it is mended. */
function ending({ teaching }: State): readonly [label: string, act: () => void] | undefined {
  if (teaching.groups.length > 0) return ["Mend the cut", () => void live.api?.partition([])];
  if (taughtWords(teaching) === "") return undefined;
  return ["Back to normal", () => void live.api?.teach(untaught)];
}

/** How long people who come back are greeted, in milliseconds after the page was loaded. */
const greeting = 60_000;

/** With these problems the cluster still works. */
const harmless = new Set(["signaling", "broadcast", "outdated"]);

/** Returns the button that leads to another room: to a new one for people who come back, and otherwise to
 * the one that was left. */
function elsewhere({ room }: State, welcome: boolean): readonly [label: string, act: () => void] | undefined {
  if (isClassRoom(room)) return toClass;
  if (welcome) return ["Begin anew", () => beginAnew(room)];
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

type Mood = "well" | "busy" | "note" | "trouble" | "stopped";

export class StatusBanner extends HTMLElement {
  #icon = h("span", { class: "icon", "aria-hidden": "true" }, "…");
  // There are two live regions, since a screen reader interrupts its speech for a problem, but not
  // if all is well.
  #well = h("p", { role: "status" }, "Starting the server in this tab.");
  #wrong = h("p", { role: "alert" });
  #more = h("p", { class: "more" });
  #taught = h("p", { class: "taught", role: "status" });
  #details = h("pre");
  #remedy = button("", () => this.#act?.());
  #act: (() => void) | undefined;
  #problem = "";
  #since = 0;
  #timer = 0;
  #failed = false;
  #lasting = new Lasting();
  #greets = true; // until this tab has company

  connectedCallback(): void {
    this.dataset["mood"] = "busy";
    this.setAttribute("role", "region");
    this.setAttribute("aria-label", "Status");
    this.#details.hidden = this.#remedy.hidden = true;
    this.append(
      this.#icon,
      h("div", {}, this.#well, this.#wrong, this.#more, this.#details),
      this.#taught,
      this.#remedy,
    );
    live.watch((state) => this.#draw(state));
  }

  /** Says that the server in this tab cannot run. Later states do not change this. */
  fail(text: string, details: string): void {
    this.#failed = true;
    this.#show("stopped", "", text, "", ["Reload this tab", () => location.reload()]);
    say(this.#details, details);
    this.#details.hidden = details === "";
  }

  #draw(state: State): void {
    if (this.#failed) return;
    say(this.#taught, taughtWords(state.teaching));
    if (state.problem === "" || !this.#lasts(state)) {
      const busy =
        state.role === "joining" || state.role === "learner" || state.leader === "" || lostLeader(state) !== undefined;
      const isNew =
        this.#greets && performance.now() < greeting && state.lastOpened < performance.timeOrigin && !reloaded();
      const welcome = isNew && !busy ? backWords(state, new Date()) : "";
      if (!busy) this.#greets = welcome !== "";
      const more = busy ? "" : this.#lasting.words("replication", replicationWords(state), allCommitted);
      const next = more === allCommitted ? nextStep(state) : undefined;
      this.#show(
        busy ? "busy" : "well",
        welcome || wellWords(state),
        "",
        next?.text ?? more,
        ending(state) ?? elsewhere(state, welcome !== "") ?? next?.help,
      );
      return;
    }
    if (isLeft(state)) {
      this.#show("note", "The class has left this room.", "", "Your own room is as it was.", toClass);
      return;
    }
    const works = harmless.has(state.problem) && state.leader !== "";
    const reason = state.reason.replace(` (${state.storage.error})`, ""); // the foot has the error
    const mood = state.role === "stopped" ? "stopped" : works ? "note" : "trouble";
    const back = isClassRoom(state.room) ? toClass : undefined;
    const remedy = remedies[state.problem] ?? founding(state) ?? ending(state) ?? back;
    this.#show(mood, works ? wellWords(state) : "", works ? "" : reason, works ? reason : "", remedy);
  }

  /** Reports whether a problem has lasted long enough to be shown. A stopped server and a cut are
   * shown at once, since they are certain. */
  #lasts({ problem, role }: State): boolean {
    if (problem !== this.#problem) {
      this.#problem = problem;
      this.#since = performance.now();
    }
    const left =
      role === "stopped" || ["isolated", "partition"].includes(problem)
        ? 0
        : patience(problem) - (performance.now() - this.#since);
    if (left <= 0) return true;
    window.clearTimeout(this.#timer);
    this.#timer = window.setTimeout(() => live.stale(), left);
    return false;
  }

  #show(
    mood: Mood,
    well: string,
    wrong: string,
    more: string,
    remedy?: readonly [label: string, act: () => void],
  ): void {
    set(this, "data-mood", mood);
    say(this.#icon, { well: "✓", busy: "…", note: "i", trouble: "!", stopped: "✕" }[mood]);
    say(this.#well, well);
    // The first sentence says what has happened. The rest is for those who want to do something about it.
    const end = wrong.search(/(?<=\.) /),
      first = end < 0 ? wrong : wrong.slice(0, end);
    renew(this.#wrong, ...(wrong === "" ? [] : [h("strong", {}, first), h("span", {}, wrong.slice(first.length))]));
    say(this.#more, more);
    this.#act = remedy?.[1];
    set(this.#remedy, "hidden", remedy === undefined);
    say(this.#remedy, remedy?.[0] ?? "");
  }
}
