import assert from "node:assert/strict";
import { test } from "node:test";
import type { Member, State } from "../client/api";
import type { Mark } from "../pictures/ring-commands";
import { advance, stepOf, type Scene, type Stage } from "./tour";

interface Cluster {
  /** A letter for each server. This tab is A. */
  servers?: string;
  leader?: string;
  /** The leader before the last election. */
  previous?: string;
  closed?: string;
  cut?: string;
  /** The number of committed writes, of which closed servers have only the first. */
  writes?: number;
}

function sceneOf({ servers = "ABC", leader = "B", previous = "", closed = "", cut = "", writes = 0 }: Cluster): Scene {
  const ids = [...servers];
  const members = ids.map((id) => {
    const blocked = cut.includes(id) !== cut.includes("A"),
      term = previous && id !== previous ? 3 : 2;
    const role = id === leader ? "leader" : "follower";
    return {
      id,
      name: id,
      voter: true,
      self: id === "A",
      blocked,
      reachable: !blocked && !closed.includes(id),
      role,
      term,
    };
  }) as Member[];
  const quorum = {
    voters: ids.length,
    needed: (ids.length >> 1) + 1,
    alive: members.filter(({ reachable }) => reachable).length,
  };
  const state = {
    ...members[0],
    leader,
    members,
    quorum,
    problem: quorum.alive < quorum.needed && !cut ? "no-quorum" : "",
    election: previous ? { previous } : null,
    teaching: { groups: cut ? [[...cut], ids.filter((id) => !cut.includes(id))] : [] },
  } as unknown as State;
  const mark = (id: string, n: number): Mark => (n > 0 && closed.includes(id) ? "missing" : "committed");
  return {
    state,
    commandsOf: (id) => Array.from({ length: writes }, (_, n) => ({ text: `w${n}`, mark: mark(id, n) })),
  };
}

/** Checks the step that the tour shows after each change of the cluster. "" means that the previous step stays. */
function walk(stage: Stage, ...changes: [Cluster, string][]): void {
  for (const [cluster, want] of changes) {
    const scene = sceneOf(cluster);
    stage = advance(stage, scene);
    const step = stepOf(stage as Exclude<Stage, "seen">, scene);
    assert.equal(step ? `${step.number ?? "end"} ${step.title}` : "", want, JSON.stringify(cluster));
  }
}

const afterElection = { leader: "C", previous: "B" };

test("the tour leads through open, write, close, write again, reopen and cut off", () => {
  walk(
    "begun",
    [{ servers: "A", leader: "A" }, "1 Open two more tabs"],
    [{ servers: "AB" }, "1 Open one more tab"],
    [{}, "2 Write something"],
    [{ writes: 1 }, "3 Close the leader's tab"],
    [{ writes: 1, closed: "B", leader: "" }, ""],
    [{ ...afterElection, writes: 1, closed: "B" }, "4 Write again"],
    [{ ...afterElection, writes: 2, closed: "B" }, "5 Bring B back"],
    [{ ...afterElection, writes: 2 }, "6 Cut off the leader"],
    [{ writes: 2, cut: "C", leader: "A", previous: "C" }, "6 Only a majority goes on"],
    [{ writes: 2, leader: "A", previous: "C" }, "end That is Raft"],
  );
});

test("after a detour, the tour says how to get back to its step", () => {
  walk(
    "sent",
    [{ writes: 2, closed: "C" }, "3 Bring C back"],
    [{ writes: 1, closed: "BC", leader: "" }, "3 Bring B back"],
    [{ writes: 1, cut: "C" }, "3 Heal the partition"],
    [{ ...afterElection, writes: 1 }, "3 Close the leader's tab"],
  );
  walk("missed", [{ writes: 2, servers: "AB" }, "6 Open one more tab"]);
  walk("begun", [{ servers: "AB", closed: "B", leader: "" }, "1 Bring B back"]);
  walk("failover", [{ writes: 2, cut: "C" }, "6 Heal the partition"], [{ writes: 2 }, "6 Cut off the leader"]);
});

test("the tour says that the old leader has stepped down only when it has", () => {
  const text = (cluster: Cluster) => stepOf("cut", sceneOf(cluster))!.text;
  assert.match(text({ cut: "B" }), /will elect a new leader.*will step down/);
  assert.match(text({ ...afterElection, cut: "B" }), /have elected C.*has stepped down/);
});
