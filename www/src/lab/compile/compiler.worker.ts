// The Worker that runs Go's compiler and linker. It compiles untrusted code but never runs it; only run/sandbox.ts
// does. wasm_exec.js is prepended to this script.

import { MemoryFiles, taskFile } from "./memory-files";
import { type CompilerMessage, type Load, readProblems, type Task } from "./compiler";
import {
  importPackages,
  packagesInOrder,
  registrationSource,
  registrationFile,
  type Package,
  serviceIn,
  student,
} from "./packages";
import { packageName, type Problem, type SourceFile } from "../../coursework/source";
import { Tool } from "./tool";
import { loadProgram } from "../../platform/program";
import type { Lab } from "../../coursework/protocol";

const folder = "/work";
/** The folder of the student's compiled packages. `built` maps each archive to the sources that it was built from. */
const archives = "/built",
  built = new Map<string, string>();
/** Progress is shown only if loading takes longer than this many milliseconds. */
const progressDelay = 1000;
/** The path of the linker's output. */
const program = `${archives}/program.wasm`;
/** The importcfg lines for the compiler and for the linker. The linker treats the base module as a shared library. */
let config = "",
  linked = "";
/** The reference Raft, for Task.textbook. */
const textbook = "tabraft/raft/lab/textbook";
/** A file with a deliberate type error, which stops the compiler after type checking. */
const stopFile = "zz_stop.go";

const files = new MemoryFiles(folder);
const globals = globalThis as unknown as { fs: unknown; process: unknown; path: unknown };
const post = (answer: CompilerMessage, transfer: Transferable[] = []) =>
  (postMessage as (message: CompilerMessage, transfer: Transferable[]) => void)(answer, transfer);

let lab: Lab,
  shards = "";
let compiler: Tool, linker: Tool;

// Tasks run one at a time, since they share one instance of the compiler and one of the linker.
let last: Promise<unknown> = Promise.resolve();
onmessage = ({ data }: MessageEvent<Load | Task>) => {
  last = last
    .then(() => (data.kind === "load" ? load(data) : build(data)))
    .catch((error: unknown) => post({ kind: "failed", number: data.number, why: String(error) }))
    .then(() => {
      for (const tool of [compiler, linker]) tool?.reset();
    }); // reset after replying, so that the page does not have to wait
};

async function load(order: Load): Promise<void> {
  const unused = () => {
    throw Object.assign(new Error("not here"), { code: "ENOSYS" });
  };
  globals.fs = files;
  globals.process = {
    pid: 1,
    ppid: 0,
    cwd: () => folder,
    getuid: () => 0,
    getgid: () => 0,
    geteuid: () => 0,
    getegid: () => 0,
    getgroups: unused,
    umask: () => 0,
    chdir: unused,
  };
  globals.path = files;
  ({ lab, shards } = order);

  const reportProgress = (bytes: number) => post({ kind: "progress", bytes });
  if (!order.modules) reportProgress(0); // tells the page that the download has started
  const modules =
    order.modules ??
    (await Promise.all(
      [order.program, order.packages].map(({ address }) => {
        let before = 0;
        return loadProgram(
          address,
          (bytes) => {
            reportProgress(bytes - before);
            before = bytes;
          },
          progressDelay,
        );
      }),
    ));
  const [go, packages] = modules as [WebAssembly.Module, WebAssembly.Module];
  for (const name of [...lab.standard, ...lab.lab]) {
    unpack(packages, name);
    config += `packagefile ${name}=${archiveOf(name)}\n`;
    linked += `packageshlib ${name}=base\n`;
  }
  files.put("/packages/symbols", section(packages, "symbols"));
  compiler = new Tool(go, files, ["compile"]);
  linker = new Tool(go, files, [
    "link",
    "-readbase",
    "/packages/symbols",
    "-o",
    program,
    "-s",
    "-w",
    "-buildmode=exe",
    "main.a",
  ]);
  post({ kind: "done", number: order.number, problems: [], took: 0, modules });
}

/**
 * Loads the packages that a service needs and the base module lacks. They are linked statically, like the student's
 * packages.
 */
async function addPackages(names: readonly string[]): Promise<void> {
  const missing = names.filter((name) => !files.get(archiveOf(name)));
  if (missing.length === 0) return;
  const module = await loadProgram(shards);
  for (const name of missing) {
    unpack(module, name);
    config += `packagefile ${name}=${archiveOf(name)}\n`;
    linked += `packagefile ${name}=${archiveOf(name)}\n`;
  }
}

const archiveOf = (name: string) => `/packages/${name}.a`;
function section(of: WebAssembly.Module, name: string): Uint8Array {
  return new Uint8Array(WebAssembly.Module.customSections(of, name)[0]!);
}
function unpack(from: WebAssembly.Module, name: string): void {
  files.put(archiveOf(name), section(from, name));
}

