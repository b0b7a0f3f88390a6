// The File menu, and its commands for single files and earlier versions.

import { button, h } from "../../ui/dom";
import { askForName, showDialog } from "../../ui/dialogs";
import { savedFileName } from "../../coursework/archive";
import { folderOf, packageName } from "../../coursework/source";
import { partOf } from "../../coursework/services";
import type { CodeEditor } from "../editor/code-editor";
import type { Navigation } from "../gaps/navigation";
import { menu, type MenuGroup } from "../menu";
import { copyLink, saveAsFile } from "./exporter";
import { fileNameFor } from "./file-names";
import type { Importer } from "./importer";
import { showsFolder } from "./served-folder";
import type { Workspace } from "./workspace";

export function fileMenu(
  workspace: Workspace,
  navigation: Navigation,
  editor: CodeEditor,
  importer: Importer,
): HTMLElement {
  const { lab } = workspace,
    { files } = workspace.model;
  const startService = async (folder: string) => {
    if (files.present.includes(folder) && (await workspace.resetService(folder)) === "refused") return;
    await navigation.openService(folder);
  };
  return menu("File", (): MenuGroup[] => {
    const link = { "Copy a link to your code": () => copyLink(workspace) };
    if (showsFolder()) return [{ label: "Your Raft", items: link }];
    const single = {
      "New file…": () => newFile(workspace, editor),
      [`Rename ${files.open}…`]: () => renameFile(workspace, editor),
      ...(files.list.length > 1 && { [`Delete ${files.open}`]: () => deleteFile(workspace) }),
    };
    const whole = {
      [`Open ${savedFileName}, a .zip or .go files…`]: () => importer.pickFiles(),
      "Save as a file": () => saveAsFile(workspace),
      ...link,
      "Earlier versions…": () => showVersions(workspace),
    };
    const starts = lab.starts.map(({ title }, i) => [title, () => workspace.startOver(i)] as const);
    // A service with gaps is added by its tab.
    const listed = Object.entries(lab.services).filter(
      ([folder, { gaps }]) => !gaps.length || files.present.includes(folder),
    );
    const services = listed.map(([folder, { title }]) => {
      const verb = files.present.includes(folder) ? "Reset" : "Add";
      // Part E has two forms. A teacher names the one that counts by its folder, as the grader does.
      const label = `${verb} part ${partOf(lab.services, folder)} (${folder}): ${title}`;
      return [label, () => startService(folder)] as const;
    });
    return [
      ...(editor.readOnly ? [] : [{ label: "Files", items: single }]),
      { label: "Your Raft", items: whole },
      { label: "Start over with", items: Object.fromEntries(starts) },
      { label: "On your Raft", items: Object.fromEntries(services) },
    ];
  });
}

async function newFile({ model: { files } }: Workspace, editor: CodeEditor): Promise<void> {
  await askForName("New file", "Create", "", (typed) => {
    const name = fileNameFor(typed, folderOf(files.open), files.list);
    const siblings = files.list.filter((file) => folderOf(file.name) === folderOf(name));
    const namedAfterFolder = /(\w+)\/$/.exec(folderOf(name))?.[1] ?? "raft";
    files.write(name, `package ${packageName(siblings) ?? namedAfterFolder}\n\n`);
    files.reveal({ file: name, line: 3 });
  });
  editor.focus();
}

async function renameFile({ model: { files } }: Workspace, editor: CodeEditor): Promise<void> {
  const { open } = files;
  await askForName(`Rename ${open}`, "Rename", open.slice(folderOf(open).length), (typed) => {
    const others = files.list.filter(({ name }) => name !== open);
    files.rename(open, fileNameFor(typed, folderOf(open), others));
  });
  editor.focus();
}

async function deleteFile(workspace: Workspace): Promise<void> {
  const { files } = workspace.model,
    { open } = files;
  if ((await workspace.keepVersion(`before ${open} was deleted`)) === "refused") return;
  const text = files.read(open);
  if (text === undefined) return; // another tab has deleted it meanwhile
  files.remove(open);
  const undo = () => {
    files.write(open, files.read(open) ?? text);
    files.reveal({ file: open, line: 1 });
    workspace.notices.say("");
  };
  workspace.notices.say(`${open} was deleted.`, true, { label: "Undo", run: undo });
}

function showVersions(workspace: Workspace): void {
  const rows = workspace.versions.map((version) => {
    const label = `${new Date(version.at).toLocaleString()}, ${version.why}`;
    const action = (name: string, act: () => Promise<void>) => {
      const run = () => {
        shown.close();
        void act();
      };
      return button(name, run, { "aria-label": `${name}: ${label}` });
    };
    return h(
      "li",
      {},
      h("span", {}, label),
      action("Compare", () => workspace.compare(version)),
      action("Restore", () => workspace.restore(version)),
    );
  });
  const shown = showDialog(
    "Earlier versions",
    "versions",
    h(
      "p",
      {},
      "A version is kept at your first edit after an hour's pause, whenever a part passes, and before files are " +
        "replaced or deleted.",
    ),
    rows.length > 0 ? h("ol", {}, ...rows) : h("p", {}, "There is none yet."),
  );
}
