// The guided tour for new visitors: open three tabs, write something, close the leader, partition the network. The
// banner shows the next step while the cluster is healthy.

import type { State } from "../client/api";
import { remember, remembered } from "../client/web-storage";
import { adaptToTouch } from "../ui/dom";
import { at } from "../ui/site";
import { live } from "./live";

/** The storage key for the last completed step: "begun" after the introduction, "sent" after a write, "failover" after
 * a change of leader, and "seen" after the last step, a partition. */
const key = "tabraft.welcome";
const order = ["begun", "sent", "failover", "seen"] as const;
type Step = (typeof order)[number];

/** The smallest cluster that tolerates one failure. */
const minFaultTolerantSize = 3;

/** The slow-motion factor at which an election can be followed by eye. */
const slowMotionFactor = 10;

/** Reports whether the tour has not begun in this browser. */
export function isFirstVisit(): boolean {
  return lastCompleted() < 0;
}

/** Records a step, if it is the next one in order. */
export function completeStep(step: Step): void {
  if (order.indexOf(step) === lastCompleted() + 1) remember(key, step);
}

function lastCompleted(): number {
  return order.indexOf(remembered(key) as Step);
}

/** The text of a step, and optionally a button. `done` is true for the advice that follows a successful failover. */
interface Advice {
  text: string;
  done?: boolean;
  help?: readonly [label: string, act: () => void];
}

/** Returns the advice that follows a completed step. */
export function adviceAfter(
  { quorum: { voters, alive }, election }: Pick<State, "quorum" | "election">,
  completed: Exclude<Step, "seen">,
): Advice {
  if (voters < minFaultTolerantSize)
    return { text: `Open ${voters === 1 ? "two more tabs" : "one more tab"}: three servers tolerate one failure.` };
  if (election && alive < voters)
    return {
      text: "Nothing that was committed is lost. Reopen the tab, and try a partition next.",
      done: true,
      help: ["Learn", () => void window.open(at("learn/"), "_blank", "noopener")],
    };
  if (completed === "failover" && alive === voters)
    return { text: adaptToTouch("Now try a partition: click the leader, and choose “Cut off”.") };
  if (completed === "begun") return { text: "Now send a command, and watch it reach every log." };
  if (alive < voters)
    return { text: "A server is down, and the others still form a quorum. Open another tab to bring it back." };
  return {
    text: "Now close the leader's tab. Who takes over?",
    help: ["In slow motion", () => void live.api?.teach({ slow: slowMotionFactor })],
  };
}

/** Returns the tour's next step, or undefined if no tour is running. */
export function nextStep(state: State): Advice | undefined {
  const completed = order[lastCompleted()];
  if (!completed || completed === "seen" || document.querySelector("tabraft-lesson:not([hidden])")) return undefined;
  const advice = adviceAfter(state, completed);
  if (advice.done && completed !== "failover") remember(key, "failover");
  return advice;
}
