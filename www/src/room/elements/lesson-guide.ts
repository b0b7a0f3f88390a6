// <tabraft-lesson> guides the user through a lesson on the real cluster. The URL selects the lesson, as in ?lesson=3.

import type { Result, State } from "../../client/api";
import { button, h, say, set } from "../../ui/dom";
import { linkFields } from "../../ui/link";
import { realLessons, LessonProgress } from "../lesson/real";
import { live } from "../live";
import { lessons } from "../../ui/progress";
import { at } from "../../ui/site";

export class LessonGuide extends HTMLElement {
  #number = Number.parseInt(linkFields(location.search).get("lesson") ?? "", 10);
  #lesson = realLessons[this.#number];
  #progress = new LessonProgress(this.#lesson?.steps ?? []);
  #steps = h("ol", { "aria-label": "Steps" });
  #text = h("p", { class: "text", role: "status" });
  #answer = h("p", { class: "answer", role: "status" });
  #action = button("", () => void this.#run(), { class: "primary" });
  // Opens in a new tab, because a server is running in this one.
  #back = h("a", { target: "_blank", rel: "noopener" }, "Back to the lesson");

  connectedCallback(): void {
    this.hidden = this.#lesson === undefined;
    if (!this.#lesson) return;
    this.setAttribute("role", "region");
    this.setAttribute("aria-labelledby", "lesson-title");
    this.#back.href = at(`learn/#lesson=${this.#number}`);
    this.#steps.append(...this.#lesson.steps.map((_, i) => h("li", {}, `${i + 1}`)));
    this.append(
      h(
        "header",
        {},
        h("h2", { id: "lesson-title" }, `In real tabs: ${this.#lesson.title}`),
        this.#steps,
        h(
          "div",
          { class: "actions" },
          this.#back,
          button("✕", () => this.#end(), { class: "quiet", "aria-label": "End the lesson" }),
        ),
      ),
      h("div", { class: "step" }, this.#text, this.#action),
      this.#answer,
    );
    live.watch((state) => this.#follow(state));
  }

  async #follow(state: State): Promise<void> {
    await this.#progress.follow(state, () => live.api!.entries());
    const { steps, at: place } = this.#progress,
      now = steps[place];
    say(this.#text, now?.text ?? this.#lesson!.seen);
    this.#action.hidden = !now?.act;
    say(this.#action, now?.act?.label ?? "");
    set(this, "data-done", !now);
    const next = lessons[lessons.indexOf(this.#number) + 1];
    if (!now && next) {
      say(this.#back, "Next lesson");
      this.#back.href = at(`learn/#lesson=${next}`);
    }
    [...this.#steps.children].forEach((item, i) => {
      set(item, "data-done", i < place);
      set(item, "aria-current", i === place && "step");
      set(item, "aria-label", `step ${i + 1}${i < place ? ", done" : ""}`);
    });
  }

  async #run(): Promise<void> {
    const step = this.#progress.steps[this.#progress.at];
    const { api, state } = live;
    if (!step?.act || !api || !state) return;
    this.#progress.acted = true;
    const name = step.act.label;
    say(this.#answer, "");
    // Show a pending message only if the action does not finish immediately.
    const waiting = window.setTimeout(() => say(this.#answer, `${name}: no answer yet.`), 300);
    try {
      const result = (await step.act.run(api, state)) as Result | undefined;
      say(
        this.#answer,
        result
          ? `${name}: answered, ${result.value === null ? "no value" : `“${result.value}”`}, entry ${result.index}.`
          : "",
      );
    } catch (error) {
      say(this.#answer, `${name}: ${(error as Error).message}`);
    }
    window.clearTimeout(waiting);
    live.redraw();
  }

  #end(): void {
    history.replaceState(null, "", location.pathname + location.hash);
    this.remove();
  }
}
