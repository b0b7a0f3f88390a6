// The workspace stores the student's work in the browser, and implements the File menu: opening and saving files,
// links, and earlier versions.

import { button, download, h, set } from "../../ui/dom";
import { copy } from "../../ui/clipboard";
import { at } from "../../ui/site";
import { servePlan, type Plan } from "../../ui/disclosure";
import type { CodeEditor } from "../editor/code-editor";
import { serviceIn } from "../compile/packages";
import { NewerData } from "./indexed-db";
import { follow } from "./follow";
import { showIntroduction } from "../gaps/introduction";
import type { Model } from "../model";
import { folderOfGap, guidedServices, partOf } from "../gaps/services";
import { maxFileSize, type InputFile, type Reader } from "./reader";
import type { SourceFile } from "../editor/source";
import { isWholeRaft } from "./whole-raft";
import { pack, writeArchive } from "./work";
import { displacedService, type Version, withPlaceOf, type Work, WorkStore } from "./work-store";
import type { Lab } from "../protocol";

/** Changes are stored after this many milliseconds. */
const saveAfter = 500;
/** A failed save is retried after this many milliseconds. */
const retryAfter = 5000;
/** A notice that only confirms an action disappears after this many milliseconds. */
const noticeDuration = 8000;
const fileName = "myraft.txtar";

/** The status that `tabraft lab serve` reports for its folder. */
interface Folder {
  folder: string;
  files: SourceFile[];
  problem: string;
  tells?: Plan;
}

/** Reports whether this page displays a folder served by `tabraft lab serve`. */
export function showsFolder(): boolean {
  return location.search === "?folder";
}

