import assert from "node:assert/strict";
import { test } from "node:test";
import type { Member, State } from "../client/api";
import { forget } from "../platform/web-storage";
import type { Mark } from "../pictures/ring-commands";
import type { ElectionSummary } from "./election";
import { followTour, storeStage, type Scene, type Stage, type Step } from "./tour";

interface Cluster {
  /** A letter for each server. This tab is A. */
  servers?: string;
  leader?: string;
  /** The leader before the last election. */
  previous?: string;
  closed?: string;
  /** Those of the closed servers whose tabs are open after a crash. */
  crashed?: string;
  cut?: string;
  /** The servers that run in this tab. */
  hosted?: string;
  /** The number of committed writes, and how many of them closed servers have. */
  writes?: number;
  closedHave?: number;
  room?: string;
  checkQuorum?: boolean;
}

function sceneOf(cluster: Cluster): Scene {
  const { servers = "ABC", leader = "B", previous = "", closed = "", cut = "", hosted = "" } = cluster,
    { writes = 0, closedHave = 1, room = "first", checkQuorum = true } = cluster;
  const ids = [...servers];
  const members = ids.map((id) => {
    const blocked = cut.includes(id) !== cut.includes("A");
    return {
      id,
      name: id,
      voter: true,
      self: id === "A",
      device: "",
      host: hosted.includes(id) ? "A" : "",
      blocked,
      transport: closed.includes(id) ? "" : "webrtc",
      reachable: !blocked && !closed.includes(id),
      role: id === leader ? "leader" : "follower",
      term: previous && id !== previous ? 3 : 2,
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
    room: { name: room },
    problem: quorum.alive < quorum.needed && !cut ? "no-quorum" : "",
    election: previous ? { previous, leader, term: 3 } : null,
    teaching: { checkQuorum, groups: cut ? [[...cut], ids.filter((id) => !cut.includes(id))] : [] },
  } as unknown as State;
  const mark = (id: string, n: number): Mark => (n >= closedHave && closed.includes(id) ? "missing" : "committed");
  return {
    state,
    commands: {
      of: (id) => Array.from({ length: writes }, (_, n) => ({ text: `w${n}`, mark: mark(id, n) })),
      newestCommitted: () => (writes > 0 ? { text: `w${writes - 1}`, term: writes > closedHave ? 3 : 2 } : undefined),
    },
    election: state.election ? ({ election: state.election, previous } as ElectionSummary) : undefined,
    crashed: [...(cluster.crashed ?? "")],
  };
}

function begin(stage: Stage): void {
  storeStage(stage);
  forget("tabraft.welcome.room");
}

function stepAt(stage: Stage, cluster: Cluster): Step {
  begin(stage);
  return followTour(sceneOf(cluster))!;
}

/** Checks the step that the tour shows after each change of the cluster. */
function walk(stage: Stage, ...changes: [Cluster, string][]): void {
  begin(stage);
  for (const [cluster, want] of changes) {
    const { number = "end", title } = followTour(sceneOf(cluster))!;
    assert.equal(`${number} ${title}`, want, JSON.stringify(cluster));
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
    [{ writes: 1, closed: "B", leader: "" }, "3 Waiting for a leader…"],
    [{ ...afterElection, writes: 1, closed: "B" }, "4 Replay, then write"],
    [{ ...afterElection, writes: 2, closed: "B" }, "5 Bring B back"],
    [{ ...afterElection, writes: 2 }, "6 Cut off the leader"],
    [{ writes: 2, cut: "C", leader: "A", previous: "C" }, "6 Only a majority goes on"],
    [{ writes: 2, leader: "A", previous: "C" }, "end That is Raft"],
  );
});

test("the tour follows a visitor who closes the leader without writing first", () => {
  const closed = { ...afterElection, closed: "B", closedHave: 0 };
  walk(
    "begun",
    [{}, "2 Write something"],
    [closed, "4 Replay, then write"],
    [{ ...closed, writes: 1 }, "5 Bring B back"],
  );
  assert.doesNotMatch(stepAt("begun", closed).text, /survived|each server/);
  assert.match(stepAt("begun", { closed: "C" }).text, /each running server/);
});

test("the step after closing the leader offers the replay, and names the leader that was closed", () => {
  const step = stepAt("sent", { ...afterElection, closed: "B", writes: 1 });
  assert.match(step.text, /elected C in place of B.*starts a new term.*“w0” survived/);
  assert.equal(step.replay?.election.leader, "C");
});

test("the second write differs from the first", () => {
  begin("sent");
  const scene = sceneOf({ ...afterElection, closed: "B", writes: 1 });
  scene.commands.newestCommitted = () => ({ text: "shape = circle", term: 2 });
  assert.deepEqual(followTour(scene)!.action, { kind: "enter", line: "put size big" });
});

test("after a detour, the tour says how to get back to its step", () => {
  walk(
    "sent",
    [{ writes: 2, closed: "C" }, "3 Bring C back"],
    [{ writes: 1, closed: "BC", leader: "" }, "3 Bring back a majority"],
    [{ writes: 1, cut: "C" }, "3 Heal the partition"],
    [{ writes: 1, servers: "ABCDE", closed: "E" }, "3 Close the leader's tab"],
    [{ ...afterElection, writes: 1 }, "3 Close the leader's tab"],
  );
  walk("missed", [{ writes: 2, servers: "AB" }, "6 Open one more tab"]);
  walk("begun", [{ servers: "AB", closed: "B", leader: "" }, "1 Bring B back"]);
  walk("failover", [{ writes: 2, cut: "C" }, "6 Heal the partition"], [{ writes: 2 }, "6 Cut off the leader"]);
});

test("the tour gives no advice for a case that it does not know to apply", () => {
  for (const stage of ["begun", "sent", "missed", "failover"] as const)
    for (const cluster of [
      { servers: "AB", closed: "B", leader: "" },
      { ...afterElection, writes: 2, closed: "B" },
      { writes: 1, closed: "BC", leader: "" },
      { writes: 1, hosted: "B", closed: "C" },
    ])
      assert.doesNotMatch(stepAt(stage, cluster).text, /crash|\bIf\b|\bmay\b/);
});

test("a crashed server is to be restarted, because a new tab would start another one", () => {
  const crashed = { ...afterElection, writes: 2, closed: "B", crashed: "B" };
  walk("missed", [crashed, "5 Restart B"], [{ ...crashed, closed: "BC", leader: "" }, "5 Restart B"]);
  assert.equal(stepAt("missed", crashed).action, undefined);
});

test("a visitor who returns with one tab is asked for more, before any tab is to be closed", () => {
  walk(
    "sent",
    [{ writes: 1, hosted: "BC" }, "3 Open another tab"],
    [{ writes: 1, hosted: "C" }, "3 Open another tab"],
    [{ writes: 1 }, "3 Close the leader's tab"],
  );
});

test("on a phone, the tour names paused tabs where its servers are missing, and offers a way on", () => {
  const joining = { role: "joining", problem: "alone" };
  for (const [cluster, change, namesPause, offersLessons] of [
    [{ servers: "A", leader: "A" }, {}, true, true],
    [{ servers: "A" }, joining, true, true],
    [{ closed: "BC", leader: "" }, {}, true, true],
    [{ hosted: "BC" }, {}, true, true],
    [{ ...afterElection, closed: "B" }, {}, true, false],
    [{ servers: "A" }, { ...joining, room: { guest: true } }, false, false],
    [{ closed: "BC", crashed: "BC", leader: "" }, {}, false, false],
    [{ cut: "A" }, {}, false, false],
    [{}, {}, false, false],
  ] as const) {
    const scene = sceneOf(cluster);
    Object.assign(scene.state, change);
    for (const isPhone of [true, false]) {
      begin("begun");
      const step = followTour({ ...scene, isPhone })!;
      assert.equal(step.text.includes("pause hidden tabs"), isPhone && namesPause, step.text);
      assert.equal(step.offersLessons ?? false, isPhone && offersLessons, step.text);
    }
  }
});

test("there is no tour on a page whose link names no room", () => {
  begin("begun");
  const scene = sceneOf({});
  assert.equal(followTour({ ...scene, state: { ...scene.state, role: "stopped", problem: "link" } }), undefined);
});

test("the tour does not say that a server joins while it is being removed", () => {
  begin("begun");
  const scene = sceneOf({});
  assert.match(followTour({ ...scene, state: { ...scene.state, role: "joining", leaving: true } })!.title, /removed/);
});

test("the tour does not deny a leader that is removing itself", () => {
  begin("begun");
  const scene = sceneOf({});
  assert.match(followTour({ ...scene, state: { ...scene.state, leader: "Z" } })!.title, /members are changing/);
});

test("the tour begins again in another room", () => {
  walk("failover", [{ writes: 2 }, "6 Cut off the leader"], [{ room: "second" }, "2 Write something"]);
  assert.doesNotMatch(stepAt("sent", {}).text, /committed/, "a stage that was stored without its room");
});

test("the tour says that the old leader has stepped down only when it has", () => {
  const text = (cluster: Cluster) => stepAt("cut", cluster).text;
  assert.match(text({ cut: "B" }), /^B cannot reach a majority to commit anything.$/);
  assert.match(text({ cut: "B", checkQuorum: false }), /has not noticed/);
  assert.match(text({ ...afterElection, cut: "B" }), /with a newly elected leader, C.*has stepped down/);
  assert.doesNotMatch(text({ servers: "ABCDE", ...afterElection, closed: "B", cut: "E" }), /old leader/);
});

test("a server that is closed behind a partition does not count for its side", () => {
  assert.equal(stepAt("cut", { leader: "", cut: "A", closed: "C" }).title, "Heal the partition");
});

test("in a large room, or during a partition that it has not asked for, the tour says only who leads", () => {
  const rule = "Only a side with a majority can commit anything.";
  for (const [stage, servers] of [
    ["cut", "ABCD"],
    ["sent", "ABC"],
  ] as const) {
    assert.equal(stepAt(stage, { servers, ...afterElection, cut: "B" }).text, `C leads. ${rule}`);
    assert.equal(stepAt(stage, { servers, leader: "C", previous: "A", cut: "A" }).text, rule);
  }
});

test("a leader that the tour has cut off is told who leads on the other side", () => {
  assert.match(stepAt("cut", { leader: "C", previous: "A", cut: "A" }).text, /^A majority has elected C, which is on/);
});

test("the tour goes on after an election of which it cannot say whom the winner has replaced", () => {
  begin("sent");
  const scene = sceneOf({ servers: "ABCDE", ...afterElection, closed: "B", writes: 1 });
  scene.election!.previous = undefined;
  assert.match(followTour(scene)!.text, /^A majority elected C\. /);
});
