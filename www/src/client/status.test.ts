import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import type { Failure, State } from "./api";
import { noInvitation, roomStatus, stoppedStatus } from "./status";
import { failure } from "./store";

const working = {
  role: "follower",
  problem: "",
  waiting: null,
  conflicts: [],
  voting: { quorum: "dynamic" },
  storage: { cause: "" },
  reason: "This server",
};
const reasonOf = (change: object) => roomStatus({ ...working, ...change } as unknown as State).reason;
const [passing, lasting] = [true, false].map((helps) => ({ missing: ["a"], helps }));

/** Returns the values of the constants of a type in a Go file. */
function declared(file: string, type: string): string[] {
  const source = readFileSync(`wasm/tab/view/${file}`, "utf8");
  return [...source.matchAll(new RegExp(`\\t\\w+ +${type} = "(.*?)"`, "g"))].map((match) => match[1]!);
}

// A state is named by its kind and its code:
//
//   cause    a server that waits, with this state.cause; wasm/tab/view/cause_test.go has the facts behind each
//   running  a server that has waited for long with this state.problem, and without a known cause
//   stopped  a server that has stopped for good with this state.problem
//   storage  the same for the problem "storage", with this state.storage.cause
//   error    a machine that has stopped, or a join() that has failed, with this code
const reasons: Record<string, string> = {
  "This device finds nobody who can let it into the room. Wait for the others, or ask for a new invitation.":
    "cause:alone",
  "This device has no connection to the others at the moment. It keeps trying.": "cause:disconnected",
  "This device cannot reach the room. Check the network, and the browser's permissions for this site.": "cause:network",
  "This device cannot reach the others. Check the network.": "cause:network,working",
  "Another tab of this browser seems to be holding up the room. Close this site's other tabs.": "cause:other-tab",
  "This room is paused until more of its devices return.": "cause:paused",
  "This room is paused until its host returns.": "cause:paused,host",
  "This device has been cut off from the room.": "running:isolated",
  "This browser's data does not match the room. Open the invitation in another browser.": "running:other-cluster",
  "The browser's storage is not responding. Close this site's other tabs.": "running:slow-storage storage:busy",
  "This page is out of date. Reload it.": "running:outdated storage:newer error:outdated",
  "This invitation is damaged. Ask for it again, and copy all of it.": "stopped:link error:link",
  "This device was removed from the room.": "stopped:removed",
  "The browser cannot store this room. Free some space, allow this site to store data, and reload the page.":
    "storage:full storage:denied",
  "The browser's storage has failed. Reload the page.":
    "stopped:storage storage:damaged storage:other storage:taken error:storage",
  "The browser has closed this page's storage. Reload the page.": "storage:closed",
  "This site's data was deleted from the browser. Reload the page.": "storage:cleared",
  "This page no longer shows the same as the others. Reload it.": "error:diverged",
  // The last two claim no cause.
  "This device cannot take part in the room at the moment. It keeps trying.":
    "running: running:partition running:two-clusters running:joining running:alone running:no-quorum " +
    "running:no-leader running:signaling running:broadcast running:unheard-of",
  "This page has stopped. Reload it to try again.":
    "stopped:starting stopped:crashed stopped:left stopped:copied stopped:restored stopped:replaced " +
    "stopped:discarded stopped:founded stopped:unheard-of error: error:failed error:stopped error:invalid",
};

function reasonFor(state: string): string {
  const [kind, code, variant] = state.split(/[:,]/) as [string, string, string?];
  const stopped = { role: "stopped", waiting: lasting };
  if (kind === "error") return stoppedStatus(failure(code as Failure["code"], "a server")).reason;
  if (kind === "storage") return reasonOf({ ...stopped, problem: "storage", storage: { cause: code } });
  if (kind === "stopped") return reasonOf({ ...stopped, problem: code });
  if (kind === "running") return reasonOf({ problem: code, waiting: lasting });
  const voting = { quorum: variant === "host" ? "host" : "dynamic" };
  return reasonOf({ cause: code, voting, waiting: variant === "working" ? null : passing });
}

test("every state has its sentence, without the terms of Raft", () => {
  const listed = Object.values(reasons).flatMap((states) => states.split(" "));
  for (const [sentence, states] of Object.entries(reasons)) {
    assert.doesNotMatch(sentence, /server|cluster|leader|voter|quorum|commit|\(\)/);
    for (const state of states.split(" ")) assert.equal(reasonFor(state), sentence, state);
  }
  const [problems, causes] = [declared("problems.go", "Problem"), declared("cause.go", "Cause")];
  assert.ok(problems.length > 20 && causes.length > 4);
  for (const cause of causes) assert.ok(listed.includes(`cause:${cause}`), cause);
  for (const code of problems)
    assert.ok(listed.includes(`running:${code}`) || listed.includes(`stopped:${code}`), code);
});

test("a stranger reads that an invitation is needed", () => {
  const error = Object.assign(failure("link", "no key"), { cause: noInvitation });
  assert.equal(stoppedStatus(error).reason, "You need an invitation to open this room.");
});

test("a join() that the storage has failed gets the sentence for that cause", () => {
  for (const cause of ["full", "denied", "busy", "newer", "other"]) {
    const error = Object.assign(failure("storage", "a server"), { cause });
    assert.equal(stoppedStatus(error).reason, reasonFor(`storage:${cause}`));
  }
});

test("a problem that may soon pass has no sentence", () => {
  for (const problem of ["", ...declared("problems.go", "Problem")]) {
    for (const role of ["follower", "joining", "stopped"]) {
      assert.equal(reasonOf({ problem, role }), "");
      assert.equal(reasonOf({ problem, role, waiting: passing }) !== "", problem === "signaling");
    }
  }
});

test("a room that was continued without its host says so, and does not claim to wait for that host", () => {
  for (const waiting of [null, passing, lasting]) {
    const reason = reasonOf({ withoutHost: true, waiting, voting: { quorum: "host" }, cause: waiting && "paused" });
    assert.match(reason, /^This.* without its host/);
    assert.doesNotMatch(reason, /until its host/);
  }
  assert.match(reasonOf({ withoutHost: true, waiting: lasting, conflicts: [{}] }), /two versions/);
});
