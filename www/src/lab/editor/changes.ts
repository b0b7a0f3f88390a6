// Shows the changes since an earlier version in CodeMirror's merge view, where each can be reverted.

import * as cm from "../../../vendor/codemirror.mjs";
import { button, h } from "../../ui/dom";
import { showDialog } from "../../ui/dialogs";
import type { Backup } from "../workspace/work-store";
import type { Files } from "./files";
import { findRenames } from "./renames";
import type { SourceFile } from "../../coursework/source";
import { theme } from "./theme";

const tint = (color: string, percent: number) => `color-mix(in srgb, var(${color}) ${percent}%, transparent)`;

const colors = cm.EditorView.theme({
  ".cm-scroller .cm-content": { padding: "0" },
  "&.cm-merge-b .cm-changedLine": { background: tint("--success", 10) },
  "&.cm-merge-b .cm-changedText": { background: tint("--success", 18) },
  "&.cm-merge-b .cm-deletedChunk": { background: tint("--error", 10) },
  "&.cm-merge-b .cm-deletedChunk .cm-deletedText": { background: tint("--error", 16), textDecoration: "line-through" },
  "&.cm-merge-b .cm-collapsedLines": { background: "var(--sunken)", color: "var(--soft)" },
  ".cm-collapsedLines:before, .cm-collapsedLines:after": { display: "none" }, // many fonts lack their glyph
  "&.cm-merge-b .cm-chunkButtons": { position: "static", padding: "0.2rem 0" },
  "&.cm-merge-b .cm-deletedChunk button": {
    padding: "0.2rem 0.6rem",
    border: "1px solid var(--strong-line)",
    background: "var(--surface)",
    color: "var(--ink)",
    font: "600 0.85rem system-ui, sans-serif",
  },
});

/** Opens the dialog. No change is reverted until `keepVersion` has succeeded once. */
export function showChanges(
  title: string,
  earlier: readonly SourceFile[],
  files: Files,
  keepVersion: () => Promise<Backup>,
): void {
  const shown = showDialog(title, "changes");
  const status = h("p", { role: "status" }, "Red lines are the earlier text, and green lines the current one.");
  shown.append(status);
  let reverted = 0,
    backup: Backup | undefined;
  const mayRevert = async () => {
    if (reverted === 0) backup = await keepVersion();
    if (backup !== "refused") return true;
    status.textContent = "Nothing was reverted, because this browser cannot keep a version of your files.";
    return false;
  };
  const renames = findRenames(earlier, files.list),
    names = new Set([...files.list, ...earlier].map((file) => file.name));
  for (const former of renames.values()) names.delete(former);
  for (const name of names) {
    const former = renames.get(name);
    const original = earlier.find((file) => file.name === (former ?? name))?.text;
    let current = files.read(name);
    if (original === current && !former) continue;
    const note = original === undefined ? " (new)" : current === undefined ? " (deleted)" : "";
    const heading = h("h3", { tabindex: -1 }, h("code", {}, name), former ? ` (was ${former})` : note),
      box = h("div");
    shown.append(heading, box);
    const view = mergeView(box, name, original ?? "", current ?? "", mayRevert, (text) => {
      heading.focus({ preventScroll: true }); // the button that had the focus is gone
      if (files.read(name) !== current) {
        status.textContent = `Nothing was reverted, because another tab has changed ${name}. Open this view again.`;
        return;
      }
      reverted++;
      if (text === "" && original === undefined) files.remove(name);
      else files.write(name, text);
      current = files.read(name);
      const where = backup === "kept" ? " Your code from before that is under File, Earlier versions." : "";
      status.textContent = `Reverted: ${reverted}.${where}`;
    });
    shown.addEventListener("close", () => view.destroy());
  }
  if (shown.lastChild === status) status.textContent = "Your files are the same as in this version.";
}

function mergeView(
  box: HTMLElement,
  name: string,
  original: string,
  doc: string,
  mayRevert: () => Promise<boolean>,
  changed: (text: string) => void,
): cm.EditorView {
  const root = box.attachShadow({ mode: "open" });
  const mergeControls = (kind: string, revert: (event: MouseEvent) => void) => {
    if (kind !== "reject") return h("span");
    const press = async () => {
      // After a double click, the first click has removed the button.
      if ((await mayRevert()) && control.isConnected) revert(new MouseEvent("click"));
    };
    const control = button("Revert this change", () => void press());
    return control;
  };
  const extensions = [
    cm.lineNumbers(),
    cm.goLanguage,
    cm.EditorView.lineWrapping,
    cm.EditorView.editable.of(false),
    cm.EditorView.contentAttributes.of({ "aria-label": `Changes in ${name}` }),
    cm.unifiedMergeView({ original, mergeControls, collapseUnchanged: {}, diffConfig: { timeout: 500 } }),
    cm.EditorView.updateListener.of(({ docChanged, state }) => docChanged && changed(state.doc.toString())),
    colors,
    theme,
  ];
  return new cm.EditorView({ parent: root, root, doc, extensions });
}
