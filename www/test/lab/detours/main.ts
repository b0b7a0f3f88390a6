// A student solves all gaps in the page's models, and makes one harmless edit at each, before or after its answer. All
// that the student and the teacher see must be as on the straight path.
//
// TestHarmlessEditsChangeNothing in raft/lab/tool/gaps runs this program twice:
//
//   node main.mjs LAB            prints the code that the walks will need, as JSON
//   node main.mjs LAB PROGRAMS   walks, given the paths of that code's programs in the same order
//
// The gaps' cases are the real ones. A test of the course passes once its gap has the answer, which other tests prove.

import assert from "node:assert/strict";
import { setMaxListeners } from "node:events";
import { readFileSync } from "node:fs";
import process from "node:process";
import { mock } from "node:test";
import { setImmediate } from "node:timers/promises";

import { progress, serviceGaps } from "../../../src/ui/progress";
import type { SourceFile } from "../../../src/coursework/source";
import { Model } from "../../../src/lab/model";
import type { Lab } from "../../../src/coursework/protocol";
import { nextGap } from "../../../src/lab/results/next-step";
import { recordProgress } from "../../../src/lab/gaps/progress";
import { answerAbove, answerBelow, type Edit, edits, type Solution } from "./edits";
import { keyOf, type Part, Programs } from "./programs";

const [labFile, programsFile] = process.argv.slice(2),
  { lab, solutions } = JSON.parse(readFileSync(labFile!, "utf8")) as { lab: Lab; solutions: Solution[] };
const starter = [lab.starts[0]!, ...Object.values(lab.services)].flatMap(({ files }) => files);
const folderOf = (file: string) => Object.keys(lab.services).find((folder) => file.startsWith(`${folder}/`)) ?? "";

/** The student's files have the answers to the first `answered` gaps, and the edit at the first `edited` ones. */
interface Stage {
  answered: number;
  edited: number;
}

interface Walk {
  name: string;
  answer: Edit;
  edit: Edit;
  /** The stages at which the student checks a gap. */
  stagesAt(gap: number): Stage[];
}

const stage = (answered: number, edited: number): Stage => ({ answered, edited });
const straight: Walk = {
  name: "the straight path",
  answer: answerBelow,
  edit: (text) => text,
  stagesAt: (gap) => [stage(gap - 1, 0), stage(gap, 0)],
};
const detours: Walk[] = [
  { ...straight, name: "an answer above the comment", answer: answerAbove },
  ...Object.entries(edits).flatMap(([name, edit]) => [
    { ...straight, name: `${name} before`, edit, stagesAt: (gap: number) => [stage(gap - 1, gap), stage(gap, gap)] },
    { ...straight, name: `${name} after`, edit, stagesAt: (gap: number) => [stage(gap, gap - 1), stage(gap, gap)] },
  ]),
];

function filesAt({ answer, edit }: Walk, { answered, edited }: Stage): SourceFile[] {
  return starter.map(({ name, text }) => {
    const upTo = (last: number) => solutions.filter(({ gap, file }) => gap <= last && file === name);
    for (const solution of upTo(answered)) text = answer(text, solution);
    for (const solution of upTo(edited)) text = edit(text, solution);
    return { name, text };
  });
}

function partWith(gap: number, files: readonly SourceFile[]): Part {
  const folder = folderOf(solutions[gap - 1]!.file);
  return { folder, files: files.filter(({ name }) => folderOf(name) === folder) };
}

/** The code of all stages, by its key. */
const parts = new Map(
  [straight, ...detours]
    .flatMap((walk) => solutions.flatMap(({ gap }) => walk.stagesAt(gap).map((at) => partWith(gap, filesAt(walk, at)))))
    .map((part) => [keyOf(part), part]),
);

/** Gives the models an empty browser. */
function openBrowser(): void {
  const stored = new Map<string, string>();
  const localStorage = { getItem: (key: string) => stored.get(key) ?? null, setItem: stored.set.bind(stored) };
  Object.defineProperty(globalThis, "localStorage", { value: localStorage, configurable: true });
  Object.assign(globalThis, { window: new EventTarget(), document: new EventTarget() });
}

