// Shows the compiler's status and the list of compile errors below the editor.

import { button, h, say, set } from "../../ui/dom";
import { fixCharacters } from "./characters";
import type { CodeEditor, Marked } from "./code-editor";
import { applyCorrection, withCorrection } from "./corrections";
import { withImport } from "./imports";
import { showKeys, withMacKeys } from "./keys";
import type { Model } from "../model";
import type { Problem } from "../../coursework/source";

/** The maximum number of errors listed. */
const maxProblems = 10;

/**
 * The list of errors opens only after typing has paused for this many milliseconds, because the list covers code, and
 * an unfinished line always has errors.
 */
const typingPause = 1500;

export function compilerLine({ builds, files }: Model, editor: CodeEditor): HTMLElement {
  const status = h("p", { class: "build", role: "status" });
  const bar = h("progress", { max: 1, value: 0, "aria-label": "Compiler download" });
  const list = h("ol", { class: "problems", hidden: true, "aria-label": "Compile errors" });
  const line = (problem: Marked) =>
    h(
      "li",
      {},
      button(problem.file ? `${problem.file}:${problem.line}` : "all files", () => files.show(problem), {
        class: "quiet",
      }),
      h("span", {}, problem.plain || problem.message),
      problem.fix
        ? button(problem.fix.name, problem.fix.apply, { title: withMacKeys("Ctrl-. in that line") })
        : problem.plain && h("code", {}, problem.message),
    );
  const fixOf = (problem: Problem): Marked["fix"] => {
    const { file, lacks, correction } = problem;
    const rewrite = (name: string, change: (text: string) => string) => ({
      name,
      apply: () => {
        files.write(file, change(files.read(file)!));
        editor.focus(); // the button is about to disappear
      },
    });
    if (files.readOnly) return undefined;
    if (lacks) return rewrite("Add the import", (text) => withImport(text, lacks));
    if (correction) return rewrite("Correct it", (text) => applyCorrection(text, problem));
    return hasTypography(problem) ? rewrite("Replace with ASCII", fixCharacters) : undefined;
  };
  const hasTypography = ({ file, line }: Problem) => {
    const text = files.read(file)?.split("\n")[line - 1] ?? "";
    return fixCharacters(text) !== text;
  };
  let typing = 0;
  const showList = () => {
    list.hidden = list.childElementCount === 0 || (list.hidden && typing !== 0);
    editor.setOverlayHeight(list.offsetHeight);
  };
  editor.typed.on(() => {
    clearTimeout(typing);
    typing = window.setTimeout(() => {
      typing = 0;
      showList();
    }, typingPause);
  });
  const draw = (problems: readonly Problem[]) => {
    const marked = problems.map((problem) => ({ ...problem, fix: fixOf(problem) }));
    editor.mark(marked);
    list.replaceChildren(...marked.slice(0, maxProblems).map(line));
    showList();
  };
  /** Draws the errors again when their corrections arrive. */
  const addCorrections = async (problems: readonly Problem[]) => {
    const { text } = files;
    const listed = await Promise.all(
      problems.slice(0, maxProblems).map((each) => withCorrection(each, editor.language)),
    );
    if (problems === drawn && files.text === text && listed.some(({ correction }) => correction))
      draw([...listed, ...problems.slice(maxProblems)]);
  };
  let drawn = builds.problems;
  builds.changed.on(() => {
    const { problems, downloaded, loaded, programs, failed } = builds;
    say(status, builds.status);
    set(status, "data-state", failed ? "failed" : "good");
    bar.value = downloaded;
    bar.hidden = loaded;
    if (programs > 0) set(document.documentElement, "data-program", programs);
    if (problems === drawn) return;
    drawn = problems;
    draw(problems);
    void addCorrections(problems);
  });
  const tool = (label: string, act: () => void, title: string) =>
    button(label, act, { class: "quiet", title: withMacKeys(title) });
  const search = tool("Search", () => editor.search(), "Search in all files (Ctrl-Shift-F)"),
    format = tool("Format", () => void editor.format(), "Run gofmt and organize imports (Shift-Alt-F or Ctrl-S)"),
    keys = tool("Keys", showKeys, "The editor's keyboard shortcuts (F1)");
  editor.readOnlyChanged.on(() => {
    for (const each of [format, keys]) set(each, "hidden", editor.readOnly);
  });
  return h("div", { class: "compiler" }, list, status, bar, h("div", { class: "tools" }, search, format, keys));
}
