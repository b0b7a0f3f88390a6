import assert from "node:assert/strict";
import { test } from "node:test";

import type { Membership } from "../../src/membership/state";
import type { Progress } from "../../src/ui/progress";
import { studentsOf } from "../../src/class/model/board";
import { Member, newMembership, progressValues, type MembershipStorage } from "../../src/class/model/member";
import { Roster } from "../../src/class/model/roster";
import { random } from "./simulation/random";
import type { StoredClass } from "../../src/class/model/state";

const nothing: Progress = {
  lessons: [],
  guesses: {},
  gaps: [],
  gapsOf: 9,
  tests: 0,
  testsOf: 28,
  laterGaps: [],
  passed: [],
  broken: [],
  bugs: [],
  inTabs: false,
  service: 0,
  serviceOf: 23,
  shards: 0,
  shardsOf: 23,
  quizResult: "",
  work: "",
  failure: "",
};

/** A student's browser. Its storage and progress survive a reload. */
interface Device {
  id: string;
  storage: MembershipStorage;
  done: Progress;
  page: { incarnation: string; member: Member } | undefined;
  ahead: number;
}

// In a 45-minute class, 200 students with 250 devices work on lessons, gaps and tests. All pages, including the
// teacher's, reload, sleep and change networks at random. Messages are delayed, reordered, duplicated or lost. In the
// end the board must show each student once, with all of their progress.
test("the board converges to one complete row per student, despite faults", () => {
  const chance = random(Number(process.env["SEED"] ?? 1)),
    pick = <T>(all: readonly T[]): T => all[Math.floor(chance() * all.length)]!;
  const people = 200,
    end = 45 * 60_000,
    start = 1.8e12;
  let now = 0,
    pages = 0;
  const clock = () => start + Math.floor(now);
  const due: { at: number; run: () => void }[] = [];
  /** Schedules a function after a delay. `due` is sorted with the earliest item last. */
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
    roster: Roster | undefined = new Roster(kept),
    opened = clock();
  const devices: Device[] = Array.from({ length: 250 }, (_, i) => {
    const id = (1 + (i % people)).toString(16).padStart(16, "0");
    let stored = newMembership("k", id, id);
    return {
      id,
      storage: {
        read: () => stored,
        write: (next: Membership) => (stored = next),
        writeEntered: () => undefined,
      },
      done: nothing,
      page: undefined,
      ahead: Math.floor((chance() - 0.5) * 6e6),
    };
  });

  // A message takes up to 3 seconds. One in ten is duplicated, and messages to a closed page are lost.
  const deliver = (run: () => void) => {
    for (let n = chance() < 0.1 ? 2 : 1; n > 0; n--) later(chance() * 3000, run);
  };
  const sendState = (device: Device) => {
    const { page, id } = device,
      to = roster;
    if (!page || !to) return;
    const letter = JSON.stringify(page.member.message());
    deliver(() => {
      if (roster !== to || device.page !== page) return;
      const answer = JSON.stringify(to.receive({ id, incarnation: page.incarnation }, JSON.parse(letter), clock()));
      kept = to.stored;
      deliver(() => {
        if (device.page === page) page.member.receive(JSON.parse(answer));
      });
    });
  };
  const close = (device: Device) => {
    if (device.page) roster?.left({ id: device.id, incarnation: device.page.incarnation }, clock());
    device.page = undefined;
  };
  const open = (device: Device) => {
    close(device);
    device.page = { incarnation: String(++pages), member: new Member(device.storage, () => clock() + device.ahead) };
    device.page.member.recordProgress(progressValues(device.done));
    sendState(device);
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
    // Without an open page, the progress is recorded when one opens.
    if (device.page?.member.recordProgress(progressValues(device.done))) sendState(device);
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
      roster = undefined;
      later(chance() * 30_000, () => {
        roster = new Roster(kept);
        opened = clock();
        devices.forEach(sendState);
      });
    });
  }
  later(end, () => devices.forEach(open)); // finally, all devices reconnect
  while (due.length > 0) {
    const next = due.pop()!;
    now = next.at;
    next.run();
  }

  const board = studentsOf(roster, roster.present, clock(), opened);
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
