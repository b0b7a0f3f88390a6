// Connects the workspace to its tab: IndexedDB, the window's events, the other tabs, and the dialog with changes.

import { personal } from "../../membership/person";
import { showChanges } from "../editor/changes";
import type { CodeEditor } from "../editor/code-editor";
import type { Model } from "../model";
import type { Reader } from "./reader";
import { showsFolder } from "./served-folder";
import { WorkStore } from "./work-store";
import { Workspace } from "./workspace";
import type { Lab } from "../../coursework/protocol";

export function workspaceInBrowser(model: Model, lab: Lab, editor: CodeEditor, reader: Reader): Workspace {
  const workspace = new Workspace(model, lab, {
    openStore: (lost, sawWork) => new WorkStore(lost, sawWork),
    editedFiles: () => editor.edited,
    readArchive: (text) => reader.readText(text),
    reload: () => location.reload(),
    showsFolder: showsFolder(),
  });
  // Browsers discard hidden tabs, so the cursor is stored, too.
  document.addEventListener("visibilitychange", () => void workspace.persist(document.hidden));
  for (const type of ["focus", "blur"]) addEventListener(type, () => void workspace.persist());
  addEventListener("storage", () => void workspace.followStorage());
  connectTabs(workspace);
  addEventListener("pagehide", () => workspace.unload());
  addEventListener("pageshow", ({ persisted }) => persisted && workspace.resume());
  // Not before the first edit, because Firefox asks the student. persist() is unavailable over plain HTTP.
  workspace.firstEdited.on(() => void navigator.storage?.persist?.().catch(() => {}));
  workspace.compared.on(({ title, files }) =>
    showChanges(title, files, model.files, () => workspace.keepVersion("before changes were reverted")),
  );
  return workspace;
}

/** Lets the tabs tell each other of stored changes. The channel is closed while the page is in the browser's cache. */
function connectTabs(workspace: Workspace): void {
  let channel: BroadcastChannel | undefined;
  const listen = () => {
    channel = new BroadcastChannel(personal("tabraft-work"));
    channel.onmessage = ({ data }) => void (data === "version" ? workspace.refreshVersions() : workspace.persist());
  };
  listen();
  workspace.stored.on((what) => channel?.postMessage(what));
  addEventListener("pagehide", () => {
    channel?.close();
    channel = undefined;
  });
  addEventListener("pageshow", ({ persisted }) => persisted && listen());
}