/** Lets the page finish its work, and then tell the board, for which it sets a timer. */
async function settle(): Promise<void> {
  for (let second = 0; second < 3; second++) {
    await setImmediate();
    mock.timers.tick(1000);
  }
}

/** Returns what the student sees, and what the board is sent. */
function look(model: Model) {
  const { gaps, files } = model,
    steps = ["", ...files.present].flatMap((folder) => gaps.stepsIn(folder));
  return {
    gaps: steps.map(({ number }) => number),
    ticks: steps.filter(({ done }) => done).map(({ number }) => number),
    verdict: gaps.verdict,
    cases: gaps.cases(gaps.current()!).map(({ right }) => right),
    next: nextGap(model)?.number,
    progress: { ...progress(), ...serviceGaps(), failure: "" },
    board: progress().failure,
  };
}

type View = ReturnType<typeof look>;

/** Walks through all gaps. `see` gets what the student sees on arriving at a gap, and after each check of it. */
async function take(walk: Walk, programs: Programs, see: (gap: number, when: string, view: View) => void) {
  openBrowser();
  let answered = 0;
  const passes = (id: string) => {
    const { test } = model.runs.find(id)!,
      own = lab.help.find((help) => help.test === test.name),
      last = lab.help.filter((help) => model.runs.find(help.test!)?.test.part === test.part).at(-1);
    return (own ?? last)!.gap <= answered;
  };
  const model: Model = new Model(lab, programs.forPage(passes)),
    { files, gaps, runs } = model;
  files.replace(lab.starts[0]!.files);
  recordProgress(model);
  for (const { gap, file } of solutions) {
    if (files.read(file) === undefined) files.replace([...files.list, ...lab.services[folderOf(file)]!.files]);
    gaps.go(gap);
    await settle();
    see(gap, "on arrival", look(model));
    for (const at of walk.stagesAt(gap)) {
      ({ answered } = at);
      for (const { name, text } of partWith(gap, filesAt(walk, at)).files) files.write(name, text);
      await runs.runPart();
      await settle();
      see(gap, answered === gap ? "with the answer" : "without an answer", look(model));
    }
  }
}

function checkStraightPath(gap: number, when: string, { ticks, cases, next, board }: View): void {
  const isSolved = when === "with the answer",
    isLast = folderOf(solutions[gap]?.file ?? "") !== folderOf(solutions[gap - 1]!.file);
  assert.equal(ticks.length, isSolved ? gap : gap - 1);
  if (when === "without an answer") assert.ok(cases.includes(false) && board.includes(`Gap ${gap} is not filled in`));
  else assert.deepEqual([new Set(cases), board], [new Set([isSolved || undefined]), ""]);
  if (isSolved) assert.equal(next, isLast ? undefined : gap + 1);
}

async function takeAll(programs: Programs): Promise<void> {
  const expected = new Map<string, View>();
  for (const walk of [straight, ...detours]) {
    const see = (gap: number, when: string, view: View) => {
      const place = `gap ${gap} ${when}`;
      if (walk === straight) expected.set(place, view);
      // The page cannot tell a print from a wrong answer to the gap that is being checked. Either way, that gap fails.
      if (when === "without an answer" && view.board.includes(`"Gap ${gap} gets a case wrong"`))
        view.board = expected.get(place)!.board;
      try {
        if (walk === straight) checkStraightPath(gap, when, view);
        else assert.deepEqual(view, expected.get(place));
      } catch (error) {
        console.error(`${walk.name}, ${place}: ${(error as Error).message}`);
        process.exitCode = 1;
      }
    };
    await take(walk, programs, see);
  }
}

if (programsFile) {
  const paths = JSON.parse(readFileSync(programsFile, "utf8")) as string[];
  const byKey = new Map([...parts.keys()].map((key, i) => [key, paths[i]!])),
    numbers = solutions.map(({ gap }) => gap);
  mock.timers.enable({ apis: ["setTimeout", "setInterval"] });
  setMaxListeners(0); // each queued test listens to one signal
  await takeAll(new Programs(byKey, numbers, partWith));
} else console.log(JSON.stringify([...parts.values()]));
