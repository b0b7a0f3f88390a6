// The teacher's choice of how much the lab tells: a step for now, and a day for each later one.

import { h, say } from "../ui/dom";
import { adds, stepAt, steps, type Plan, type Step } from "../ui/disclosure";
import type { Lead } from "./lead";

const titles: Record<Step, string> = {
  result: "Passed or failed",
  seed: "The seed",
  diagram: "The diagram",
  rule: "The broken rule",
  everything: "Everything",
};

export class TellsPanel {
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
    { class: "tells" },
    this.#title,
    h("label", {}, "Students see now ", this.#now),
    ...this.#days.map(({ row }) => row),
    h("p", { class: "summary" }, "Each step has all before it. Without a day, it stays closed."),
  );

  constructor(readonly lead: Lead) {
    this.element.addEventListener("change", () => {
      lead.tells(this.#chosen);
      this.#offer(this.#now.value as Step);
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
    const { plan } = this.lead,
      now = stepAt(plan, Date.now());
    const next = plan.find(({ from }) => from && Date.parse(from) > Date.now());
    const day = next && new Date(next.from!).toLocaleDateString("en-GB", { day: "numeric", month: "long" });
    const later = day ? `, more from ${day}` : "";
    say(this.#title, `The lab's tests tell students: ${titles[now].toLowerCase()}${later}`);
    // Somebody chooses.
    if (this.element.contains(document.activeElement) && document.activeElement !== this.#title) return;
    this.#now.value = now;
    for (const { step, day } of this.#days) {
      const from = plan.find((opening) => opening.step === step)?.from;
      day.value = from ? localDay(new Date(from)) : "";
    }
    this.#offer(now);
  }

  /** Offers days for the steps that are not open. */
  #offer(now: Step): void {
    for (const { step, row } of this.#days) row.hidden = steps.indexOf(step) <= steps.indexOf(now);
  }
}

/** Returns a day as a date field has it. */
function localDay(at: Date): string {
  return [at.getFullYear(), at.getMonth() + 1, at.getDate()].map((part) => String(part).padStart(2, "0")).join("-");
}
