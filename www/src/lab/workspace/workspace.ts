// The workspace stores the student's work, and keeps its earlier versions. It does not use the DOM, so it is tested in
// Node. in-browser.ts connects it to a tab.

import type { Version } from "../../coursework/work-database";
import { personal, recordOf } from "../../membership/person";
import { remembered, rememberedInTab, rememberInTab } from "../../platform/web-storage";
import { Emitter } from "../../ui/emitter";
import { packagesImportedBy, serviceIn } from "../compile/packages";
import type { EditedFile } from "../editor/files";
import { causeOf, NewerData } from "../../platform/indexed-db";
import { type LinkedCode, unedited, withLink } from "./linked-code";
import { displacedService } from "./migrate";
import type { Model } from "../model";
import { Notices } from "./notices";
import { partOf } from "../../coursework/services";
import { folderOf, type SourceFile } from "../../coursework/source";
import { withGapsNote, writeArchive } from "../../coursework/archive";
import { endedSitting } from "./sittings";
import { Sync } from "./sync";
import { leaveUnsaved, migrateStash, readUnsaved, storeUnsaved, unsavedKey, unsavedKeys } from "./unsaved";
import { fileOfMake } from "./whole-raft";
import { type Backup, fromLink, type Store } from "./work-store";
import type { Stored, Work } from "./stored-work";
import type { Lab } from "../../coursework/protocol";

/** A failed save is retried after this many milliseconds. */
const retryAfter = 5000;
/** The personal sessionStorage key that is set until the student dismisses the notice about a link. */
const linkNoticeKey = "tabraft/link-notice";
/** Names the earlier version that a link has replaced. */
const beforeLink = "before a link was opened";
export const previousWork = "Your previous work is under File, Earlier versions.";

/** Files that replace the student's. `gaps` has the gaps from which they began, if there is a record of that. */
export interface GivenFiles {
  files: readonly SourceFile[];
  gaps?: readonly number[] | undefined;
  /** The folders whose code is not known to be the student's: see outside.ts. */
  outside?: readonly string[] | undefined;
}

/** What the workspace needs of its tab. */
export interface Tab {
  /** See WorkStore for the arguments. */
  openStore(lost: (hasCopy: boolean) => void, sawWork: () => boolean): Store;
  /** Returns the files with their cursors and undo histories. */
  editedFiles(): EditedFile[];
  readArchive(text: string): Promise<SourceFile[]>;
  reload(): void;
  /** The page shows a served folder, so nothing is stored. */
  showsFolder: boolean;
}

export class Workspace {
  /** The folder that `tabraft lab serve` serves, whose files are edited in an external editor. Otherwise "". */
  folder = "";
  readonly notices = new Notices();
  /** The earlier versions, the newest first. */
  versions: Version[] = [];
  readonly versionsChanged = new Emitter();
  /** Emitted with what was stored, of which the other tabs must be told. */
  readonly stored = new Emitter<"work" | "version">();
  /** Emitted when the first edit since the page loaded is about to be stored. */
  readonly firstEdited = new Emitter();
  /** Emitted with earlier files that the student wants to compare with the present ones. */
  readonly compared = new Emitter<{ title: string; files: SourceFile[] }>();
  readonly #tab: Tab;
  readonly #store: Store;
  readonly #sync: Sync;
  /** True from the end of open() until the page unloads. */
  #isOpen = false;
  /** The value of #state when it was last stored, or taken over from another tab. */
  #storedState = "";
  /** The id of the latest conflict that this page knows. */
  #conflict: number | undefined;
  /** The files as they were loaded, until firstEdited has been emitted. */
  #uneditedText: string | undefined;
  /** The latest save that was asked for, and the one that has yet to begin. Only one save is in flight at a time. */
  #saving = Promise.resolve();
  #nextSave: { always: boolean } | undefined;
  #retryTimer: ReturnType<typeof setTimeout> | undefined;
  /** When all files were last replaced, and the notice that was shown then. */
  #replaced: Work["replaced"];
  #linked: LinkedCode = {};
  #explainedSaving = false;