export class Workspace {
  /** The folder that `tabraft lab serve` serves, whose files are edited in an external editor. Otherwise "". */
  folder = "";
  #store = new WorkStore();
  #versions: Version[] = [];
  #saveTimer = 0;
  #noticeTimer = 0;
  /** When all files were last replaced, and the notice that was shown then. */
  #replaced: Work["replaced"];
  #storageFailed = false;
  #explainedSaving = false;
  #introduced = new Set<string>();
  /** True if the open file is a complete Raft that duplicates declarations in the other files. */
  #isWholeRaft = false;
  #filePicker = h("input", {
    type: "file",
    multiple: true,
    accept: ".txtar,.go,.txt,.zip,.gz,.tgz,.tar,.bz2",
    hidden: true,
  });
  readonly menu = h("select", { "aria-label": "File" });
  #noticeText = h("span");
  readonly notice = h("p", { class: "notice-line", role: "status", hidden: true }, this.#noticeText);

  constructor(
    readonly model: Model,
    readonly lab: Pick<Lab, "starts" | "services">,
    readonly editor: CodeEditor,
    readonly reader: Reader,
  ) {
    this.menu.addEventListener("change", () => void this.#runMenuItem());
    this.#filePicker.addEventListener("change", () => void this.#openFiles(this.#filePicker.files));
    document.addEventListener("dragover", (event) => event.preventDefault());
    document.addEventListener("drop", (event) => {
      event.preventDefault();
      void this.#openFiles(event.dataTransfer?.files);
    });
    document.addEventListener("visibilitychange", () => void (document.hidden ? this.#persist(true) : this.#sync()));
    window.addEventListener("focus", () => void this.#sync());
    window.addEventListener("pagehide", () => {
      if (!this.folder && !model.files.empty) this.#store.stash(this.#work);
      void this.#persist();
    });
    window.addEventListener("pageshow", ({ persisted }) => {
      if (persisted && !this.folder) this.#load().catch((error: unknown) => this.#reportStorageError(error));
    });
    model.files.changed.on(() => this.#changed());
    model.files.replaced.on(() => this.#fillMenu());
    model.files.settled.on(() => this.#offerWhole());
    model.runs.ended.on(() => this.#changed());
    model.gaps.changed.on(() => this.#changed());
  }

  get #work(): Work {
    const { files, runs, gaps } = this.model;
    return {
      files: this.editor.edited,
      open: files.open,
      service: files.service,
      results: runs.results,
      gaps: gaps.kept,
      selected: runs.selected?.test.id ?? "",
      ...(this.#replaced && { replaced: this.#replaced }),
    };
  }

  /**
   * Loads and shows the stored work. Resolves to true on the first visit. For a served folder, `reloaded` is called
   * whenever the folder's files change.
   */
  async open(reloaded: () => void): Promise<boolean> {
    if (showsFolder()) {
      await this.#follow(reloaded);
      return false;
    }
    try {
      await this.#load();
      this.#versions = await this.#store.versions();
    } catch (error) {
      this.#reportStorageError(error);
    }
    const { files } = this.model,
      first = files.empty;
    if (first) {
      files.replace(this.lab.starts[0]!.files);
      this.#store.setBaseline(files.list);
    }
    this.#fillMenu();
    return first;
  }

  async #load(): Promise<void> {
    const { files } = this.model,
      { list: before, text } = files;
    const work = await this.#store.open();
    if (files.text !== text)
      this.#store.setBaseline(before); // the student has already edited the files
    else if (work && writeArchive(work.files) !== text) this.#show(work);
  }

  #show(work: Work): void {
    this.model.files.replace(work.files, work.open);
    this.model.files.activate(work.service ?? "");
    this.model.runs.restore(work.results, work.selected);
    this.model.gaps.restore(work.gaps);
    this.#replaced = work.replaced;
  }

  /** Schedules a save. */
  #changed(): void {
    if (!this.#saveTimer && !this.folder) this.#saveTimer = window.setTimeout(() => void this.#persist(), saveAfter);
  }

  /** Replaces all files. The student's previous work, if any, is kept as an earlier version. */
  async replace(files: readonly SourceFile[], why: string, words: string): Promise<void> {
    if (files.length === 0) throw new Error("it contains no files");
    const written = await this.#makeVersion(why);
    this.model.files.replace(files);
    this.#isWholeRaft = false;
    this.model.runs.clear();
    this.model.gaps.begin();
    this.#sayReplaced(words, written);
  }

  /** Resumes a service, or goes to one of its gaps. A service that the student does not have yet is added beside the
   * other files. */
  async openService(folder: string, gap?: number): Promise<void> {
    const { files, gaps } = this.model;
    if (!files.present.includes(folder) && !files.readOnly) {
      const recovered = await this.#recoverService(folder);
      if (!files.present.includes(folder)) this.#putService(folder, recovered ?? this.lab.services[folder]!.files);
      if (recovered) this.say("Your earlier work on this part was restored from File, Earlier versions.", true);
    }
    if (gap) gaps.go(gap);
    else gaps.resume(folder);
    const steps = gaps.stepsIn(folder);
    if (steps.length === 0 || steps.some(({ changed }) => changed) || this.#introduced.has(folder)) return;
    this.#introduced.add(folder);
    showIntroduction(folder);
  }

  /** Follows the lab's links to a gap (#gap=12) or to a part (#part=E). */
  async goTo(gap: number, part: string | undefined): Promise<void> {
    const { services } = this.lab;
    const folder = guidedServices(services).find((service) => service.part === part)?.folder;
    if (folder) await this.openService(folder);
    else if (folderOfGap(services, gap)) await this.openService(folderOfGap(services, gap), gap);
    else if (gap > 0) this.model.gaps.go(gap);
  }

  /** Returns the files of a service that an older version of this page set aside when it opened another service. */
  async #recoverService(folder: string): Promise<SourceFile[] | undefined> {
    const version = displacedService(this.#versions, folder);
    const files = version && (await this.reader.readText(version.archive).catch(() => undefined));
    return files?.filter(({ name }) => name.startsWith(`${folder}/`));
  }

  /** Sets the files of one service. All other files keep their text and their undo history. */
  #putService(folder: string, given: readonly SourceFile[]): void {
    const others = this.editor.edited.filter(({ name }) => !given.some((file) => file.name === name));
    const kept = others.filter(
      ({ name }) => !this.model.files.present.includes(folder) || !name.startsWith(`${folder}/`),
    );
    this.model.files.replace([...kept, ...given], given[0]!.name);
  }

  /** Resets a service to its starter files, or adds those files if the student does not have the service yet. */
  async #startService(folder: string): Promise<void> {
    if (this.model.files.present.includes(folder)) {
      const part = partOf(this.lab.services, folder),
        written = await this.#makeVersion(`before part ${part} was reset`);
      this.#putService(folder, this.lab.services[folder]!.files);
      for (const test of this.model.runs.ofService(folder)) test.clear();
      this.#sayReplaced(`Part ${part} was reset.`, written);
    }
    await this.openService(folder);
  }

  /**
   * Stores the current files as an earlier version. Stores nothing and returns false if they are unmodified starter
   * files.
   */
  async #makeVersion(why: string): Promise<boolean> {
    const version = { at: Date.now(), why, archive: this.model.files.text };
    if (this.lab.starts.some((start) => writeArchive(start.files) === version.archive)) return false;
    if (this.#versions[0]?.archive !== version.archive) this.#versions.unshift(version);
    await this.#store.addVersion(version).catch((error: unknown) => this.#reportStorageError(error));
    return true;
  }

  #sayReplaced(words: string, written: boolean): void {
    this.#replaced = { at: Date.now(), words };
    this.say(written ? `${words} Your previous work is under File, Earlier versions.` : words, true);
    this.#fillMenu();
  }

  /** Shows a notice. If `passing` is true, the notice disappears after a few seconds. */
  say(words: string, passing = false, ...more: (Node | string)[]): void {
    clearTimeout(this.#noticeTimer);
    if (passing)
      this.#noticeTimer = window.setTimeout(() => {
        this.notice.hidden = true;
      }, noticeDuration);
    this.#noticeText.replaceChildren(words, ...more);
    this.notice.hidden = words === "";
    set(this.notice, "data-passing", passing);
    set(this.notice, "data-state", this.#storageFailed ? "failed" : "good");
  }

  /** Saves the work if it has changed. When the tab is being hidden, it also saves the cursor and the selected test,
   * because browsers discard hidden tabs. */
  async #persist(left = false): Promise<void> {
    const changed = this.#saveTimer > 0;
    if (!changed && (!left || this.folder || this.model.files.empty)) return;
    clearTimeout(this.#saveTimer);
    this.#saveTimer = 0;
    try {
      if (await this.#store.save(this.#work, changed)) {
        this.#versions = await this.#store.versions();
        this.#fillMenu();
        this.say("Another tab also changed your Raft. Its text is under File, Earlier versions.", true);
      }
      if (this.#storageFailed) {
        this.#storageFailed = false;
        this.say("");
      }
    } catch (error) {
      this.#reportStorageError(error);
      this.#saveTimer ||= window.setTimeout(() => void this.#persist(), retryAfter);
    }
  }

  #reportStorageError(error: unknown): void {
    this.#storageFailed = true;
    if (error instanceof NewerData) {
      this.say(
        `This page cannot open your stored work: ${error.message}. ` +
          "Changes made here are not stored, so choose “Save as a file” before you leave.",
        false,
        button("Reload", () => location.reload()),
      );
      return;
    }
    const why =
      error instanceof DOMException && error.name === "QuotaExceededError"
        ? "its storage or the disk is full"
        : String(error);
    this.say(`This browser cannot store your work: ${why}. Choose “Save as a file” in the menu before you leave.`);
  }

  /** Reloads the work if another tab has changed it, with a notice if that tab replaced all files. */
  async #sync(): Promise<void> {
    if (this.folder) return;
    const work = await this.#store.changedElsewhere(() => this.model.files.text).catch(() => undefined);
    if (!work) return;
    const { replaced } = work,
      known = this.#replaced?.at;
    if (!replaced || replaced.at === known) {
      this.#show(withPlaceOf(this.#work, work));
      return;
    }
    this.#show(work);
    this.#versions = await this.#store.versions().catch(() => this.#versions);
    this.#fillMenu();
    this.say(
      `Another tab has replaced your files. It reported: “${replaced.words}” ` +
        "Your previous work is under File, Earlier versions.",
    );
  }

  async #follow(reloaded: () => void): Promise<void> {
    this.#fillMenu();
    await new Promise<void>(
      (resolve) =>
        void follow<Folder>(at("lab/files"), (now) => {
          if (!now || now.problem) {
            this.say(now ? now.problem : "The lab's server is not responding. Is tabraft lab serve still running?");
            return;
          }
          this.folder = now.folder;
          servePlan(now.tells ?? []);
          this.model.files.replace(now.files, this.model.files.open, true);
          this.say(`Showing the files in ${now.folder}. Edit them in your own editor: every save is compiled here.`);
          resolve();
          reloaded();
        }),
    );
  }

  /** Fills the menu. The value of an option is a kind and an index. */
  #fillMenu(): void {
    const group = (label: string, options: [string, string][]) =>
      h("optgroup", { label }, ...options.map(([value, text]) => h("option", { value }, text)));
    const imported: [string, string][] = [
      ["file", `Open ${fileName}, a .zip or .go files`],
      ["save", "Save as a file"],
    ];
    const mine = group("Your Raft", [...(showsFolder() ? [] : imported), ["link", "Copy a link to your code"]]);
    this.menu.replaceChildren(
      h("option", { value: "" }, "File"),
      mine,
      ...(showsFolder()
        ? []
        : [
            group(
              "Start over with",
              this.lab.starts.map((start, i) => [`start ${i}`, start.title]),
            ),
            group(
              "On your Raft",
              Object.entries(this.lab.services).map(([folder, { title }]) => [
                `service ${folder}`,
                (this.model.files.present.includes(folder) ? "Reset" : "Add") +
                  ` part ${partOf(this.lab.services, folder)}: ${title}`,
              ]),
            ),
          ]),
      ...(this.#versions.length > 0
        ? [
            group(
              "Earlier versions",
              this.#versions.map(({ at, why }, i) => [`version ${i}`, `${new Date(at).toLocaleString()}, ${why}`]),
            ),
          ]
        : []),
    );
  }

  async #runMenuItem(): Promise<void> {
    const [kind, index] = this.menu.value.split(" ");
    this.menu.value = "";
    if (kind === "file") this.#filePicker.click();
    if (kind === "save") this.#download();
    if (kind === "link") await this.copyLink();
    const start = kind === "start" ? this.lab.starts[Number(index)] : undefined;
    if (start) await this.replace(start.files, `before ${start.title}`, "You have started over.");
    if (kind === "service") await this.#startService(index!);
    const version = kind === "version" ? this.#versions[Number(index)] : undefined;
    if (version) {
      await this.reader
        .readText(version.archive)
        .then((files) => this.replace(files, "before an earlier version", "This is the earlier version."))
        .catch((error: unknown) => this.say(`This version cannot be opened now: ${(error as Error).message}.`));
    }
  }

  /** Imports files that the student has picked or dropped. */
  async #openFiles(list: FileList | null | undefined): Promise<void> {
    const files = [...(list ?? [])],
      tooLarge = files.reduce((size, file) => size + file.size, 0) > maxFileSize;
    this.#filePicker.value = "";
    if (files.length === 0) return;
    const read = async (file: File) => ({ name: file.name, content: new Uint8Array(await file.arrayBuffer()) });
    if (tooLarge) this.#refuse(files[0]!.name, "it is too large to be a Raft");
    else await this.#import(await Promise.all(files.map(read)));
  }

  /**
   * Imports files. If they are a complete Raft, or if `alone` is true, they replace the current files. Otherwise they
   * are added to the current files.
   */
  async #import(given: readonly InputFile[], alone = false): Promise<void> {
    const { files } = this.model,
      { name } = given[0]!;
    try {
      const { files: found, whole, notes } = await this.reader.read(given);
      const add = () => {
        for (const file of found) files.write(file.name, file.text);
        files.choose(found[0]!.name);
        this.say(notes.join(" "));
        this.#isWholeRaft = true; // do not offer the replacement again
      };
      if (whole || alone) {
        await this.#replaceRaft(found, name, notes);
      } else if (isWholeRaft(found, files.withoutService)) {
        this.#askWhole(name, () => given, button("Add it anyway", add));
      } else add();
    } catch (error) {
      this.#refuse(name, (error as Error).message);
    }
  }

  /**
   * Replaces the Raft with imported files, along with any services that those files include. The student's other
   * services are kept.
   */
  async #replaceRaft(found: readonly SourceFile[], name: string, notes: readonly string[]): Promise<void> {
    const { files } = this.model;
    const isIn = (folder: string) => (file: SourceFile) => file.name.startsWith(`${folder}/`);
    const folders = files.services.filter((folder) => files.list.some(isIn(folder)) && !found.some(isIn(folder)));
    const isKept = (file: SourceFile) => folders.some((folder) => isIn(folder)(file));
    await this.replace([...found, ...this.editor.edited.filter(isKept)], `before ${name}`, `This is ${name}.`);
    files.activate(serviceIn(found, files.services));
    const words = [this.notice.textContent, ...notes].join(" ").trim();
    if (folders.length === 0) {
      if (notes.length > 0) this.say(words);
      return;
    }
    // A service that is incompatible with the new Raft would break the build.
    const list = new Intl.ListFormat("en").format(folders.map((folder) => `${folder}/`));
    const remove = () =>
      void this.replace(
        this.editor.edited.filter((file) => !isKept(file)),
        `with ${list}`,
        `The files in ${list} were removed.`,
      );
    const keep = button("Keep them", () => this.say(""));
    this.say(`${words} Your files in ${list} were kept. `, false, keep, " ", button("Remove them", remove));
  }

  #refuse(name: string, why: string): void {
    this.say(`${name} cannot be opened: ${why}. Choose a file saved from this page, Go files, or a .zip.`);
  }

  /** Offers to replace all files if the student has pasted a complete Raft into one of them. */
  #offerWhole(): void {
    const { files } = this.model,
      { open: name } = files,
      text = () => files.read(name) ?? "";
    const whole = !this.folder && isWholeRaft([{ name, text: text() }], files.withoutService);
    if (whole && !this.#isWholeRaft) this.#askWhole(name, () => [{ name, content: new TextEncoder().encode(text()) }]);
    if (!whole && this.#isWholeRaft) this.say(""); // the question no longer applies
    this.#isWholeRaft = whole;
  }

  #askWhole(name: string, given: () => readonly InputFile[], ...more: Node[]): void {
    this.say(
      `${name} is a complete Raft, which duplicates declarations in your other files. `,
      false,
      button("Replace the other files", () => void this.#import(given(), true)),
      ...more,
    );
  }

  /** Handles Ctrl-S. Students press it all the time, so the notice about automatic saving appears only once. */
  async save(): Promise<void> {
    await this.#persist();
    if (this.#storageFailed || this.#explainedSaving) return;
    this.#explainedSaving = true;
    this.say(
      this.folder
        ? `This page shows the files in ${this.folder}. Save them in your own editor.`
        : "Your work is saved in this browser automatically. “Save as a file” in the menu makes a copy.",
      true,
    );
  }

  #download(): void {
    download(fileName, this.model.files.text, "text/plain");
    this.say(`Saved. Drop ${fileName} on this page to continue elsewhere, or run: tabraft lab run ${fileName}`, true);
  }

  /** Copies a link to all files. `run` adds a test and its seed to the link, as in "test=Backup2B&seed=3&". */
  async copyLink(run = ""): Promise<void> {
    const link = `${at("lab/")}#${run}work=${await pack(this.model.files.list)}`;
    const held = run ? "your files, this test and its seed" : "all of your files";
    if (await copy(link)) this.say(`The link is copied. It contains ${held} (${link.length} characters).`, true);
    else this.say("This browser does not allow copying. Save your work as a file instead.");
  }
}
