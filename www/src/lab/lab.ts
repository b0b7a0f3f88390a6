// The entry point of /lab/, where students write a Raft and run the course's tests on it.
//
// Read model.ts first: it holds the page's state. page.ts builds the elements from editor/, gaps/ and results/.
// compile/ runs the Go compiler in a Worker, run/ runs the compiled program in a sandbox, races/ looks for data races,
// and workspace/ stores the files. bugs/, exam/, report/ and room/ are separate pages.

import { awaitPerson, inClass } from "../membership/entry";
import { ownPaper, readQuestions, storePaper } from "../membership/paper";
import { loadScript, loadText } from "../platform/program";
import { linkFields } from "../ui/link";
import { noteLab, progress } from "../ui/progress";
import { at, leaveFrames } from "../ui/site";
import { storeForOffline } from "../ui/offline";
import { applyTheme } from "../ui/theme";
import { count } from "../ui/labels";
import { readVariant } from "./run/variant";
import type { Builds } from "./compile/builds";
import { Compiler, type SizedAsset } from "./compile/compiler";
import { Language, type LanguageProgram } from "./editor/language";
import { followFolder, showsFolder } from "./workspace/served-folder";
import type { Notice, Notices } from "./workspace/notices";
import type { Workspace } from "./workspace/workspace";
import type { Figure2Checklist } from "./results/figure";
import { openRoom, sendProgram } from "./room/handover";
import type { Navigation } from "./gaps/navigation";
import { recordProgress } from "./gaps/progress";
import { sharded } from "../coursework/services";
import type { LabApi } from "./lab-api";
import { Model } from "./model";
import { cores, drawPage } from "./page";
import { Reader, Unreadable } from "./workspace/reader";
import { Sandbox } from "./run/sandbox";
import { joinPrograms } from "./compile/whole-program";
import { readGaps, writeArchive } from "../coursework/archive";
import type { Lab } from "../coursework/protocol";
import { metaElements, metaUrl } from "../platform/meta";

/** An exam about the student's own Raft must be generated within this many milliseconds. */
const examTimeout = 60_000;

/** A classroom computer with at most this many cores runs one test at a time, because parallel tests need 1.5 GB. */
const fewCores = 4;

leaveFrames();
applyTheme();
void main();

async function main(): Promise<void> {
  await awaitPerson();
  const scripts = ["seeded", "exec", "suite"].map(async (name) => (await fetch(assetUrl(name))).text());
  const sandbox = new Sandbox(Promise.all(scripts), async () => (await fetch(assetUrl("base"))).blob());
  // Decide what to download first. The starter code is precompiled, so it needs only the base module. A student who has
  // passed a test has edited the code, and needs the compiler.
  const own = showsFolder() || progress().tests > 0;
  if (!own) void sandbox.prepare();
  const lab = (await (await fetch(assetUrl("about"))).json()) as Lab;
  const model = new Model(lab, {
    sandbox,
    workers: inClass() && cores <= fewCores ? 1 : cores,
    compiler: (progress) =>
      new Compiler(
        [assetUrl("exec"), assetUrl("compiler")],
        { program: sizedAsset("go"), packages: sizedAsset("packages"), shards: assetUrl("shards"), lab },
        progress,
      ),
    precompiled: { text: writeArchive(lab.starts[0]!.files), load: () => fetchBytes("first") },
  });
  if (own) await model.builds.prepare(); // start the download before the slow first render
  const reader = new Reader({ exec: assetUrl("exec"), worker: assetUrl("reader"), program: assetUrl("files") });
  const language = new Language(model.files, () => loadLanguage(reader));
  model.builds.findUnsent = (fields) => language.findUnsent(fields);
  model.races.rewrite = (service) => language.rewriteForRaces(service);
  const { workspace, navigation, editor, figure } = drawPage(
    model,
    lab,
    reader,
    language,
    () => void runInTabs(model, workspace),
  );
  // If the student starts typing, load the language service as soon as the compiler has been downloaded.
  let typed = false;
  editor.typed.on(() => (typed = true));
  for (const emitter of [editor.typed, model.builds.changed])
    emitter.on(() => {
      if (typed && model.builds.loaded && !language.started) void language.warmUp();
    });
  if (showsFolder()) await followFolder(workspace, () => void model.builds.build());
  else if ((await workspace.open()) && !editor.readOnly) model.gaps.go(1);
  window.lab = labApi(workspace, figure);
  recordProgress(model);
  model.debug.changed.on(() => model.debug.active || dropFromLink("test", "seed", "what"));
  window.addEventListener("hashchange", () => void followLink(workspace, navigation, reader));
  await followLink(workspace, navigation, reader);
  await model
    .warmUp()
    .then(() => language.warmUp())
    .finally(storeForOffline);
}

async function loadLanguage(reader: Reader): Promise<LanguageProgram> {
  const [script, [, program], outlines] = await Promise.all([
    loadScript(assetUrl("exec"), assetUrl("language")),
    reader.load(), // the reader uses the same program
    loadText(assetUrl("outlines")),
  ]);
  return { script, program, outlines };
}

/** Returns the URL of an asset that index.html lists. */
function assetUrl(name: string): string {
  return metaUrl(`lab-${name}`);
}
async function fetchBytes(name: string): Promise<ArrayBuffer> {
  return (await fetch(assetUrl(name))).arrayBuffer();
}
function sizedAsset(name: string): SizedAsset {
  return { address: assetUrl(name), size: Number(metaElements(`lab-${name}`)[0]!.dataset["bytes"]) };
}

