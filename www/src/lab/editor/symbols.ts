// Renames the symbol at the cursor, and lists its references.

import type * as cm from "../../../vendor/codemirror.mjs";
import { askForName } from "../../ui/dialogs";
import type { Language } from "./language";
import type { SearchPanel } from "./search";

function nameAtCursor(state: cm.EditorState): string {
  const word = state.wordAt(state.selection.main.head);
  return word ? state.sliceDoc(word.from, word.to) : "";
}

export async function listReferences(
  language: Language,
  file: string,
  state: cm.EditorState,
  panel: SearchPanel,
): Promise<void> {
  const found = await language.ask("references", file, state.selection.main.head);
  if (!found) throw new Error("the cursor is not on a declared name");
  panel.open(nameAtCursor(state), found);
}

export async function renameSymbol(language: Language, file: string, state: cm.EditorState): Promise<void> {
  const { files } = language,
    { text } = files,
    old = nameAtCursor(state);
  if (old === "") return;
  await askForName(`Rename ${old} in all files`, "Rename", old, async (name) => {
    const result = await language.ask("rename", file, state.selection.main.head, name);
    if (!result?.files) throw new Error(result?.error ?? "this file is not compiled");
    if (files.text !== text) throw new Error("the files have changed meanwhile");
    for (const [changed, renamed] of Object.entries(result.files)) files.write(changed, renamed);
  });
}
