// What somebody new can try with real tabs, one step after the other. The banner says it where it would only
// say that all is well. The steps end when a leader was lost, and nothing with it.

import type { State } from "../client/api";
import { live } from "./live";
import { remember, remembered } from "../client/web-storage";
import { at } from "../ui/site";

/** How far the people of this browser are: "begun" when the first page has company, "sent" after a command,
 * "seen" at the end. Earlier versions have stored "seen", too. */
const key = "tabraft.welcome";
const order = ["begun", "sent", "seen"] as const;
type Step = (typeof order)[number];

/** So many servers survive the loss of one. */
const few = 3;

/** Reports whether nobody has got beyond the first page in this browser. */
export function isFirstVisit(): boolean {
  return place() < 0;
}

/** Notes a step. It does nothing before the steps have begun, or if a later one was noted. */
export function took(step: Step): void {
  if (order.indexOf(step) === place() + 1) remember(key, step);
}

function place(): number {
  return order.indexOf(remembered(key) as Step);
}

/** What to try next, and a button that helps. With done, nothing is left to try. */
interface Advice {
  text: string;
  done?: boolean;
  help?: readonly [label: string, act: () => void];
}

/** An election takes half a second, which is too short to be seen. */
const slow = 10;

/** Returns what to try next after the step that was noted last. */
export function stepWords({ quorum: { voters, alive } }: Pick<State, "quorum">, noted: Step | undefined): Advice {
  if (noted === undefined) return { text: "Raft keeps the same data on several servers. Here, each tab is one." };
  if (noted === "seen") return { text: "" };
  if (voters < few)
    return {
      text: `${voters === 1 ? "Open two more tabs" : "Open one more tab"}: three servers survive the loss of one.`,
    };
  if (noted === "begun") return { text: "Now send a command, and watch it reach all logs." };
  if (alive === voters) {
    return {
      text: "Now close the tab that leads. Who takes over?",
      help: ["In slow motion", () => void live.api?.teach({ slow })],
    };
  }
  return {
    text: "All that was committed is still here. The lessons show why.",
    done: true,
    help: ["Learn", () => void window.open(at("learn/"), "_blank", "noopener")],
  };
}

/** True if the steps had ended before this page was opened. Each of the other pages says their last words while
 * a server is away, also if another tab was the first to say them. */
const ended = place() === order.length - 1;

/** Returns the next step for somebody new. */
export function nextStep(state: State): Advice | undefined {
  const isInvited = place() < 0 && !document.body.hasAttribute("data-first");
  if (isInvited || document.querySelector("tabraft-lesson:not([hidden])")) return undefined;
  const noted = order[place()],
    advice = stepWords(state, noted === "seen" && !ended ? "sent" : noted);
  if (advice.done) took("seen");
  return advice.text === "" || (noted === "seen" && !advice.done) ? undefined : advice;
}