/** Removes fields from the URL fragment, so that a reload does not undo what the student has done since. */
function dropFromLink(...names: string[]): void {
  const all = [...linkFields(location.hash)],
    rest = all.filter(([name]) => !names.includes(name));
  if (rest.length < all.length) history.replaceState(null, "", `#${rest.map((field) => field.join("=")).join("&")}`);
}

/** Acts on the URL fragment: loads the files that it contains, and reproduces the run that it names. */
async function followLink(workspace: Workspace, navigation: Navigation, reader: Reader): Promise<void> {
  const { files, runs, builds, debug } = workspace.model;
  const asked = linkFields(location.hash),
    run = asked.get("test") ?? "",
    seed = Number.parseInt(asked.get("seed") ?? "", 10);
  if (asked.has("work")) {
    try {
      const given = { files: await reader.readText(location.hash), gaps: readGaps(asked.get("known") ?? "") };
      dropFromLink("work", "known");
      if (writeArchive(given.files) !== files.text && (await workspace.openLink(given)) === "refused") return;
    } catch (error) {
      const isDamaged = error instanceof Unreadable;
      const advice = isDamaged ? "The link may be cut off, so copy all of it again." : "Reload the page to try again.";
      workspace.notices.sayUntilDismissed(
        `The Raft in the link cannot be opened: ${(error as Error).message}. ${advice}`,
      );
      if (isDamaged) dropFromLink("work", "known", "test", "seed", "what");
      return;
    }
  }
  if (asked.has("exam")) {
    await makeExam(builds, workspace);
    return;
  }
  await navigation.goTo(Number(asked.get("gap")), asked.get("part") ?? undefined);
  dropFromLink("gap", "part");
  const test = runs.find(run);
  if (!test || !Number.isSafeInteger(seed) || seed < 1) return;
  await debug.reproduce(test, seed, true);
  const variant = readVariant(asked.get("what") ?? "");
  if (!variant) return;
  await debug.inspect(test);
  await runs.investigation(test).open(variant);
}

/**
 * Generates questions from the student's Raft and opens the exam page. If there are too few questions, the exam uses
 * the reference Raft.
 */
async function makeExam(builds: Builds, workspace: Workspace): Promise<void> {
  workspace.notices.say("Running your Raft to generate questions…");
  const program = await builds.program(),
    seed = 1 + Math.floor(Math.random() * 1e6);
  const paper = ownPaper(readQuestions(await program?.exam(seed, AbortSignal.timeout(examTimeout)).catch(() => [])));
  if (paper) await storePaper(paper);
  history.replaceState(null, "", "#"); // so that Back leads to the lab
  location.assign(at(`lab/exam/${paper ? "" : "#new"}`));
}

/** Runs the open folder, which has the student's Raft or a service on it, in browser tabs. */
async function runInTabs({ files, builds, gaps }: Model, workspace: Workspace): Promise<void> {
  const { folder } = files,
    subject = folder ? "Your database" : "Your Raft",
    isNeeded = (file: string) => ["", folder].includes(files.folderOf(file));
  const unsolved = () => gaps.steps().filter(({ done, file }) => !done && isNeeded(file));
  const refuse = () => workspace.notices.say(`${subject} cannot run in tabs, because it does not compile.`, true);
  if (builds.problems.some(({ file }) => isNeeded(file)) && !(await builds.ofOpenFolder())) return refuse();
  try {
    const seats = folder === sharded ? 6 : 3; // two groups of three for shards
    // Open the tab before compiling, because browsers allow opening a tab only right after a click.
    const { room, tab } = await openRoom(seats);
    const offer = tab && offerTab(workspace.notices, tab.url);
    const program = await builds.ofOpenFolder();
    if (!program) return refuse();
    if (unsolved().length > 0) await gaps.check(); // the student need not have checked the latest answers
    const unsolvedGap = gaps.next(gaps.stepsIn(""))?.number,
      open = unsolved().length;
    const warning =
      open > 0
        ? ` ${count(open, "gap")} ${open === 1 ? "is" : "are"} still unsolved, so it may lose acknowledged writes.`
        : "";
    await sendProgram(joinPrograms(await fetchBytes("base"), program).buffer, { room, seats, unsolvedGap });
    noteLab({ inTabs: true });
    await tab?.opened;
    if (!offer)
      workspace.notices.say(
        `${subject} now runs in the tabs of your room, starting with an empty log.${warning}`,
        true,
      );
    else if (workspace.notices.current === offer)
      workspace.notices.say(`${subject} runs in a new tab.${warning}`, true);
  } catch (error) {
    workspace.notices.say(`${subject} cannot be sent to other tabs: ${String(error)}`);
  }
}

/** Shows a lasting notice with a link to a tab that the browser may have blocked, and returns that notice. */
function offerTab(notices: Notices, href: string): Notice | undefined {
  notices.say("", false, { label: "Open the room's tab", href }, "if your browser has not opened it.", notices.dismiss);
  return notices.current;
}

function labApi(workspace: Workspace, figure: Figure2Checklist): LabApi {
  const { files, builds, runs } = workspace.model;
  return {
    files: () => files.list,
    write: (name, text) => files.write(name, text),
    build: () => builds.build(),
    run: async (name, seed) => {
      const test = runs.find(name);
      if (!test) throw new Error(`there is no test ${name}`);
      return await runs.run(test, seed);
    },
    runAll: (count = 1) => runs.runAll(count),
    failures: () => runs.all.flatMap(({ failed, shown }) => (failed && shown ? [shown] : [])),
    figure2: () => figure.states(),
    save: () => workspace.archive,
  };
}
