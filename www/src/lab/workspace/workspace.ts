// The workspace stores the student's work in the browser, and keeps its earlier versions.

import { button, download, h, set } from "../../ui/dom";
import { rememberedInTab, rememberInTab } from "../../platform/web-storage";
import { copyWhenReady } from "../../ui/clipboard";
import { at } from "../../ui/site";
import { servePlan } from "../../membership/disclosure";
import { Emitter } from "../../ui/emitter";
import { freshStart, noteCodeSetAside } from "../../ui/progress";
import { packagesImportedBy, serviceIn } from "../compile/packages";
import { showChanges } from "../editor/changes";
import type { CodeEditor } from "../editor/code-editor";
import { causeOf, NewerData } from "../../platform/indexed-db";
import { follow } from "./follow";
import { showIntroduction } from "../gaps/introduction";
import { type LinkedCode, unedited, withLink } from "./linked-code";
import { lossNotice } from "./loss-notice";
import { displacedService } from "./migrate";
import type { Model } from "../model";
import { folderOfGap, guidedServices, partOf } from "../../coursework/services";
import type { Reader } from "./reader";
import { folderOf, type SourceFile } from "../../coursework/source";
import { pack, withGapsNote, writeArchive } from "./work";
import { endedSitting } from "./sittings";
import { Sync } from "./sync";
import { fileOfMake } from "./whole-raft";
import { type Backup, fromLink, stash, stashed, type Version, WorkStore } from "./work-store";
import type { Stored, Work } from "./stored-work";
import type { Lab } from "../../coursework/protocol";
import type { Folder } from "./folder-json";

/** Changes are stored after this many milliseconds. */
const saveAfter = 500;
/** A failed save is retried after this many milliseconds. */
const retryAfter = 5000;
/** A notice that only confirms an action disappears after this many milliseconds. */
const noticeDuration = 8000;
/** The sessionStorage key that is set until the student dismisses the notice about a link. */
const linkNoticeKey = "tabraft/link-notice";
/** Names the earlier version that a link has replaced. */
const beforeLink = "before a link was opened";
export const previousWork = "Your previous work is under File, Earlier versions.";
export const fileName = "myraft.txtar";

/** Files that replace the student's. `gaps` has the gaps from which they began, if there is a record of that. */
export interface GivenFiles {
  files: readonly SourceFile[];
  gaps?: readonly number[] | undefined;
}

/** Reports whether this page displays a folder served by `tabraft lab serve`. */
export function showsFolder(): boolean {
  return location.search === "?folder";
}

