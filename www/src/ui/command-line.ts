// The base class of the consoles: an input line below the earlier commands and their answers. It is used for a tab's
// server and for a student's program in a lab room.

import type { Failure } from "../client/api";
import { button, h, onKey, renew, say, set } from "./dom";
import { onShortcut } from "./shortcuts";

/** The largest number of answers on the page. */
const maxAnswers = 100;
/** The largest number of lines that the arrow keys can bring back. */
const maxHistoryLines = 200;

export abstract class CommandLine extends HTMLElement {
  #input = h("input", {
    type: "text",
    id: "command",
    autocomplete: "off",
    autocapitalize: "off",
    spellcheck: "false",
    enterkeyhint: "send",
    "aria-keyshortcuts": "/",
    maxlength: 100_000,
    translate: "no", // the placeholder is a command
  });
  #summary = h("p", { class: "summary" });
  #output = h("div", { class: "scroller", role: "log", "aria-live": "polite", "aria-label": "Answers" });
  #examples = h("div", { class: "examples", translate: "no" });
  #history: string[] = [];
  /** The position in the history. history.length stands for the line being edited. */
  #historyIndex = 0;
  #draft = "";

  connectedCallback(): void {
    const form = h(
      "form",
      {},
      h("label", { for: "command", class: "offscreen" }, "Command"),
      h("span", { class: "prompt", "aria-hidden": "true" }, "›"),
      this.#input,
      button("Send", () => this.#submit()),
    );
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#submit();
    });
    onKey(this.#input, (event) => this.#onKey(event));
    onShortcut((event) => {
      const typing = (event.target as Element).closest("input, textarea, dialog:modal");
      if (event.key !== "/" || event.ctrlKey || event.metaKey || event.altKey || typing) return;
      event.preventDefault();
      this.focusInput();
    });
    new ResizeObserver(() => {
      if (this.#output.lastElementChild) this.#showAnswer(this.#output.lastElementChild as HTMLElement);
    }).observe(this.#output);
    this.append(h("header", {}, h("h2", {}, "Console"), this.#summary), this.#output, this.#examples, form);
  }

  /** Executes a line and resolves to its answer, or to undefined if it has none. */
  protected abstract carryOut(line: string): Promise<string | undefined>;

  /** Sets the example commands, which are shown as buttons, and the text beside the title. */
  protected offer(examples: readonly string[], ...summary: (Node | string)[]): void {
    this.#input.placeholder = examples[0]!;
    renew(this.#examples, ...examples.map((line) => button(line, () => this.enter(line))));
    renew(this.#summary, ...summary);
  }

  /** Removes all answers. */
  protected clear(): void {
    this.#output.replaceChildren();
    this.#output.removeAttribute("tabindex");
  }

  focusInput(): void {
    this.#input.focus();
  }

  #onKey(event: KeyboardEvent): void {
    if (event.key === "ArrowUp") this.#recall(this.#historyIndex - 1);
    else if (event.key === "ArrowDown") this.#recall(this.#historyIndex + 1);
    else if (event.key === "Escape") this.#input.blur();
    else return;
    event.preventDefault();
  }

  #recall(index: number): void {
    if (index < 0 || index > this.#history.length) return;
    if (this.#historyIndex === this.#history.length) this.#draft = this.#input.value;
    this.#historyIndex = index;
    this.#input.value = this.#history[index] ?? this.#draft;
    this.#input.setSelectionRange(this.#input.value.length, this.#input.value.length);
  }

  #submit(): void {
    const line = this.#input.value.trim();
    if (line === "") return;
    this.#input.value = this.#draft = "";
    this.enter(line);
  }

  /** Runs a line as if the user had typed it. */
  enter(line: string): void {
    if (this.#history.at(-1) !== line) this.#history.push(line);
    if (this.#history.length > maxHistoryLines) this.#history.shift();
    this.#historyIndex = this.#history.length;
    void this.show(line, this.carryOut(line));
  }

  /** Shows a command, and then its answer when it arrives. */
  async show(line: string, coming: Promise<string | undefined>): Promise<void> {
    const text = h("p", { class: "answer" }, "…");
    const item = h(
      "div",
      { class: "item", "data-kind": "waiting", translate: "no" },
      h("p", { class: "line" }, line),
      text,
    );
    this.#output.append(item);
    this.#output.tabIndex = 0; // only now, because it has no height while it is empty
    while (this.#output.childElementCount > maxAnswers) this.#output.firstElementChild!.remove();
    this.#showAnswer(item);
    try {
      const answer = await coming;
      if (answer === undefined) return item.remove();
      say(text, answer);
      set(item, "data-kind", "done");
    } catch (error) {
      set(item, "data-kind", "failed");
      say(text, (error as Partial<Failure>).message ?? String(error));
    }
    this.#showAnswer(item);
  }

  /** Scrolls to an answer so that its beginning is visible, even if it is long. */
  #showAnswer(item: HTMLElement): void {
    this.#output.scrollTop += item.getBoundingClientRect().top - this.#output.getBoundingClientRect().top;
  }
}
