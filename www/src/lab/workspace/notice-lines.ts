// Shows the lab's notices.

import { button, h, set } from "../../ui/dom";
import type { Action, Loss, Notice, Notices } from "./notices";

const lossText =
  "This browser has deleted your stored work, which happens when the disk runs low or site data is cleared.";
const outcomes: Record<Loss, string> = {
  restored: "Your files were restored, but the versions from before the deletion are gone.",
  open: "This tab still had your files, but the versions from before the deletion are gone.",
  gone: "There was no room for a second copy. If you have saved your work as a file, drop it on this page.",
};

export function noticeLines(notices: Notices, saveAsFile: () => void): HTMLElement[] {
  const lines = [line(notices, () => notices.current, ""), line(notices, () => notices.link, "from-link")];
  let loss: Loss | undefined;
  let lossLine: HTMLElement | undefined;
  notices.changed.on(() => {
    if (notices.loss === loss) return;
    ({ loss } = notices);
    lossLine?.remove();
    if (!loss) return;
    const save = loss === "gone" ? [] : [{ label: "Save as a file", run: saveAsFile }];
    const more = [...save, { label: "Dismiss", run: () => notices.setLoss(undefined) }];
    const content = contentOf({ words: `${lossText} ${outcomes[loss]}`, more });
    lossLine = h("p", { class: "notice-line loss", role: "alert", "data-state": "failed" }, ...content);
    lines.at(-1)!.after(lossLine);
  });
  return lines;
}

/** Returns a line that follows one of the notices. `kind` is a further CSS class. */
function line(notices: Notices, read: () => Notice | undefined, kind: string): HTMLElement {
  const text = h("span");
  const element = h("p", { class: `notice-line ${kind}`.trim(), role: "status", hidden: true }, text);
  let shown: Notice | undefined;
  notices.changed.on(() => {
    if (read() === shown) return;
    shown = read();
    text.replaceChildren(...(shown ? contentOf(shown) : []));
    element.hidden = !shown;
    set(element, "data-passing", shown?.passing ?? false);
    set(element, "data-state", shown?.failed ? "failed" : "good");
    if (element.querySelector("a")) element.scrollIntoView({ block: "nearest" }); // the student has to follow it
  });
  return element;
}

function contentOf({ words, more }: Pick<Notice, "words" | "more">): (Node | string)[] {
  return [h("span", {}, words), ...more.flatMap((part) => [" ", typeof part === "string" ? part : control(part)])];
}

function control(action: Action): HTMLElement {
  if ("href" in action) return h("a", { href: action.href, target: "_blank", rel: "noopener" }, action.label);
  return button(action.label, () => void action.run());
}
