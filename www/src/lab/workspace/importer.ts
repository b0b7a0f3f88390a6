// Imports the files that the student picks, drops or pastes.

import { button, h } from "../../ui/dom";
import { serviceIn } from "../compile/packages";
import { maxFileSize, type InputFile } from "./reader";
import { isWholeRaft } from "./whole-raft";
import type { Workspace } from "./workspace";

export class Importer {
  /** True if the open file is a complete Raft that duplicates declarations in the other files. */
  #isWholeRaft = false;
  #filePicker = h("input", {
    type: "file",
    multiple: true,
    accept: ".txtar,.go,.txt,.zip,.gz,.tgz,.tar,.bz2",
    hidden: true,
  });

  constructor(readonly workspace: Workspace) {
    this.#filePicker.addEventListener("change", () => void this.#openFiles(this.#filePicker.files));
    document.addEventListener("dragover", (event) => event.preventDefault());
    const drop = (event: DragEvent) => {
      if (!event.dataTransfer?.files.length) return;
      event.stopPropagation(); // otherwise the editor would paste the file, too
      event.preventDefault();
      void this.#openFiles(event.dataTransfer.files);
    };
    document.addEventListener("drop", drop, { capture: true });
    document.addEventListener("drop", (event) => event.preventDefault()); // a dropped link must not leave the page
    workspace.model.files.settled.on(() => this.#offerWhole());
    workspace.model.files.replaced.on(() => (this.#isWholeRaft = false));
  }

  pickFiles(): void {
    this.#filePicker.click();
  }

  /** Imports files that the student has picked or dropped. */
  async #openFiles(list: FileList | null | undefined): Promise<void> {
    const files = [...(list ?? [])],
      tooLarge = files.reduce((size, file) => size + file.size, 0) > maxFileSize;
    this.#filePicker.value = "";
    if (files.length === 0) return;
    if (this.workspace.folder)
      return this.workspace.say(`Copy the files to ${this.workspace.folder}, which this page shows.`, true);
    const read = async (file: File) => ({ name: file.name, content: new Uint8Array(await file.arrayBuffer()) });
    if (tooLarge) this.#refuse(files[0]!.name, "it is too large to be a Raft");
    else await this.#import(await Promise.all(files.map(read)));
  }

  /**
   * Imports files. If they are a complete Raft, or if `alone` is true, they replace the current files. Otherwise they
   * are added to the current files.
   */
  async #import(given: readonly InputFile[], alone = false): Promise<void> {
    const { files } = this.workspace.model,
      { name } = given[0]!;
    try {
      const { files: found, whole, notes } = await this.workspace.reader.read(given);
      const add = () => {
        if (found.some((file) => (files.read(file.name) ?? file.text) !== file.text))
          void this.workspace.keepVersion(`before ${name}`);
        for (const file of found) files.write(file.name, file.text);
        files.choose(found[0]!.name);
        this.workspace.say(notes.join(" "));
        this.#isWholeRaft = true; // do not offer the replacement again
      };
      if (whole || alone) {
        await this.workspace.replaceRaft(found, `before ${name}`, `This is ${name}.`, notes);
        files.activate(serviceIn(found, files.services));
      } else if (isWholeRaft(found, files.withoutService)) {
        this.#askWhole(name, () => given, button("Add it anyway", add));
      } else add();
    } catch (error) {
      this.#refuse(name, (error as Error).message);
    }
  }

  #refuse(name: string, why: string): void {
    this.workspace.say(`${name} cannot be opened: ${why}. Choose a file saved from this page, Go files, or a .zip.`);
  }

  /** Offers to replace all files if the student has pasted a complete Raft into one of them. */
  #offerWhole(): void {
    const { files } = this.workspace.model,
      { open: name } = files,
      text = () => files.read(name) ?? "";
    const whole = !this.workspace.folder && isWholeRaft([{ name, text: text() }], files.withoutService);
    if (whole && !this.#isWholeRaft) this.#askWhole(name, () => [{ name, content: new TextEncoder().encode(text()) }]);
    if (!whole && this.#isWholeRaft) this.workspace.say(""); // the question no longer applies
    this.#isWholeRaft = whole;
  }

  #askWhole(name: string, given: () => readonly InputFile[], ...more: Node[]): void {
    this.workspace.say(
      `${name} is a complete Raft, which duplicates declarations in your other files. `,
      false,
      button("Replace the other files", () => void this.#import(given(), true)),
      ...more,
    );
  }
}
