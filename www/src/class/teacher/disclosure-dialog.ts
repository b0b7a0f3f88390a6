// Lets the teacher choose how much of a failed test students see now, and from which date they see more.

import { showDialog } from "../../ui/dialogs";
import { h } from "../../ui/dom";
import { adds, stepAt, steps, type Step } from "../../membership/disclosure";
import type { Activities } from "./activities";

const titles: Record<Step, string> = {
  result: "Passed or failed",
  seed: "The seed",
  diagram: "The diagram",
  rule: "The violated rule",
  everything: "Everything",
};

/** Shows the dialog, in which each change takes effect at once. */
export function showDisclosure(activities: Activities): void {
  const now = h("select", {}, ...steps.map((step) => h("option", { value: step }, titles[step])));
  now.value = stepAt(activities.plan, Date.now());
  const days = steps.slice(1).map((step) => {
    const from = activities.plan.find((opening) => opening.step === step)?.from;
    const day = h("input", { type: "date", value: from ? localDay(new Date(from)) : "" });
    return { step, day, row: h("label", { title: adds[step] }, `${titles[step]} from `, day) };
  });
  /** Shows date fields only for the steps that are still withheld. */
  const draw = () => days.forEach(({ row }, i) => (row.hidden = i < now.selectedIndex));
  draw();
  const dialog = showDialog(
    "Help with failed tests",
    "disclosure",
    h("label", {}, "Students see now ", now),
    ...days.map(({ row }) => row),
    h("p", { class: "summary" }, "Each level includes the earlier ones. A level without a date stays hidden."),
  );
  dialog.addEventListener("change", () => {
    draw();
    const later = days.filter(({ row, day }) => !row.hidden && day.value !== "");
    const openings = later.map(({ step, day }) => ({ step, from: new Date(`${day.value}T00:00`).toISOString() }));
    activities.setPlan(now.value === "everything" ? [] : [{ step: now.value as Step }, ...openings]);
  });
}

/** Formats a date in local time as the value of a date input. */
function localDay(at: Date): string {
  return [at.getFullYear(), at.getMonth() + 1, at.getDate()].map((part) => String(part).padStart(2, "0")).join("-");
}
