// <tabraft-lesson> guides the user through a lesson on the real cluster. The URL selects the lesson, as in ?lesson=3.

import type { Result, State, Tabraft } from "../../client/api";
import { button, h, say, set } from "../../ui/dom";
import { linkFields } from "../../ui/link";
import { openAnotherTab } from "../invitation";
import { LessonProgress, type Controls } from "../lesson/progress";
import { realLessons } from "../lesson/real";
import { live } from "../live";
import { recentCommands } from "../recent-commands";
import { lessons } from "../../ui/progress";
import { at } from "../../ui/site";

function controlsOf(api: Tabraft): Controls {
  return {
    state: () => api.state(),
    put: (key, value) => api.put(key, value),
    get: (key) => api.get(key),
    teach: (change) => api.teach(change),
    transfer: (id) => api.transfer(id),
    campaign: (...ids) => api.campaign(...ids),
    openTab: openAnotherTab,
    sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  };
}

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
    await this.#progress.follow(state, live.api!, recentCommands.waiting.size > 0);
    const { step: now, at: place } = this.#progress;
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
    const name = this.#progress.step?.act?.label;
    if (!name || !live.api) return;
    say(this.#answer, "");
    // On a small screen, make room for the servers and their logs, where the action has its effect.
    if (this.getBoundingClientRect().bottom > innerHeight * 0.6) this.scrollIntoView();
    // Show a pending message only if the action does not finish immediately.
    const waiting = window.setTimeout(() => {
      say(this.#answer, `${name}: no answer yet.`);
      live.redraw(); // a step may be waiting for just that
    }, 300);
    try {
      const result = (await this.#progress.press(controlsOf(live.api))) as Result | undefined;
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