export class Workspace {
  /** The folder that `tabraft lab serve` serves, whose files are edited in an external editor. Otherwise "". */
  folder = "";
  #store: WorkStore = new WorkStore(
    (hasCopy) => this.#reportLoss(hasCopy),
    () => this.#sync.known.firstSave !== undefined,
  );
  #lossNotice: HTMLElement | undefined;
  /** The earlier versions, the newest first. */
  versions: Version[] = [];
  readonly versionsChanged = new Emitter();
  #sync = new Sync(this.#store, {
    work: () => this.#work,
    show: (files, stored) => this.#takeOver(files, stored),
    endedSitting: (stored) => endedSitting(stored, this.lab),
    versionsAdded: () => {
      this.#loadVersions().catch(() => {}); // the next version retries
      this.#channel?.postMessage("version");
    },
  });
  /** Tells the other tabs of stored changes. It is closed while the page is in the back/forward cache. */
  #channel: BroadcastChannel | undefined;
  /** The value of #state when it was last stored, or taken over from another tab. */
  #storedState = "";
  /** The id of the latest conflict that this page knows. */
  #conflict: number | undefined;
  /** The files as they were loaded, until an edit has made the page ask for persistent storage. */
  #uneditedText: string | undefined;
  #saveTimer = 0;
  #noticeTimer = 0;
  /** When all files were last replaced, and the notice that was shown then. */
  #replaced: Work["replaced"];
  #linked: LinkedCode = {};
  #storageFailed = false;
  #isStartingAfresh = false;
  #explainedSaving = false;
  #introduced = new Set<string>();
  #noticeText = h("span");
  readonly notice = h("p", { class: "notice-line", role: "status", hidden: true }, this.#noticeText);
  /** A link replaces the work without asking, so neither another notice nor a reload removes this one. */
  readonly linkNotice = h(
    "p",
    { class: "notice-line from-link", role: "status", hidden: showsFolder() || !rememberedInTab()[linkNoticeKey] },
    `This code came from a link. ${previousWork} `,
    button("Restore it", () => void this.#undoLink()),
    " ",
    button("Dismiss", () => this.#showLinkNotice(false)),
  );

  constructor(
    readonly model: Model,
    readonly lab: Pick<Lab, "starts" | "services" | "tests">,
    readonly editor: CodeEditor,
    readonly reader: Reader,
  ) {
    // Browsers discard hidden tabs, so the cursor is stored, too.
    document.addEventListener("visibilitychange", () => void this.#persist(document.hidden));
    for (const type of ["focus", "blur"]) window.addEventListener(type, () => void this.#persist());
    window.addEventListener("pagehide", () => {
      this.#channel?.close();
      this.#channel = undefined;
      if (!showsFolder() && !model.files.empty) stash({ work: this.#work, known: this.#sync.known });
      if (this.#saveTimer) void this.#persist();
    });
    window.addEventListener("pageshow", ({ persisted }) => persisted && this.#listen());
    model.files.changed.on(() => this.#changed());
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
      linked: this.#linked,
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
      const left = stashed();
      if (left) {
        this.#show(left.work);
        this.#sync.known = left.known;
      }
      const stored = await this.#store.read();
      this.#conflict = stored?.conflict?.id;
      if (stored && !left) {
        this.#show(stored);
        this.#sync.setBase(stored.files, stored);
      }
      if (left) await this.#persist();
      await this.#loadVersions();
    } catch (error) {
      this.#reportStorageError(error);
    }
    const { files } = this.model,
      first = files.empty;
    if (first) {
      files.replace(this.lab.starts[0]!.files);
      this.#sync.setBase(files.list);
    }
    this.#uneditedText = files.text;
    this.#listen();
    const isFresh = await this.#startAfresh();
    window.addEventListener("storage", () => void this.#startAfresh());
    return first || isFresh;
  }

  /** Sets the code aside if a new student has chosen to start afresh. Resolves to true if so. */
  async #startAfresh(): Promise<boolean> {
    const { codeOf } = freshStart();
    if (codeOf === "" || this.#isStartingAfresh) return false;
    this.#isStartingAfresh = true;
    const backup = await this.#replace(
      () => this.lab.starts[0]!,
      `by ${codeOf}, before a new student began`,
      "You have started afresh.",
    );
    if (backup === "refused") {
      this.#isStartingAfresh = false;
      return false;
    }
    const words = `You have started afresh. The code of ${codeOf} is under File, Earlier versions.`;
    this.say(backup === "kept" ? words : "", true);
    this.model.gaps.restore({ right: {}, chosen: 0 });
    await this.#persist(true);
    noteCodeSetAside();
    this.#lossNotice?.remove(); // it was about the previous student's work
    this.#isStartingAfresh = false;
    return true;
  }

  #show(work: Work): void {
    this.model.files.replace(work.files, work.open);
    if (work.service !== undefined) this.model.files.activate(work.service);
    this.model.runs.restore(work.results, work.selected);
    this.model.gaps.restore(work.gaps);
    this.#replaced = work.replaced;
    this.#linked = work.linked;
  }

  /** Schedules a save. */
  #changed(): void {
    if (!this.#saveTimer && !this.folder) this.#saveTimer = window.setTimeout(() => void this.#persist(), saveAfter);
  }

  /** Replaces all files, unless they cannot be kept as an earlier version. */
  async #replace(given: () => GivenFiles, why: string, words: string): Promise<Backup> {
    const backup = await this.keepVersion(why);
    if (backup === "refused") return backup;
    const { files, gaps } = given();
    this.model.files.replace(files, fileOfMake(files));
    this.model.runs.clear();
    this.model.gaps.begin(gaps);
    this.#linked = {};
    this.#sayReplaced(words, backup);
    this.#showLinkNotice(false);
    return backup;
  }

  /**
   * Replaces the Raft, along with any services that `given` includes. The student's other services are kept, with the
   * packages that they import, but are inactive until they are opened.
   */
  async replaceRaft(
    { files: given, gaps: known = [] }: GivenFiles,
    why: string,
    words: string,
    notes: readonly string[] = [],
  ): Promise<Backup> {
    if (given.length === 0) throw new Error("it contains no files");
    const { files, gaps } = this.model,
      folders = this.#servicesBesides(given);
    const kept = () => {
      const { edited } = this.editor,
        services = edited.filter(({ name }) => folders.includes(files.folderOf(name))),
        needed = packagesImportedBy(services, edited),
        isMissing = (folder: string) => !given.some(({ name }) => folderOf(name) === folder);
      return edited.filter(
        (file) => services.includes(file) || (needed.has(folderOf(file.name)) && isMissing(folderOf(file.name))),
      );
    };
    const keptGaps = folders.flatMap((folder) => gaps.stepsIn(folder).map(({ number }) => number));
    const all = () => ({ files: [...given, ...kept()], gaps: [...known, ...keptGaps] }),
      backup = await this.#replace(all, why, words);
    if (backup === "refused") return backup;
    if (folders.includes(files.folder)) gaps.resume("");
    if (folders.includes(files.service)) files.activate(serviceIn(given, files.services));
    if (folders.length + notes.length > 0) this.#sayKept([this.notice.textContent, ...notes].join(" "), folders);
    void gaps.checkOpened(given);
    return backup;
  }

  /** Returns the folders of the student's services that `given` does not include. */
  #servicesBesides(given: readonly SourceFile[]): string[] {
    const { files } = this.model;
    const has = (list: readonly SourceFile[], folder: string) =>
      list.some(({ name }) => files.folderOf(name) === folder);
    return files.services.filter((folder) => has(files.list, folder) && !has(given, folder));
  }

  /** Shows a notice that the student needs time to read. Empty words remove the notice. */
  sayUntilDismissed(words: string): void {
    const dismiss = button("Dismiss", () => this.say(""));
    this.say(words, false, " ", dismiss);
  }

  /** Shows a notice, and offers to remove the kept services, which may not fit the new Raft. */
  #sayKept(words: string, folders: readonly string[]): void {
    if (folders.length === 0) return this.sayUntilDismissed(words);
    const list = new Intl.ListFormat("en").format(folders.map((folder) => `${folder}/`));
    const others = () => this.editor.edited.filter(({ name }) => !folders.includes(this.model.files.folderOf(name)));
    const remove = async () => {
      const rest = () => ({ files: others(), gaps: this.model.gaps.kept.known });
      const linked = this.#linked;
      await this.#replace(rest, `with ${list}`, `The files in ${list} were removed.`);
      this.#linked = linked;
      await this.model.gaps.checkOpened(others());
    };
    const keep = button("Keep them", () => this.say(""));
    this.say(
      `${words} Your files in ${list} were kept. `,
      false,
      keep,
      " ",
      button("Remove them", () => void remove()),
    );
  }

  /** Replaces the Raft by one of the lab's starts: 0 is the Raft with gaps, and 1 the skeleton. */
  async startOver(start: number): Promise<void> {
    const { title, files } = this.lab.starts[start]!;
    await this.replaceRaft({ files }, `before ${title}`, "You have started over.");
  }

  async openLink(given: GivenFiles): Promise<Backup> {
    if (showsFolder()) {
      this.#keepFolder();
      return "not needed";
    }
    const { files } = this.model,
      linked = unedited(this.#linked, files),
      isGiven = (folder: string) => given.files.some(({ name }) => files.folderOf(name) === folder),
      replaced = ["", ...files.present.filter(isGiven)];
    const why = replaced.every((folder) => folder in linked) ? fromLink : beforeLink,
      backup = await this.replaceRaft(given, why, "This code came from a link.");
    if (backup === "kept") {
      this.#linked = withLink(linked, replaced, files, this.versions.find((version) => version.why === why)!.at);
      this.#sayKept("", this.#servicesBesides(given.files));
      this.#showLinkNotice(true);
    }
    return backup;
  }

  /** Says that a link's code was not opened. The notice for the folder's next save must not replace this one. */
  #keepFolder(): void {
    const words = `The link has other code than ${this.folder}. This page keeps showing and testing your files. `;
    this.linkNotice.replaceChildren(
      words,
      button("Dismiss", () => this.#showLinkNotice(false)),
    );
    this.linkNotice.hidden = false;
  }

  /** Brings back the student's own code in each folder that links have replaced. */
  async #undoLink(): Promise<void> {
    const { files, gaps } = this.model,
      linked = this.#linked,
      own: SourceFile[] = [],
      known: number[] = [];
    for (const folder of new Set(["", ...Object.keys(linked)])) {
      // An older version of this page kept no record of its link.
      const isOwn = ({ at, why }: Version) => (linked[folder] ? at === linked[folder].own : why === beforeLink),
        version = this.versions.find(isOwn);
      if (!version) return this.say("That version is no longer among File, Earlier versions.");
      const earlier = await this.#filesOf(version);
      if (!earlier) return;
      own.push(...earlier.filter(({ name }) => !linked[folder] || files.folderOf(name) === folder));
      known.push(...(version.gaps ?? []));
    }
    const restored = new Set(own.map(({ name }) => files.folderOf(name))),
      others = files.list.filter(({ name }) => !restored.has(files.folderOf(name)));
    for (const folder of files.present.filter((folder) => !restored.has(folder)))
      known.push(...gaps.stepsIn(folder).map(({ number }) => number));
    await this.#restoreFiles({ files: [...own, ...others], gaps: known });
  }

  #showLinkNotice(shown: boolean): void {
    this.linkNotice.hidden = !shown;
    rememberInTab(linkNoticeKey, shown ? "shown" : "");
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
    if (steps.length === 0 || steps.some(({ answered }) => answered) || this.#introduced.has(folder)) return;
    this.#introduced.add(folder);
    showIntroduction(folder);
  }

  /** Follows the lab's links to a gap (#gap=12) or to a part (#part=E). It never replaces a file. */
  async goTo(gap: number, part: string | undefined): Promise<void> {
    const { services } = this.lab;
    const { gaps, debug } = this.model;
    const folder = guidedServices(services).find((service) => service.part === part)?.folder;
    if ((gap > 0 || part) && debug.active) debug.close();
    if (folder) await this.openService(folder);
    else if (folderOfGap(services, gap)) await this.openService(folderOfGap(services, gap), gap);
    else if (gaps.stepsIn("").some(({ number }) => number === gap)) gaps.go(gap);
    else if (gap > 0) this.say(`Your Raft has no gap ${gap}, so continue with your own code.`, true);
    else if (part) gaps.goToPart(part);
  }

  /** Returns the files of a service that an older version of this page set aside when it opened another service. */
  async #recoverService(folder: string): Promise<SourceFile[] | undefined> {
    const version = displacedService(this.versions, folder);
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
  async startService(folder: string): Promise<void> {
    if (this.model.files.present.includes(folder)) {
      const part = partOf(this.lab.services, folder),
        backup = await this.keepVersion(`before part ${part} was reset`);
      if (backup === "refused") return;
      this.#putService(folder, this.lab.services[folder]!.files);
      for (const test of this.model.runs.ofService(folder)) test.clear();
      this.#sayReplaced(`Part ${part} was reset.`, backup);
    }
    await this.openService(folder);
  }

  /** Stores the current files as an earlier version. Whatever overwrites or deletes work must wait for this. */
  async keepVersion(why: string): Promise<Backup> {
    const { files } = this.model;
    try {
      for (;;) {
        const archive = files.text;
        if (this.lab.starts.some((start) => writeArchive(start.files) === archive)) return "not needed";
        await this.#addVersion({ at: Date.now(), why, archive });
        if (archive === files.text) return "kept"; // otherwise an edit has arrived meanwhile
      }
    } catch (error) {
      this.say(
        `Your files were not changed, because this browser cannot keep a version of them: ${causeOf(error)}. ` +
          "Choose “Save as a file” in the menu, and try again when the storage works.",
      );
      set(this.notice, "data-state", "failed");
      return "refused";
    }
  }

  /** Stores the files that have passed a part. */
  async keepPassedVersion(part: string, archive: string): Promise<void> {
    const version = { at: Date.now(), why: `when part ${part} passed`, archive, part };
    await this.#addVersion(version).catch((error: unknown) => this.#reportStorageError(error));
  }

  async #addVersion(version: Version): Promise<void> {
    await this.#store.addVersion({ ...version, gaps: this.model.gaps.kept.known });
    this.#channel?.postMessage("version");
    await this.#loadVersions();
  }

  async #loadVersions(): Promise<void> {
    this.versions = await this.#store.versions();
    this.versionsChanged.emit();
  }

  async restore(version: Version): Promise<void> {
    const files = await this.#filesOf(version);
    if (files) await this.#restoreFiles({ files, gaps: version.gaps });
  }

  async #restoreFiles(given: GivenFiles): Promise<void> {
    await this.replaceRaft(given, "before an earlier version", "This is the earlier version.");
  }

  /** Shows the changes since a version. */
  async compare(version: Version): Promise<void> {
    const files = await this.#filesOf(version),
      keepVersion = () => this.keepVersion("before changes were reverted");
    const reason = version.sitting ? `of ${new Date(version.at).toLocaleString()}` : version.why;
    const since = version.part ? `part ${version.part} passed` : `the version ${reason}`;
    if (files) showChanges(`Changes since ${since}`, files, this.model.files, keepVersion);
  }

  #filesOf({ archive }: Version): Promise<SourceFile[] | void> {
    return this.reader
      .readText(archive)
      .catch((error: unknown) => this.say(`This version cannot be opened now: ${(error as Error).message}.`));
  }

  #sayReplaced(words: string, backup: Backup): void {
    this.#replaced = { at: Date.now(), words };
    this.say(backup === "kept" ? `${words} ${previousWork}` : words, true);
  }

  /** Shows a notice. If `passing` is true, the notice disappears after a few seconds. */
  say(words: string, passing = false, ...more: (Node | string)[]): void {
    clearTimeout(this.#noticeTimer);
    if (passing)
      this.#noticeTimer = window.setTimeout(() => {
        this.notice.hidden = true;
      }, noticeDuration);
    this.#noticeText.replaceChildren(h("span", {}, words), ...more);
    this.notice.hidden = words === "";
    set(this.notice, "data-passing", passing);
    set(this.notice, "data-state", this.#storageFailed ? "failed" : "good");
  }

  #listen(): void {
    this.#channel = new BroadcastChannel("tabraft-work");
    this.#channel.onmessage = ({ data }) =>
      void (data === "version" ? this.#loadVersions().catch(() => {}) : this.#persist());
  }

  /** The work apart from its files, for noticing whether it has changed. */
  get #state(): string {
    const { files, runs, gaps } = this.model;
    return JSON.stringify([files.open, files.service, runs.results, runs.selected?.test.id, gaps.kept]);
  }

  /** Takes over other tabs' changes, and saves the work if it has changed or `always` is true. */
  async #persist(always = false): Promise<void> {
    clearTimeout(this.#saveTimer);
    this.#saveTimer = 0;
    const { files } = this.model,
      state = this.#state;
    if (showsFolder() || files.empty) return;
    if (this.#uneditedText !== undefined && files.text !== this.#uneditedText) {
      this.#uneditedText = undefined; // not before the first edit, because Firefox asks the student
      navigator.storage?.persist?.().catch(() => {}); // persist() is unavailable over plain HTTP
    }
    const save = () => this.#sync.run(always || state !== this.#storedState);
    try {
      const saved = await save().catch(save); // the transaction of a frozen page is aborted
      if (this.#channel) stash(null); // unless the page is unloading, the stash is obsolete now
      if (!saved) return;
      this.#storedState = state;
      this.#channel?.postMessage("work");
      if (this.#storageFailed) {
        this.#storageFailed = false;
        this.say("");
      }
      this.#sayConflict(saved);
    } catch (error) {
      this.#reportStorageError(error);
      this.#saveTimer ||= window.setTimeout(() => void this.#persist(true), retryAfter);
    }
  }

  /** Shows the files after a merge with another tab's work. This tab keeps its open file, its gap and its test. */
  #takeOver(merged: SourceFile[], stored: Stored): void {
    const { files, runs, gaps, debug } = this.model,
      { replaced } = stored;
    if (replaced && replaced.at > (this.#replaced?.at ?? 0)) {
      this.#show({ ...stored, files: merged });
      this.say(`Another tab has replaced your files. It reported: “${replaced.words}” ${previousWork}`);
    } else {
      files.update(merged);
      if (runs.idle && !debug.active && files.text === writeArchive(stored.files))
        runs.restore(stored.results, runs.selected?.test.id ?? "");
      gaps.merge(stored.gaps);
    }
    this.#storedState = this.#state;
    this.#sayConflict(stored);
  }

  #sayConflict({ conflict }: Stored): void {
    if (!conflict || conflict.id === this.#conflict) return;
    this.#conflict = conflict.id;
    const loading = this.#loadVersions().catch(() => {});
    const compare = async () => {
      await loading;
      const version = this.versions.find((each) => each.conflict === conflict.id);
      if (version) await this.compare(version);
    };
    this.say(
      `Two tabs changed ${conflict.files.join(", ")} at once. The other text is under File, Earlier versions. `,
      false,
      button("Compare", () => void compare()),
      " ",
      button("Dismiss", () => this.say("")),
    );
  }

  #reportLoss(hasCopy: boolean): void {
    this.#lossNotice?.remove();
    const hasFiles = !this.model.files.empty;
    this.#lossNotice = lossNotice(hasCopy ? "restored" : hasFiles ? "open" : "gone", () => this.download());
    this.linkNotice.after(this.#lossNotice);
    this.#loadVersions().catch(() => {}); // the next version retries
    this.#channel?.postMessage("version");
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
    const advice = "Choose “Save as a file” in the menu before you leave.";
    this.say(`This browser cannot store your work: ${causeOf(error)}. ${advice}`);
  }

  async #follow(reloaded: () => void): Promise<void> {
    await new Promise<void>(
      (resolve) =>
        void follow<Folder>(at("lab/files"), (now) => {
          if (!now || now.problem) {
            this.say(now ? now.problem : "The lab's server is not responding. Is tabraft lab serve still running?");
            return;
          }
          const isFirst = this.folder === "";
          this.folder = now.folder;
          servePlan(now.tells ?? []);
          this.model.files.replace(now.files, this.model.files.open, true);
          this.say(`Showing the files in ${now.folder}. Edit them in your own editor: every save is compiled here.`);
          if (isFirst) void this.model.gaps.checkOpened(now.files);
          resolve();
          reloaded();
        }),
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

  /** The text of a saved file. */
  get archive(): string {
    return withGapsNote(this.model.files.text, this.model.gaps.unmarked);
  }

  download(): void {
    download(fileName, this.archive, "text/plain");
    this.say(`Saved. Drop ${fileName} on this page to continue elsewhere, or run: tabraft lab run ${fileName}`, true);
  }

  /** Copies a link to all files. `run` adds a test and its seed to the link, as in "test=Backup2B&seed=3&". */
  async copyLink(run = ""): Promise<void> {
    const { files, gaps } = this.model,
      known = gaps.unmarked.length > 0 ? `known=${gaps.unmarked.join(",")}&` : "";
    const link = pack(files.list).then((work) => `${at("lab/")}#${run}${known}work=${work}`);
    const held = run ? "your files, this test and its seed" : "all of your files";
    if (await copyWhenReady(link))
      this.say(`The link is copied. It contains ${held} (${(await link).length} characters).`, true);
    else this.say("This browser does not allow copying. Save your work as a file instead.");
  }
}
