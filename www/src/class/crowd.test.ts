import assert from "node:assert/strict";
import { test } from "node:test";

import type { Progress } from "../ui/progress";
import { studentsOf } from "./board";
import { Member, newMembership, progressValues, type MembershipStorage } from "./member";
import { Roster, type StoredClass } from "./roster";

/** A generator of random numbers from 0 to 1 that is the same in each run (mulberry32). */
function random(seed: number): () => number {
  return () => {
    seed = (seed + 0x6d2b79f5) | 0;
    let mixed = Math.imul(seed ^ (seed >>> 15), 1 | seed);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

const nothing: Progress = {
  lessons: [],
  guesses: {},
  gaps: [],
  gapsOf: 9,
  tests: 0,
  testsOf: 28,
  passed: [],
  broken: [],
  bugs: [],
  inTabs: false,
  service: 0,
  serviceOf: 23,
  shards: 0,
  shardsOf: 23,
  work: "",
};

/** A browser of a student. Its storage and its progress survive a reload. */
interface Device {
  id: string;
  shelf: MembershipStorage;
  done: Progress;
  page: { incarnation: string; member: Member } | undefined;
  ahead: number;
}

// In a lesson of 45 minutes, 200 people with 250 devices do lessons, gaps and tests. Pages are reloaded,
// sleep and change their network at any moment, and the teacher's page does so, too. Letters come late, in
// another order, twice, or never. In the end the board has each person once, with all that was done.
test("no row is lost or doubled, and no dot is missing", () => {
  const chance = random(Number(process.env["SEED"] ?? 1)),
    pick = <T>(all: readonly T[]): T => all[Math.floor(chance() * all.length)]!;
  const people = 200,
    end = 45 * 60_000,
    start = 1.8e12;
  let now = 0,
    pages = 0;
  const clock = () => start + Math.floor(now);
  const due: { at: number; run: () => void }[] = [];
  /** Runs something after a delay. due is ordered, the next one last. */
  const later = (delay: number, run: () => void) => {
    const at = now + delay;
    let low = 0,
      high = due.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (due[middle]!.at > at) low = middle + 1;
      else high = middle;
    }
    due.splice(low, 0, { at, run });
  };

  let kept: StoredClass = { secret: "s", said: {}, people: {} },
    register: Roster | undefined = new Roster(kept),
    opened = clock();
  const devices: Device[] = Array.from({ length: 250 }, (_, i) => {
    const id = (1 + (i % people)).toString(16).padStart(16, "0");
    let stored = JSON.stringify(newMembership("k", id, id));
    return {
      id,
      shelf: {
        read: () => stored,
        write: (text) => {
          stored = text;
        },
      },
      done: nothing,
      page: undefined,
      ahead: Math.floor((chance() - 0.5) * 6e6),
    };
  });

  // A letter travels for up to 3 seconds. One of ten comes twice, and what is on its way to a closed page is lost.
  const travel = (run: () => void) => {
    for (let n = chance() < 0.1 ? 2 : 1; n > 0; n--) later(chance() * 3000, run);
  };
  const tell = (device: Device) => {
    const { page, id } = device,
      to = register;
    if (!page || !to) return;
    const letter = JSON.stringify(page.member.message());
    travel(() => {
      if (register !== to || device.page !== page) return;
      const answer = JSON.stringify(to.receive({ id, incarnation: page.incarnation }, JSON.parse(letter), clock()));
      kept = to.stored;
      travel(() => {
        if (device.page === page) page.member.receive(JSON.parse(answer));
      });
    });
  };
  const close = (device: Device) => {
    if (device.page) register?.left({ id: device.id, incarnation: device.page.incarnation }, clock());
    device.page = undefined;
  };
  const open = (device: Device) => {
    close(device);
    device.page = { incarnation: String(++pages), member: new Member(device.shelf, () => clock() + device.ahead) };
    device.page.member.recordProgress(progressValues(device.done));
    tell(device);
  };
  const work = (device: Device) => {
    const { done } = device,
      next = 1 + Math.floor(chance() * 12);
    device.done = pick([
      () => ({
        ...done,
        lessons: [...new Set([...done.lessons, next])],
        work: `lesson ${next}`,
        guesses: { ...done.guesses, [next]: Math.floor(chance() * 3) },
      }),
      () => ({ ...done, gaps: [...new Set([...done.gaps, 1 + (next % 9)])], work: `gap ${1 + (next % 9)}` }),
      () => ({
        ...done,
        passed: [...new Set([...done.passed, `Test${next}`])],
        broken: chance() < 0.5 ? ["double-vote"] : [],
      }),
    ])();
    if (device.page?.member.recordProgress(progressValues(device.done))) tell(device); // without a page, it is noted when one opens
  };

  for (const device of devices) later(chance() * 60_000, () => open(device));
  for (let n = 0; n < 4000; n++) {
    later(60_000 + chance() * (end - 120_000), () => {
      const device = pick(devices);
      if (chance() < 0.7) work(device);
      else if (chance() < 0.5) open(device);
      else {
        close(device);
        later(chance() * 300_000, () => open(device));
      }
    });
  }
  for (let n = 0; n < 8; n++) {
    later(chance() * (end - 60_000), () => {
      register = undefined;
      later(chance() * 30_000, () => {
        register = new Roster(kept);
        opened = clock();
        devices.forEach(tell);
      });
    });
  }
  later(end, () => devices.forEach(open)); // at last, everybody has a network again
  while (due.length > 0) {
    const next = due.pop()!;
    now = next.at;
    next.run();
  }

  const board = studentsOf(register, register.present, clock(), opened);
  assert.equal(board.length, people);
  for (const row of board) {
    const mine = devices.filter(({ id }) => id === row.id),
      all = <T>(of: (done: Progress) => readonly T[]) => [...new Set(mine.flatMap(({ done }) => of(done)))].sort();
    assert.deepEqual(
      [row.here, row.lessons.map(String).sort(), row.gaps.map(String).sort(), row.tests],
      [
        true,
        all(({ lessons }) => lessons.map(String)),
        all(({ gaps }) => gaps.map(String)),
        all(({ passed }) => passed),
      ],
      row.id,
    );
  }
});
