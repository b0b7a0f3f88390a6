// The student's files, and the position in them that the editor shows.

import { Emitter } from "../../ui/emitter";
import { serviceIn } from "../compile/packages";
import type { SourceFile } from "../../coursework/source";
import { writeArchive } from "../../coursework/archive";

/** A file with its editor state: the cursor and the undo history. */
export interface EditedFile extends SourceFile {
  editor?: unknown;
}

/** A position in a file. Lines and columns count from 1. `length` is the number of characters to select. */
export interface Position {
  file: string;
  line: number;
  column?: number;
  length?: number;
  /** True if the editor must not take the focus. */
  quiet?: boolean;
}

/** The files that make one program, as a list and as one text. */
interface Build {
  list: SourceFile[];
  text: string;
}

/** CodeMirror supports only \n as a line ending. */
const normalizeLineEndings = (text: string) => text.replace(/\r\n?/g, "\n");
/** The debounce interval of Files.settled, in milliseconds. */
const settleDelay = 300;

export class Files {
  /** The files as they were last loaded, with the editor state to restore. */
  loaded: readonly EditedFile[] = [];
  /** The name of the file that is shown. */
  open = "";
  /** True if the files are edited in an external editor, as with `tabraft lab serve`. */
  readOnly = false;
  /** The folder of the active service, or "". Opening one of a service's files makes that service active. */
  service = "";
  /** Emitted when all files have been replaced. */
  readonly replaced = new Emitter();
  /** Emitted when a file's text has changed, or another file is shown. */
  readonly changed = new Emitter();
  readonly settled = new Emitter();
  /** Asks the editor to reveal a position. */
  readonly revealed = new Emitter<Position>();
  #texts = new Map<string, string>();
  #text: string | undefined;
  #builds = new Map<string, Build>();
  /** The file that was shown last in each folder. */
  #lastOpen = new Map<string, string>();
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** `services` lists the folder names that a service can have. */
  constructor(readonly services: readonly string[] = []) {}

  get list(): SourceFile[] {
    return [...this.#texts].map(([name, text]) => ({ name, text }));
  }
  get empty(): boolean {
    return this.#texts.size === 0;
  }
  /** All files as one text. */
  get text(): string {
    return (this.#text ??= writeArchive(this.list));
  }
  /** The files of the Raft alone, as one text. The results of the Raft's tests depend only on this text. */
  get raft(): string {
    return this.buildOf("").text;
  }
  get withoutService(): SourceFile[] {
    return this.buildOf("").list;
  }
  /** The files that are compiled: those of the Raft and of the active service. */
  get active(): Build & { raft: string } {
    return { ...this.buildOf(this.service), raft: this.raft };
  }
  /** The folders of the services that the student has. A folder that contains only subpackages does not count, because
   * it is a library of another service. */
  get present(): string[] {
    const folders = new Set([...this.#texts.keys()].map((name) => name.slice(0, name.lastIndexOf("/"))));
    return this.services.filter((folder) => folders.has(folder));
  }

  /** The active service's folder while one of its files is open, and otherwise "". The task and the tests follow it. */
  get folder(): string {
    return this.folderOf(this.open) && this.service;
  }

  /** Returns the folder of the service to which a file belongs, or "" for a file of the Raft. */
  folderOf(name: string): string {
    return this.services.find((folder) => name.startsWith(`${folder}/`)) ?? "";
  }

  /** Shows a file of a service, or of the Raft for "", unless one is open already. */
  enter(folder: string): void {
    const names = [...this.#texts.keys()].filter((name) => this.folderOf(name) === folder);
    if (folder !== this.folder)
      this.choose(names.find((name) => name === this.#lastOpen.get(folder)) ?? names[0] ?? "");
  }

  /** Returns the files of the Raft, of the service in a folder, and of any other service that it imports. */
  buildOf(service: string): Build {
    let build = this.#builds.get(service);
    if (build) return build;
    const isIn = (folder: string, { name }: SourceFile) => name.startsWith(`${folder}/`);
    const own = this.list.filter((file) => isIn(service, file));
    const needed = (folder: string) => folder === service || own.some(({ text }) => text.includes(`"myraft/${folder}`));
    const list = this.list.filter((file) => this.services.every((folder) => !isIn(folder, file) || needed(folder)));
    this.#builds.set(service, (build = { list, text: writeArchive(list) }));
    return build;
  }

  /** Makes a service the one that is compiled and tested, or none for "", unless another service's file is open. */
  activate(folder: string): void {
    if (folder === this.service || (folder !== "" && !this.present.includes(folder))) return;
    this.service = folder;
    this.#change();
  }

  read(name: string): string | undefined {
    return this.#texts.get(name);
  }

  replace(files: readonly EditedFile[], open = "", readOnly = false): void {
    this.loaded = files.map((file) => ({ ...file, text: normalizeLineEndings(file.text) }));
    this.readOnly = readOnly;
    this.#texts = new Map(this.loaded.map(({ name, text }) => [name, text]));
    this.open = this.#texts.has(open) ? open : (files[0]?.name ?? "");
    if (!this.present.includes(this.service)) this.service = serviceIn(this.list, this.present);
    this.#update();
    this.replaced.emit();
    this.#change();
  }

  /** Replaces the text of a file, or adds the file. The change can be undone in the editor. */
  write(name: string, written: string): void {
    const text = normalizeLineEndings(written);
    if (this.#texts.get(name) === text) return;
    this.#texts.set(name, text);
    this.service ||= this.folderOf(name);
    this.#change();
  }

  /** Sets all files. Unlike after replace, those that stay keep their cursors and undo histories. */
  update(files: readonly SourceFile[]): void {
    const renamed = files.find(({ name, text }) => !this.#texts.has(name) && text === this.read(this.open));
    const sibling = files.find(({ name }) => this.folderOf(name) === this.folderOf(this.open));
    this.#texts = new Map(files.map(({ name, text }) => [name, text]));
    if (!this.#texts.has(this.open)) this.open = (renamed ?? sibling ?? files[0])?.name ?? "";
    this.#change();
  }

  rename(from: string, to: string): void {
    this.update(this.list.map(({ name, text }) => ({ name: name === from ? to : name, text })));
  }

  remove(name: string): void {
    this.update(this.list.filter((file) => file.name !== name));
  }

  /** Shows a file. */
  choose(name: string): void {
    if (name === this.open || !this.#texts.has(name)) return;
    this.#lastOpen.set(this.folder, this.open);
    this.open = name;
    this.activate(this.folderOf(name) || this.service);
    this.changed.emit();
  }

  /**
   * Returns the student's file to which a path in a stack trace refers. The path may have more or fewer leading folders
   * than the file's name.
   */
  resolve(file: string): string | undefined {
    const names = this.active.list.map(({ name }) => name);
    return (
      names.find((known) => file === known || file.endsWith(`/${known}`)) ??
      names.find((known) => known.endsWith(`/${file}`))
    );
  }

  /** Like reveal, but position.file may be a path from a stack trace: see resolve. */
  show(position: Position): void {
    const file = this.resolve(position.file);
    if (file) this.reveal({ ...position, file });
  }

  /** Shows a position, and puts the cursor there. */
  reveal(position: Position): void {
    this.choose(position.file);
    this.revealed.emit(position);
  }

  #update(): void {
    this.#text = undefined;
    this.#builds.clear();
    const preferred = [this.folderOf(this.open), this.service].find((folder) => this.present.includes(folder));
    this.service = preferred ?? "";
  }

  #change(): void {
    this.#update();
    this.changed.emit();
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.settled.emit(), settleDelay);
  }
}
