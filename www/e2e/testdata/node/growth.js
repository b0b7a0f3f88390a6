// Measures how costs grow with a count: `make bench RUN=growth`. Each workload runs at n and at 10n, in a process of
// its own, so a ratio of 10 is linear. The room has one member, whose server runs in the same process.

import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { createRoom } from "tabraft/testing";

/** A run that takes longer than this many milliseconds is reported as unfinished. */
const timeout = 120_000;

const allAtOnce = (count, start) => Promise.all(Array.from({ length: count }, (_, i) => start(i)));

const workloads = {
  "Calls of lock() in a row": {
    n: 100,
    async run(page, count) {
      for (let i = 0; i < count; i++) await page.lock("upload", () => {});
    },
  },
  "Waiters for one lock": {
    n: 100,
    run: (page, count) => allAtOnce(count, () => page.lock("upload", () => {})),
  },
  "Distinct locks, held together": {
    n: 300,
    run(page, count) {
      let release,
        held = 0;
      const allHeld = new Promise((resolve) => {
        release = resolve;
      });
      return allAtOnce(count, (i) =>
        page.lock(`row/${i}`, async ({ signal }) => {
          if (++held === count) release();
          await allHeld;
          signal.throwIfAborted();
        }),
      );
    },
  },
  "Ephemeral keys, written in a row": {
    n: 100,
    async run(page, count) {
      for (let i = 0; i < count; i++) await page.putWhileOpen(`cursor/${i}`, "");
    },
  },
  "Watchers, each with a write": {
    n: 300,
    run: (page, count) =>
      allAtOnce(count, async (i) => {
        const key = `cell/${i}/`,
          seen = new Promise((resolve) => {
            page.watch(key, (values) => key in values && resolve());
          });
        await Promise.all([page.put(key, ""), seen]);
      }),
  },
  "Actions at once, on 40 kB": {
    n: 300,
    run(page, count) {
      const rules = { initial: Array(20_000).fill(0), reduce: (cells, at) => cells.with(at, 1) },
        board = page.machine(`board ${count}`, rules);
      return allAtOnce(count, (at) => board.dispatch(at).then(() => {}));
    },
  },
};

/** Returns a workload's CPU time in seconds, and by how many MB it has raised the peak of the resident memory. */
async function measure(name, count) {
  const room = await createRoom({ members: 1 }),
    [page] = room.members;
  await workloads[name].run(page, 10); // compiles the code
  await room.settled();
  const before = process.resourceUsage();
  await workloads[name].run(page, count);
  await room.settled();
  const after = process.resourceUsage(),
    added = (field) => after[field] - before[field];
  return { cpu: (added("userCPUTime") + added("systemCPUTime")) / 1e6, memory: added("maxRSS") / 1e3 };
}

function measureInNewProcess(name, count) {
  const command = [fileURLToPath(import.meta.url), name, String(count)],
    { status, stdout, stderr, error } = spawnSync(process.execPath, command, { timeout, encoding: "utf8" });
  if (status === 0) return JSON.parse(stdout);
  console.error(`${name}, ${count}: ${error?.message ?? stderr}`);
  process.exitCode = 1;
  return { cpu: NaN, memory: NaN };
}

function printTable() {
  const cell = (value, digits) => (Number.isFinite(value) ? value.toFixed(digits) : "none");
  const compare = (few, many, digits) => [cell(few, digits), cell(many, digits), cell(many / few, 1)];
  console.log("| | n | CPU s at n | at 10n | Ratio | Added MB at n | at 10n | Ratio |");
  console.log(`|${"---|".repeat(8)}`);
  for (const [name, { n }] of Object.entries(workloads)) {
    const [few, many] = [n, 10 * n].map((count) => measureInNewProcess(name, count));
    const row = [name, n, ...compare(few.cpu, many.cpu, 2), ...compare(few.memory, many.memory, 0)];
    console.log(`| ${row.join(" | ")} |`);
  }
}

const [name, count] = process.argv.slice(2);
if (name) {
  console.log(JSON.stringify(await measure(name, Number(count))));
  process.exit();
}
printTable();