  constructor(
    readonly model: Model,
    readonly lab: Pick<Lab, "starts" | "services" | "tests">,
    tab: Tab,
  ) {
    this.#tab = tab;
    this.#store = tab.openStore(
      (hasCopy) => this.#reportLoss(hasCopy),
      () => this.#sync.known.firstSave !== undefined,
    );
    this.#sync = new Sync(this.#store, {
      work: () => this.#work,
      showMarks: (marks) => model.outside.merge(marks),
      show: (files, stored) => this.#takeOver(files, stored),
      endedSitting: (stored) => endedSitting(stored, lab),
      versionsAdded: () => this.#announceVersions(),
    });
    model.files.changed.on(() => this.#changed());
    model.runs.ended.on(() => this.#changed());
    model.gaps.changed.on(() => this.#changed());
    model.outside.changed.on(() => this.#changed());
    model.outside.changed.on(() => this.#drawLinkNotice());
  }

  get #work(): Work {
    const { files, runs, gaps } = this.model;
    return {
      files: this.#tab.editedFiles(),
      open: files.open,
      service: files.service,
      results: runs.results,
      gaps: gaps.kept,
      selected: runs.selected?.test.id ?? "",
      ...(this.#replaced && { replaced: this.#replaced }),
      linked: this.#linked,
      outside: this.model.outside.marks,
    };
  }

  /** Loads and shows the stored work. Resolves to true on the first visit. */
  async open(): Promise<boolean> {
    const { files } = this.model;
    migrateStash();
    this.#drawLinkNotice();
    try {
      // If a closed tab's edits cannot be stored, they wait for the next save.
      for (const key of unsavedKeys()) await this.#storeUnsaved(key).catch(() => {});
      const stored = await this.#store.read();
      if (stored) {
        this.#show(stored);
        this.#sync.setBase(stored.files, stored);
        this.#storedState = this.#state;
      }
      await this.#loadVersions();
    } catch (error) {
      this.#reportStorageError(error);
    }
    if (unsavedKeys().length > 0) this.#continueUnsaved();
    const first = files.empty;
    if (first) {
      files.replace(this.lab.starts[0]!.files);
      this.#sync.setBase(files.list);
    }
    const leftBehind = first && this.versions[0]?.leftBehind;
    if (leftBehind) await this.restore(this.versions[0]!);
    this.#uneditedText = files.text;
    this.#isOpen = true;
    this.#changed();
    return first && !leftBehind;
  }

  /** Goes on with the edits that a closed page has left, which the database cannot take at present. */
  #continueUnsaved(): void {
    const left = unsavedKeys().map(readUnsaved).find(Boolean);
    if (!left) return;
    this.#show(left.work);
    this.#sync.known = left.known;
  }

  /** Call it when the page is closed or left. There may be no time for a transaction after that. */
  unload(): void {
    this.#isOpen = false;
    const { files } = this.model,
      { known } = this.#sync;
    if (this.#tab.showsFolder || files.empty) return;
    const isBehind = this.#state !== this.#storedState && !this.notices.isStorageFailing;
    if (files.text !== known.text || isBehind) leaveUnsaved({ work: this.#work, known });
  }

  /** Call it when the page returns from the browser's cache. */
  resume(): void {
    this.#isOpen = !this.#tab.showsFolder;
    const { known } = this.#sync;
    // Another tab has stored what this page had left.
    if (known.left && remembered(unsavedKey(known)) === null) {
      this.#sync.known = { ...known, base: known.left.files, text: writeArchive(known.left.files) };
    }
  }

  /** Call it when another tab has changed localStorage. */
  async followStorage(): Promise<void> {
    if (!this.#isOpen) return;
    this.#drawLinkNotice(); // the guest may have joined a class
    if (unsavedKeys().length > 0) await this.persist();
  }

  #show(work: Work): void {
    this.model.outside.merge(work.outside);
    this.model.files.replace(work.files, work.open);
    if (work.service !== undefined) this.model.files.activate(work.service);
    this.model.runs.restore(work.results, work.selected);
    this.model.gaps.restore(work.gaps);
    this.#replaced = work.replaced;
    this.#linked = work.linked;
  }

  #changed(): void {
    if (this.#isOpen && !this.folder) void this.persist();
  }

  /** Replaces all files, unless they cannot be kept as an earlier version. */
  async #replace(given: () => GivenFiles, why: string, words: string): Promise<Backup> {
    const backup = await this.keepVersion(why);
    if (backup !== "refused") this.#replaceKept(given(), words, backup);
    return backup;
  }

  #replaceKept({ files, gaps, outside = [] }: GivenFiles, words: string, backup: Backup): void {
    this.model.files.replace(files, fileOfMake(files));
    this.model.runs.clear();
    this.model.gaps.begin(gaps);
    this.markOutside(outside, backup);
    this.#linked = {};
    this.#sayReplaced(words, backup);
    this.#showLinkNotice(false);
  }

  /** Sets the marked folders. `backup` says what has just become of the student's own code. */
  markOutside(folders: readonly string[], backup: Backup): void {
    this.model.outside.set(folders, backup === "kept" ? this.versions[0]!.at : 0);
  }

  /** Returns the folders of some files. */
  foldersOf(list: readonly SourceFile[]): string[] {
    return [...new Set(list.map(({ name }) => this.model.files.folderOf(name)))];
  }

  /**
   * Replaces the Raft, along with any services that `given` includes. The student's other services are kept, with the
   * packages that they import, but are inactive until they are opened.
   */
  async replaceRaft(
    { files: given, gaps: known = [], outside = [] }: GivenFiles,
    why: string,
    words: string,
    notes: readonly string[] = [],
  ): Promise<Backup> {
    if (given.length === 0) throw new Error("it contains no files");
    const { files, gaps } = this.model,
      folders = this.#servicesBesides(given);
    const kept = () => {
      const edited = this.#tab.editedFiles(),
        services = edited.filter(({ name }) => folders.includes(files.folderOf(name))),
        needed = packagesImportedBy(services, edited),
        isMissing = (folder: string) => !given.some(({ name }) => folderOf(name) === folder);
      return edited.filter(
        (file) => services.includes(file) || (needed.has(folderOf(file.name)) && isMissing(folderOf(file.name))),
      );
    };
    const keptGaps = folders.flatMap((folder) => gaps.stepsIn(folder).map(({ number }) => number));
    const marked = () => [
      ...this.foldersOf(given).filter((folder) => outside.includes(folder)),
      ...folders.filter((folder) => this.model.outside.folders.includes(folder)),
    ];
    const all = () => ({ files: [...given, ...kept()], gaps: [...known, ...keptGaps], outside: marked() }),
      backup = await this.#replace(all, why, words);
    if (backup === "refused") return backup;
    if (folders.includes(files.folder)) gaps.resume("");
    if (folders.includes(files.service)) files.activate(serviceIn(given, files.services));
    if (folders.length + notes.length > 0) this.#sayKept([this.notices.current?.words, ...notes].join(" "), folders);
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

  /** Shows a notice, and offers to remove the kept services, which may not fit the new Raft. */
  #sayKept(words: string, folders: readonly string[]): void {
    if (folders.length === 0) return this.notices.sayUntilDismissed(words);
    const list = new Intl.ListFormat("en").format(folders.map((folder) => `${folder}/`));
    const others = () =>
      this.#tab.editedFiles().filter(({ name }) => !folders.includes(this.model.files.folderOf(name)));
    const remove = async () => {
      const outside = this.model.outside.folders.filter((folder) => !folders.includes(folder));
      const rest = () => ({ files: others(), gaps: this.model.gaps.kept.known, outside });
      const linked = this.#linked;
      await this.#replace(rest, `with ${list}`, `The files in ${list} were removed.`);
      this.#linked = linked;
      await this.model.gaps.checkOpened(others());
    };
    this.notices.say(
      `${words} Your files in ${list} were kept.`,
      false,
      { ...this.notices.dismiss, label: "Keep them" },
      { label: "Remove them", run: remove },
    );
  }

  /** Replaces the Raft by one of the lab's starts: 0 is the Raft with gaps, and 1 the skeleton. */
  async startOver(start: number): Promise<void> {
    const { title, files } = this.lab.starts[start]!;
    const { runs } = this.model;
    const backup = await this.replaceRaft({ files }, `before ${title}`, "You have started over.");
    if (backup !== "refused") runs.choose(runs.parts[0]!);
  }

  async openLink(given: GivenFiles): Promise<Backup> {
    if (this.#tab.showsFolder) {
      this.#keepFolder();
      return "not needed";
    }
    const { files } = this.model,
      linked = unedited(this.#linked, files),
      isGiven = (folder: string) => given.files.some(({ name }) => files.folderOf(name) === folder),
      replaced = ["", ...files.present.filter(isGiven)];
    const why = replaced.every((folder) => folder in linked) ? fromLink : beforeLink,
      backup = await this.replaceRaft(
        { ...given, outside: this.foldersOf(given.files) },
        why,
        "This code came from a link.",
      );
    if (backup === "kept") {
      this.#linked = withLink(linked, replaced, files, this.versions.find((version) => version.why === why)!.at);
      this.#sayKept("", this.#servicesBesides(given.files));
      this.#showLinkNotice(true);
    }
    return backup;
  }

  /** Says that a link's code was not opened. The notice for the folder's next save must not replace this one. */
  #keepFolder(): void {
    const words = `The link has other code than ${this.folder}. This page keeps showing and testing your files.`;
    this.notices.sayOfLink(words, { label: "Dismiss", run: () => this.#showLinkNotice(false) });
  }

  /** Brings back the student's own code in each folder that links have replaced. */
  #undoLink(): Promise<void> {
    // An older version of this page kept no record of its link.
    const own = Object.entries(this.#linked).map(([folder, { own }]) => [folder, own] as const);
    const unrecorded = this.versions.find(({ why }) => why === beforeLink)?.at ?? -1;
    return this.#bringBack({ "": unrecorded, ...Object.fromEntries(own) });
  }

  /** Replaces some folders by what earlier versions have in them. `own` is as in Marks. */
  async #bringBack(own: Readonly<Record<string, number>>): Promise<void> {
    const { files, gaps } = this.model,
      restored: SourceFile[] = [],
      known: number[] = [],
      outside = this.model.outside.folders.filter((folder) => !(folder in own));
    for (const [folder, time] of Object.entries(own).filter(([one]) => one === "" || files.services.includes(one))) {
      const version = this.versions.find(({ at }) => at === time);
      if (time !== 0 && !version) return this.notices.say("That version is no longer among File, Earlier versions.");
      const earlier = version ? await this.#filesOf(version) : [];
      if (!earlier) return;
      const inFolder = earlier.filter(({ name }) => files.folderOf(name) === folder);
      restored.push(...(inFolder.length > 0 ? inFolder : (this.lab.services[folder] ?? this.lab.starts[0]!).files));
      known.push(...(version?.gaps ?? []));
      if (version?.outside?.includes(folder)) outside.push(folder);
    }
    const others = files.list.filter(({ name }) => !(files.folderOf(name) in own));
    for (const folder of ["", ...files.present].filter((folder) => !(folder in own)))
      known.push(...gaps.stepsIn(folder).map(({ number }) => number));
    await this.#restoreFiles({ files: [...restored, ...others], gaps: known, outside });
  }

  #showLinkNotice(shown: boolean): void {
    rememberInTab(personal(linkNoticeKey), shown ? "shown" : "");
    this.#drawLinkNotice();
  }

  /** A link replaces the work without asking, so neither another notice nor a reload removes this one. */
  #drawLinkNotice(): void {
    const { outside } = this.model;
    const dismiss = () => this.#showLinkNotice(false);
    if (recordOf() && outside.folders.length > 0) {
      const claim = () => {
        outside.set([]);
        dismiss();
      };
      this.notices.sayOfLink(
        "This code was opened from elsewhere, so it counts as your progress only if you say that it is yours.",
        { label: "This is my work", run: claim },
        { label: "Back to my code", run: () => this.#bringBack(outside.marks!.own) },
      );
      return;
    }
    this.notices.sayOfLink(
      rememberedInTab()[personal(linkNoticeKey)] ? `This code came from a link. ${previousWork}` : "",
      { label: "Restore it", run: () => this.#undoLink() },
      { label: "Dismiss", run: dismiss },
    );
  }

  /** Adds a service beside the other files. */
  async addService(folder: string): Promise<void> {
    const recovered = await this.#recoverService(folder);
    if (!this.model.files.present.includes(folder))
      this.#putService(folder, recovered ?? this.lab.services[folder]!.files);
    if (recovered) this.notices.say("Your earlier work on this part was restored from File, Earlier versions.", true);
  }

  /** Returns the files of a service that an older version of this page set aside when it opened another service. */
  async #recoverService(folder: string): Promise<SourceFile[] | undefined> {
    const version = displacedService(this.versions, folder);
    const files = version && (await this.#tab.readArchive(version.archive).catch(() => undefined));
    return files?.filter(({ name }) => name.startsWith(`${folder}/`));
  }

  /** Sets the files of one service. All other files keep their text and their undo history. */
  #putService(folder: string, given: readonly SourceFile[]): void {
    const others = this.#tab.editedFiles().filter(({ name }) => !given.some((file) => file.name === name));
    const kept = others.filter(
      ({ name }) => !this.model.files.present.includes(folder) || !name.startsWith(`${folder}/`),
    );
    this.model.files.replace([...kept, ...given], given[0]!.name);
  }

  /** Resets a service to its starter files. */
  async resetService(folder: string): Promise<Backup> {
    const part = partOf(this.lab.services, folder),
      backup = await this.keepVersion(`before part ${part} was reset`);
    if (backup === "refused") return backup;
    this.#putService(folder, this.lab.services[folder]!.files);
    for (const test of this.model.runs.ofService(folder)) test.clear();
    this.model.outside.set(this.model.outside.folders.filter((marked) => marked !== folder));
    this.#sayReplaced(`Part ${part} was reset.`, backup);
    return backup;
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
      this.notices.sayFailure(
        `Your files were not changed, because this browser cannot keep a version of them: ${causeOf(error)}. ` +
          "Choose “Save as a file” in the menu, and try again when the storage works.",
      );
      return "refused";
    }
  }

  /** Stores the files that have passed a part. */
  async keepPassedVersion(part: string, archive: string): Promise<void> {
    const version = { at: Date.now(), why: `when part ${part} passed`, archive, part };
    await this.#addVersion(version).catch((error: unknown) => this.#reportStorageError(error));
  }

  async #addVersion(version: Version): Promise<void> {
    await this.#store.addVersion({ ...version, gaps: this.model.gaps.kept.known, outside: this.model.outside.folders });
    this.stored.emit("version");
    await this.#loadVersions();
  }

  #announceVersions(): void {
    void this.refreshVersions();
    this.stored.emit("version");
  }

  /** Reads the list of versions again. If that fails, the next version retries. */
  refreshVersions(): Promise<void> {
    return this.#loadVersions().catch(() => {});
  }

  async #loadVersions(): Promise<void> {
    this.versions = await this.#store.versions();
    this.versionsChanged.emit();
  }

  async restore(version: Version): Promise<void> {
    const files = await this.#filesOf(version);
    if (files) await this.#restoreFiles({ files, gaps: version.gaps, outside: version.outside });
  }

  async #restoreFiles(given: GivenFiles): Promise<void> {
    await this.replaceRaft(given, "before an earlier version", "This is the earlier version.");
  }

  /** Shows the changes since a version. */
  async compare(version: Version): Promise<void> {
    const files = await this.#filesOf(version);
    const reason = version.sitting ? `of ${new Date(version.at).toLocaleString()}` : version.why;
    const since = version.part ? `part ${version.part} passed` : `the version ${reason}`;
    if (files) this.compared.emit({ title: `Changes since ${since}`, files });
  }

  #filesOf({ archive }: Version): Promise<SourceFile[] | void> {
    return this.#tab
      .readArchive(archive)
      .catch((error: unknown) => this.notices.say(`This version cannot be opened now: ${(error as Error).message}.`));
  }

  #sayReplaced(words: string, backup: Backup): void {
    this.#replaced = { at: Date.now(), words };
    this.notices.say(backup === "kept" ? `${words} ${previousWork}` : words, true);
  }

  /** The work apart from its files, for noticing whether it has changed. */
  get #state(): string {
    const { files, runs, gaps, outside } = this.model;
    return JSON.stringify([files.open, files.service, runs.results, runs.selected?.test.id, gaps.kept, outside.marks]);
  }

  /** Takes over other tabs' changes, and saves the work if it has changed or `always` is true. */
  persist(always = false): Promise<void> {
    if (!this.#nextSave) {
      const next = (this.#nextSave = { always });
      this.#saving = this.#saving.then(() => {
        this.#nextSave = undefined;
        return this.#save(next.always);
      });
    }
    this.#nextSave.always ||= always;
    return this.#saving;
  }

  async #save(always: boolean): Promise<void> {
    clearTimeout(this.#retryTimer);
    const { files } = this.model,
      state = this.#state;
    if (this.#tab.showsFolder || files.empty) return;
    if (this.#uneditedText !== undefined && files.text !== this.#uneditedText) {
      this.#uneditedText = undefined;
      this.firstEdited.emit();
    }
    const save = () => this.#sync.run(always || state !== this.#storedState);
    try {
      // If a closed tab's edits cannot be stored, they wait for the next save, and do not hold up this one.
      for (const key of unsavedKeys()) await this.#storeUnsaved(key).catch(() => {});
      const saved = await save().catch(save); // the transaction of a frozen page is aborted
      if (!saved) return;
      this.#storedState = state;
      this.stored.emit("work");
      if (this.notices.isStorageFailing) {
        this.notices.isStorageFailing = false;
        this.notices.say("");
      }
      this.#sayConflict(saved);
    } catch (error) {
      this.#reportStorageError(error);
      this.#retryTimer = setTimeout(() => void this.persist(true), retryAfter);
    }
  }

  async #storeUnsaved(key: string): Promise<void> {
    await storeUnsaved(key, this.#store, this.#sync.page);
    this.stored.emit("work");
  }

  /** Shows the files after a merge with another tab's work. This tab keeps its open file, its gap and its test. */
  #takeOver(merged: SourceFile[], stored: Stored): void {
    const { files, runs, gaps, debug } = this.model,
      { replaced } = stored;
    if (replaced && replaced.at > (this.#replaced?.at ?? 0)) {
      this.#show({ ...stored, files: merged });
      this.notices.say(`Another tab has replaced your files. It reported: “${replaced.words}” ${previousWork}`);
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
    const loading = this.refreshVersions();
    const compare = async () => {
      await loading;
      const version = this.versions.find((each) => each.conflict === conflict.id);
      if (version) await this.compare(version);
    };
    this.notices.say(
      `Two tabs changed ${conflict.files.join(", ")} at once. The other text is under File, Earlier versions.`,
      false,
      { label: "Compare", run: compare },
      this.notices.dismiss,
    );
  }

  #reportLoss(hasCopy: boolean): void {
    const hasFiles = !this.model.files.empty;
    this.notices.setLoss(hasCopy ? "restored" : hasFiles ? "open" : "gone");
    this.#announceVersions();
  }

  #reportStorageError(error: unknown): void {
    this.notices.isStorageFailing = true;
    if (error instanceof NewerData) {
      this.notices.say(
        `This page cannot open your stored work: ${error.message}. ` +
          "Changes made here are not stored, so choose “Save as a file” before you leave.",
        false,
        { label: "Reload", run: () => this.#tab.reload() },
      );
      return;
    }
    const advice = "Choose “Save as a file” in the menu before you leave.";
    this.notices.say(`This browser cannot store your work: ${causeOf(error)}. ${advice}`);
  }

  /** Handles Ctrl-S. Students press it all the time, so the notice about automatic saving appears only once. */
  async save(): Promise<void> {
    await this.persist();
    if (this.notices.isStorageFailing || this.#explainedSaving) return;
    this.#explainedSaving = true;
    this.notices.say(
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
}
