// The lab's modal dialogs.

import { button, dialog, h, onKey, showOnce } from "./dom";

/** Shows a dialog with a title and a close button. `kind` is its CSS class. */
export function showDialog(title: string, kind: string, ...children: Node[]): HTMLDialogElement {
  const close = button("✕", () => shown.close(), { class: "quiet", "aria-label": "Close" });
  const header = h("header", { role: "none" }, h("h2", {}, title), close);
  const shown = dialog({ class: `brief ${kind}`, "aria-label": title }, header, ...children);
  onKey(shown, (event) => event.stopPropagation()); // the debugger binds keys, too
  showOnce(shown);
  return shown;
}

/** Asks for a name until `use` accepts it by not throwing, or the student cancels. */
export function askForName(title: string, verb: string, value: string, use: (name: string) => unknown): Promise<void> {
  const input = h("input", { value, "aria-label": "Name", maxlength: 100, spellcheck: "false", autocapitalize: "off" });
  const submit = h("button", { class: "primary" }, verb),
    problem = h("p", { role: "alert" });
  const form = h("form", {}, input, submit),
    shown = showDialog(title, "ask-name", form, problem);
  input.focus();
  input.select();
  const attempt = async () => {
    submit.disabled = true;
    try {
      await use(input.value.trim());
      shown.close();
    } catch (error) {
      problem.textContent = `That is not possible: ${(error as Error).message}.`;
      input.focus();
    }
    submit.disabled = false;
  };
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    void attempt();
  });
  return new Promise((resolve) => shown.addEventListener("close", () => resolve()));
}
