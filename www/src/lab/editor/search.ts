// Searches all of the student's files, or lists the references to a name.

import { button, h, onKey, say } from "../../ui/dom";
import { count } from "../../ui/labels";
import type { Files, Position } from "./files";
import type { SourceFile } from "../../coursework/source";

/** The maximum number of matches listed. */
const maxMatches = 200;

type Match = Required<Omit<Position, "quiet">> & { text: string };

/** Returns the first match in each line, ignoring case, with the text of its line. */
export function findInFiles(files: readonly SourceFile[], query: string): Match[] {
  if (query === "") return [];
  const pattern = new RegExp(query.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"), "i");
  return files.flatMap(({ name, text: all }) =>
    all.split("\n").flatMap((text, i) => {
      const at = text.search(pattern);
      return at < 0 ? [] : [{ file: name, line: i + 1, column: at + 1, length: query.length, text }];
    }),
  );
}

export class SearchPanel {
  #query = h("input", { type: "search", placeholder: "Search in all files", "aria-label": "Search in all files" });
  #status = h("span", { role: "status" });
  #matches = h("ol", { translate: "no" });
  /** The references that are listed instead of the matches of the query, with the text of their lines. */
  #references: Match[] | undefined;
  readonly element: HTMLElement;

  /** `closed` is called after the student has closed the panel. */
  constructor(
    readonly files: Files,
    closed: () => void,
  ) {
    const close = () => {
      this.element.hidden = true;
      closed();
    };
    const bar = h("div", {}, this.#query, this.#status, button("Close", close, { class: "quiet" }));
    this.element = h("div", { class: "file-search", role: "search", hidden: true }, bar, this.#matches);
    this.#query.spellcheck = false;
    this.#query.addEventListener("input", () => {
      this.#references = undefined;
      this.#draw();
    });
    files.settled.on(() => this.#draw());
    onKey(this.element, (event) => {
      const stops = [this.#query, ...this.#matches.querySelectorAll("button")],
        at = stops.findIndex((stop) => stop === event.target);
      if (event.key === "Escape") close();
      else if (event.key === "ArrowDown") stops[at + 1]?.focus();
      else if (event.key === "ArrowUp") stops[at - 1]?.focus();
      else if (event.key === "Enter" && at === 0) stops[1]?.click();
      else return;
      event.preventDefault();
      event.stopPropagation(); // the debugger also binds these keys
    });
  }

  /** Opens the panel with a query, or with the previous query if `query` is empty. */
  open(query: string, references?: readonly Omit<Match, "length" | "text">[]): void {
    this.#references = references?.map((at) => ({
      ...at,
      length: query.length,
      text: this.#lines(at.file)[at.line - 1] ?? "",
    }));
    this.element.hidden = false;
    this.#query.value = query || this.#query.value;
    this.#draw();
    this.#query.focus();
    this.#query.select();
  }

  #lines(file: string): string[] {
    return this.files.read(file)?.split("\n") ?? [];
  }

  /** Follows a reference to the nearest line with its text, because edits move lines. An edited line is dropped. */
  #follow(match: Match): Match[] {
    const lines = this.#lines(match.file).flatMap((text, i) => (text === match.text ? [i + 1] : []));
    const [line] = lines.sort((a, b) => Math.abs(a - match.line) - Math.abs(b - match.line));
    return line ? [{ ...match, line }] : [];
  }

  #draw(): void {
    if (this.element.hidden) return;
    this.#references &&= this.#references.flatMap((match) => this.#follow(match));
    const found = this.#references ?? findInFiles(this.files.list, this.#query.value),
      inFiles = count(new Set(found.map(({ file }) => file)).size, "file");
    const summary =
      found.length > 0 ? `${count(found.length, this.#references ? "reference" : "line")} in ${inFiles}` : "No matches";
    const cut = found.length > maxMatches ? `; the first ${maxMatches} are listed` : "";
    say(this.#status, this.#query.value && summary + cut);
    const focused = [...this.#matches.children].findIndex((item) => item.contains(document.activeElement));
    this.#matches.replaceChildren(
      ...found.slice(0, maxMatches).map((match) => {
        const { file, line, column, length, text } = match,
          end = column - 1 + length;
        const link = button("", () => this.files.reveal(match), { class: "quiet" });
        link.append(
          h("span", {}, `${file}:${line}`),
          h(
            "code",
            {},
            text
              .slice(0, column - 1)
              .trimStart()
              .replace(/^.+(.{16})$/u, "…$1"),
            h("mark", {}, text.slice(column - 1, end)),
            text.slice(end),
          ),
        );
        return h("li", {}, link);
      }),
    );
    this.#matches.children[focused]?.querySelector("button")?.focus();
  }
}
