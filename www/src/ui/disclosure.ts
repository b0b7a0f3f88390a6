// How much the lab tells students about a run: the teacher's choice. The program that runs the tests keeps back what is
// closed (raft/lab/harness/disclosure). So it is not in the page, and the page only says what is closed.

import { membership } from "../class/entry";

/** Each step has all of the steps before it. */
export const steps = ["result", "seed", "diagram", "rule", "everything"] as const;
export type Step = (typeof steps)[number];

/** What each step adds: the same words as in raft/lab/harness/disclosure. */
export const adds: Record<Step, string> = {
  result: "whether a test passed",
  seed: "the seed that repeats a run, and how it failed",
  diagram: "the diagram of what happened",
  rule: "the rule that was broken",
  everything: "the line of code, and hints",
};

/** What opens when. Without from it is open. Without any opening, everything is. */
export type Plan = readonly { step: Step; from?: string }[];

/** The plan of `tabraft lab serve`. */
let served: Plan = [];

export function servePlan(plan: Plan): void {
  served = plan;
}

/** Reads a plan that came from somebody else. */
export function readPlan(text: string): Plan {
  try {
    const given = JSON.parse(text) as Plan;
    return given.filter(({ step, from }) => steps.includes(step) && (from === undefined || Date.parse(from) > 0));
  } catch {
    return [];
  }
}

/** Returns the largest step that is open at a time, in milliseconds since 1970. */
export function stepAt(plan: Plan, now: number): Step {
  if (plan.length === 0) return "everything";
  const open = plan.filter(({ from }) => from === undefined || Date.parse(from) <= now);
  return steps[Math.max(0, ...open.map(({ step }) => steps.indexOf(step)))]!;
}

/** Says to students what is open, what opens later, and what stays closed. It returns "" if everything is open. */
export function planWords(plan: Plan, now: number): string {
  let at = steps.indexOf(stepAt(plan, now)) + 1;
  if (at === steps.length) return "";
  const gives = (from: number, to: number) =>
    steps
      .slice(from, to)
      .map((step) => adds[step])
      .join("; ");
  let text = `Your teacher lets you see ${gives(0, at)}.`;
  const coming = plan.filter(({ from }) => Date.parse(from ?? "") > now);
  for (const { step, from } of coming.sort((a, b) => Date.parse(a.from!) - Date.parse(b.from!))) {
    const next = steps.indexOf(step) + 1;
    if (next <= at) continue;
    const date = new Date(from!).toLocaleDateString("en-GB", { day: "numeric", month: "long", year: "numeric" });
    text += ` From ${date}: ${gives(at, next)}.`;
    at = next;
  }
  return at < steps.length ? `${text} Closed: ${gives(at, steps.length)}.` : text;
}

/** Returns the plan that counts in this browser, and the time by the teacher's clock. */
function present(): [Plan, number] {
  const { tells = "", ahead = 0 } = membership();
  return [tells ? readPlan(tells) : served, Date.now() + ahead];
}

export function openStep(): Step {
  return stepAt(...present());
}
export function openWords(): string {
  return planWords(...present());
}

/** Reports whether students see what a step adds. */
export function isOpen(step: Step): boolean {
  return steps.indexOf(openStep()) >= steps.indexOf(step);
}
