// The notice that the browser has deleted the stored work. It has a line of its own, so that no other one replaces it.

import { button, h } from "../../ui/dom";

/** What has become of the student's files. */
const outcomes = {
  restored: "Your files were restored, but the versions from before the deletion are gone.",
  open: "This tab still had your files, but the versions from before the deletion are gone.",
  gone: "There was no room for a second copy. If you have saved your work as a file, drop it on this page.",
};

export function lossNotice(outcome: keyof typeof outcomes, saveAsFile: () => void): HTMLElement {
  const notice: HTMLElement = h(
    "p",
    { class: "notice-line loss", role: "alert", "data-state": "failed" },
    "This browser has deleted your stored work, which happens when the disk runs low or site data is cleared. ",
    `${outcomes[outcome]} `,
    ...(outcome === "gone" ? [] : [button("Save as a file", saveAsFile), " "]),
    button("Dismiss", () => notice.remove()),
  );
  return notice;
}
