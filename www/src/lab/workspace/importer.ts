// Imports the files that the student picks, drops or pastes.

import { h } from "../../ui/dom";
import { count, formatList } from "../../ui/labels";
import { serviceIn } from "../compile/packages";
import type { SourceFile } from "../../coursework/source";
import { foldersIn, sourcesIn, type NamedFile } from "./dropped";
import { inFolderOfPackage } from "./file-names";
import { maxFileSize, type InputFile, type Reader } from "./reader";
import type { Action } from "./notices";
import { isWholeRaft } from "./whole-raft";
import { readGaps } from "../../coursework/archive";
import { previousWork, type Workspace } from "./workspace";

/** A notice names at most this many of the imported files. */
const maxNames = 6;
const noResults = "A saved file has no test results, so run the tests again.";

export class Importer {
  /** True if the open file is a complete Raft that duplicates declarations in the other files. */
  #isWholeRaft = false;
  /** It has no `accept`, because iOS is reported to disable the files whose extension it does not know, as .txtar. */
  #filePicker = h("input", { type: "file", multiple: true, hidden: true });

  constructor(
    readonly workspace: Workspace,
    readonly reader: Reader,
  ) {
    this.#filePicker.addEventListener("change", () => void this.#open([...this.#filePicker.files!]));
    document.addEventListener("dragover", (event) => event.preventDefault());
    const drop = (event: DragEvent) => {
      if (!event.dataTransfer?.files.length) return;
      event.stopPropagation(); // otherwise the editor would paste the file, too
      event.preventDefault();
      void this.#open([...event.dataTransfer.files], foldersIn(event.dataTransfer));
    };
    document.addEventListener("drop", drop, { capture: true });
    document.addEventListener("drop", (event) => event.preventDefault()); // a dropped link must not leave the page
    workspace.model.files.settled.on(() => this.#offerWhole());
    workspace.model.files.replaced.on(() => (this.#isWholeRaft = false));
  }

  pickFiles(): void {
    this.#filePicker.click();
  }

  /** Imports what the student has picked or dropped. `folders` are those of `items` that are not files. */
  async #open(items: readonly File[], folders: readonly FileSystemDirectoryEntry[] = []): Promise<void> {
    this.#filePicker.value = "";
    if (items.length === 0) return;
    if (this.workspace.folder)
      return this.workspace.notices.say(`Copy the files to ${this.workspace.folder}, which this page shows.`, true);
    const { name } = folders[0] ?? items[0]!;
    this.workspace.notices.say(`Opening ${name}…`);
    try {
      if (folders.length > 0 && items.length > 1) throw new Error("a folder must be dropped alone");
      const files = folders.length > 0 ? await sourcesIn(folders) : items.map((file) => ({ name: file.name, file }));
      const totalSize = files.reduce((size, { file }) => size + file.size, 0);
      if (totalSize > maxFileSize) throw new Error("it is too large to be a Raft");
      await this.#import(name, await Promise.all(files.map(readFile)));
    } catch (error) {
      this.#refuse(name, (error as Error).message);
    }
  }

  /**
   * Imports files. If they are a complete Raft, or if `alone` is true, they replace the current files. Otherwise they
   * are added to the current files. `name` is what the student has chosen.
   */
  async #import(name: string, given: readonly InputFile[], alone = false): Promise<void> {
    const { files, gaps, runs, outside } = this.workspace.model;
    try {
      const { files: read, whole, notes, gaps: listed } = await this.reader.read(given);
      const found = whole || alone ? read : read.map((file) => inFolderOfPackage(file, files.list));
      const duplicates = isWholeRaft(found, files.withoutService);
      const add = async () => {
        const changed = found.filter((file) => files.read(file.name) !== file.text);
        const backup = changed.length > 0 ? await this.workspace.keepVersion(`before ${name}`) : "not needed";
        if (backup === "refused") return;
        const overwrites = backup === "kept" && changed.some((file) => files.read(file.name) !== undefined);
        this.workspace.markOutside([...outside.folders, ...this.workspace.foldersOf(changed)], backup);
        for (const file of found) files.write(file.name, file.text);
        files.choose(found[0]!.name);
        void gaps.checkOpened(found);
        const words = [`Imported ${namesOf(found)}.`, ...(overwrites ? [previousWork] : []), ...notes];
        if (notes.length > 0) this.workspace.notices.sayUntilDismissed(words.join(" "));
        else this.workspace.notices.say(words.join(" "), true);
        this.#isWholeRaft = duplicates; // do not offer the replacement again
      };
      if (whole || alone) {
        const opened = { files: found, gaps: readGaps(listed), outside: this.workspace.foldersOf(found) };
        const all = name.endsWith(".txtar") ? [noResults, ...notes] : notes;
        const backup = await this.workspace.replaceRaft(opened, `before ${name}`, `This is ${name}.`, all);
        if (backup === "refused") return;
        files.activate(serviceIn(found, files.services));
        if (!gaps.current()) runs.choose(runs.parts[0]!);
      } else if (duplicates) {
        this.#askWhole(name, () => given, { label: "Add it anyway", run: add });
      } else await add();
    } catch (error) {
      this.#refuse(name, (error as Error).message);
    }
  }

  #refuse(name: string, why: string): void {
    const advice = "Choose a file saved from this page, Go files, or a .zip, or drop your Raft's folder.";
    this.workspace.notices.say(`${name} cannot be opened: ${why.replace(/\.$/, "")}. ${advice}`);
  }

  /** Offers to replace all files if the student has pasted a complete Raft into one of them. */
  #offerWhole(): void {
    const { files } = this.workspace.model,
      { open: name } = files,
      text = () => files.read(name) ?? "";
    const whole = !this.workspace.folder && isWholeRaft([{ name, text: text() }], files.withoutService);
    if (whole && !this.#isWholeRaft) this.#askWhole(name, () => [{ name, content: new TextEncoder().encode(text()) }]);
    if (!whole && this.#isWholeRaft) this.workspace.notices.say(""); // the question no longer applies
    this.#isWholeRaft = whole;
  }

  #askWhole(name: string, given: () => readonly InputFile[], ...more: Action[]): void {
    this.workspace.notices.say(
      `${name} is a complete Raft, which duplicates declarations in your other files.`,
      false,
      { label: "Replace the other files", run: () => this.#import(name, given(), true) },
      ...more,
    );
  }
}

async function readFile({ name, file }: NamedFile): Promise<InputFile> {
  return { name, content: new Uint8Array(await file.arrayBuffer()) };
}

function namesOf(files: readonly SourceFile[]): string {
  const names = files.slice(0, maxNames).map(({ name }) => name);
  return formatList(files.length > maxNames ? [...names, count(files.length - maxNames, "more file")] : names);
}