async function build(task: Task): Promise<void> {
  const begun = performance.now();
  const end = (problems: Problem[]) =>
    post({ kind: "done", number: task.number, problems, took: performance.now() - begun });
  files.clear(`${folder}/`);
  for (const file of task.files) files.put(`${folder}/${file.name}`, file.text);
  const sources = await select(task.files);
  const service = serviceIn(sources, Object.keys(lab.services)),
    map = task.textbook ? `importmap ${student}=${textbook}\n` : "";
  await addPackages(lab.services[service]?.packages ?? []);
  const packages = packagesInOrder(sources, service).filter(({ path }) => !task.textbook || path !== student);
  let before = map,
    own = "";
  for (const each of packages) {
    files.put(`${folder}/config`, map + config + own);
    if (!task.link && each === packages.at(-1)) return end(await checkTypes(each));
    const out = `${archives}/${task.textbook ? "textbook/" : task.record ? "recorded/" : ""}${each.path}.a`;
    before += JSON.stringify(each);
    if (built.get(out) !== before) {
      built.delete(out);
      if (task.record) await instrument(each);
      const problems = await compilePackage(out, each);
      if (problems.length > 0) return end(problems);
      built.set(out, before);
    }
    own += `packagefile ${each.path}=${out}\n`;
  }
  files.put(`${folder}/config`, map + config + own);
  files.put(`${folder}/main.go`, service ? importPackages(lab.services[service]!.program, packages) : lab.program);
  files.put(`${folder}/linked`, linked + own);
  files.put(program, "");
  const output = (await compile("main.a", "main", ["main.go"])) || (await run(linker));
  const bytes = files.get(program)?.slice().buffer;
  if (!bytes?.byteLength) return end(readProblems(output, lab.meanings));
  post({ kind: "done", number: task.number, problems: [], program: bytes, took: performance.now() - begun }, [bytes]);
}

/** The last answer of select, and the names and build constraints that it depends on. */
let selection = { key: "", names: new Set<string>() };

/** Returns the files that belong to the program, as raft/lab/tool/gofiles decides. */
async function select(all: readonly SourceFile[]): Promise<SourceFile[]> {
  const key = JSON.stringify(all.map(({ name, text }) => [name, text.slice(0, text.lastIndexOf("package"))]));
  if (key !== selection.key) {
    files.put(taskFile, ["select", ...all.map(({ name }) => name)].join("\0"));
    selection = { key, names: new Set((await run(compiler)).split("\n")) };
  }
  return all.filter(({ name }) => selection.names.has(name));
}

/**
 * Compiles a package together with a generated file, which registers the package's functions for the gaps' test cases.
 * If the student has changed those functions so that the generated file does not compile, the file is left out.
 */
async function compilePackage(out: string, each: Package): Promise<Problem[]> {
  const names = each.sources.map(({ name }) => name),
    offered = registrationSource(each, lab.offered);
  if (offered) {
    files.put(`${folder}/${registrationFile}`, offered);
    const problems = readProblems(await compile(out, each.path, [...names, registrationFile]), lab.meanings);
    if (!problems.some(({ file }) => file === registrationFile)) return problems;
  }
  return readProblems(await compile(out, each.path, names), lab.meanings);
}

/** Inserts the recorder's calls into a package's files in the Worker's folder. */
async function instrument({ sources }: Package): Promise<void> {
  files.put(taskFile, ["instrument", ...sources.map(({ name }) => name)].join("\0"));
  const output = await run(compiler);
  if (output) throw new Error(output);
}

/** Type-checks a package without generating code. */
async function checkTypes({ path, sources }: Package): Promise<Problem[]> {
  const name = packageName(sources) ?? "raft";
  files.put(`${folder}/${stopFile}`, `package ${name}\n\nconst _ int = ""\n`);
  const output = await compile("types.a", path, [...sources.map((source) => source.name), stopFile]);
  return readProblems(output, lab.meanings).filter((problem) => problem.file !== stopFile);
}

/** Compiles a package. -N and -l disable optimization, which costs more time than it saves for a Raft. */
function compile(out: string, path: string, sources: readonly string[]): Promise<string> {
  files.put(
    taskFile,
    [
      "compile",
      "-o",
      out,
      "-p",
      path,
      `-lang=${lab.go}`,
      "-N",
      "-l",
      "-complete",
      "-pack",
      "-c=1",
      "-e",
      `-trimpath=${folder}=>${student}`,
      "-importcfg",
      "config",
      ...sources,
    ].join("\0"),
  );
  return run(compiler);
}

/** Runs the compiler or the linker, and returns its output. */
async function run(tool: Tool): Promise<string> {
  files.output = "";
  const status = await tool.run();
  return files.output || (status === 0 ? "" : `${tool.argv[0]} ended with status ${status}`);
}
