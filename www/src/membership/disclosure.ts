// The teacher's policy for how much the lab reveals about a test run. The test runner enforces it
// (raft/lab/harness/disclosure), so withheld details never reach the page, which only explains the policy.

import { membership } from "./entry";

/** The disclosure levels. Each includes the previous ones. */
export const steps = ["result", "seed", "diagram", "rule", "everything"] as const;
export type Step = (typeof steps)[number];

/** What each level reveals, in the same words as raft/lab/harness/disclosure. */
export const adds: Record<Step, string> = {
  result: "whether a test passed",
  seed: "the seed that repeats a run, and how it failed",
  diagram: "the diagram of what happened",
  rule: "the rule that was broken",
  everything: "the line of code, and hints",
};

/**
 * The teacher's schedule: the date from which each level applies. A level without a date applies now, and an empty plan
 * reveals everything.
 */
export type Plan = readonly { step: Step; from?: string }[];

/** The disclosure plan that `tabraft lab serve` has reported. */
let served: Plan = [];

export function servePlan(plan: Plan): void {
  served = plan;
}

/** Parses an untrusted plan. */
export function readPlan(text: string): Plan {
  try {
    const given = JSON.parse(text) as Plan;
    return given.filter(({ step, from }) => steps.includes(step) && (from === undefined || Date.parse(from) > 0));
  } catch {
    return [];
  }
}

/** Returns the highest level that applies at a time, in milliseconds since 1970. */
export function stepAt(plan: Plan, now: number): Step {
  if (plan.length === 0) return "everything";
  const open = plan.filter(({ from }) => from === undefined || Date.parse(from) <= now);
  return steps[Math.max(0, ...open.map(({ step }) => steps.indexOf(step)))]!;
}

/** Tells students what they can see now, later and never. Returns "" if nothing is withheld. */
export function describePlan(plan: Plan, now: number): string {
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

/** Returns the plan that applies in this browser, and the current time by the teacher's clock. */
function present(): [Plan, number] {
  const { tells = "", ahead = 0 } = membership();
  return [tells ? readPlan(tells) : served, Date.now() + ahead];
}

export function openStep(): Step {
  return stepAt(...present());
}
export function openWords(): string {
  return describePlan(...present());
}

/** Reports whether a level is revealed to students now. */
export function isOpen(step: Step): boolean {
  return steps.indexOf(openStep()) >= steps.indexOf(step);
}
