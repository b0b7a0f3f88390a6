// Lets the teacher choose how much of a failed test students see now, and from which date they see more.

import { h, say } from "../ui/dom";
import { adds, stepAt, steps, type Plan, type Step } from "../ui/disclosure";
import type { Activities } from "./activities";

const titles: Record<Step, string> = {
  result: "Passed or failed",
  seed: "The seed",
  diagram: "The diagram",
  rule: "The violated rule",
  everything: "Everything",
};

export class DisclosurePanel {
  #title = h("summary");
  #now = h(
    "select",
    { "aria-label": "What students see now" },
    ...steps.map((step) => h("option", { value: step }, titles[step])),
  );
  #days = steps.slice(1).map((step) => {
    const day = h("input", { type: "date", "aria-label": `${titles[step]} opens on` });
    return { step, day, row: h("label", { title: adds[step] }, `${titles[step]} from `, day) };
  });
  readonly element = h(
    "details",
    { class: "disclosure" },
    this.#title,
    h("label", {}, "Students see now ", this.#now),
    ...this.#days.map(({ row }) => row),
    h("p", { class: "summary" }, "Each level includes the earlier ones. A level without a date stays hidden."),
  );

  constructor(readonly activities: Activities) {
    this.element.addEventListener("change", () => {
      activities.setPlan(this.#chosen);
      this.#showDateFields(this.#now.value as Step);
      this.draw();
    });
  }

  get #chosen(): Plan {
    const now = this.#now.value as Step;
    if (now === "everything") return [];
    const later = this.#days.filter(({ step, day }) => steps.indexOf(step) > steps.indexOf(now) && day.value !== "");
    const openings = later.map(({ step, day }) => ({ step, from: new Date(`${day.value}T00:00`).toISOString() }));
    return [{ step: now }, ...openings];
  }

  draw(): void {
    const { plan } = this.activities,
      now = stepAt(plan, Date.now());
    const next = plan.find(({ from }) => from && Date.parse(from) > Date.now());
    const day = next && new Date(next.from!).toLocaleDateString("en-US", { day: "numeric", month: "long" });
    const later = day ? `, more from ${day}` : "";
    say(this.#title, `Failure details: ${titles[now].toLowerCase()}${later}`);
    // Do not overwrite a field that the teacher is editing.
    if (this.element.contains(document.activeElement) && document.activeElement !== this.#title) return;
    this.#now.value = now;
    for (const { step, day } of this.#days) {
      const from = plan.find((opening) => opening.step === step)?.from;
      day.value = from ? localDay(new Date(from)) : "";
    }
    this.#showDateFields(now);
  }

  /** Shows date fields only for the steps that are still withheld. */
  #showDateFields(now: Step): void {
    for (const { step, row } of this.#days) row.hidden = steps.indexOf(step) <= steps.indexOf(now);
  }
}

/** Formats a date in local time as the value of a date input. */
function localDay(at: Date): string {
  return [at.getFullYear(), at.getMonth() + 1, at.getDate()].map((part) => String(part).padStart(2, "0")).join("-");
}
