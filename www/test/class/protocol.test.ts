import assert from "node:assert/strict";
import { test } from "node:test";

import { refusalText } from "../../src/class/model/board";
import type { TeacherMessage } from "../../src/class/model/member";
import { mismatchOf, protocol } from "../../src/class/model/protocol";
import { identities, Lecture, OwnTab, TeacherTab } from "./simulation/lecture";

function classWithAnn() {
  const lecture = new Lecture();
  const teacher = new TeacherTab(lecture);
  const ann = new OwnTab(lecture, identities[0]!);
  lecture.deliverAll();
  ann.rename("Ann");
  lecture.deliverAll();
  /** Sends a message from Ann's page that reports a lesson. Returns her lessons on the board, and the warning. */
  const report = (fields: object) => {
    ann.send({ told: { name: [1, "Ann"], "lesson 1": [1, "done"] }, ...fields });
    lecture.deliverAll();
    return teacher.run(({ room }) => [room.people[0]!.lessons, refusalText(room.refused)]);
  };
  return { lecture, teacher, ann, report };
}

test("a page accepts the numbers next to its own", () => {
  const mismatches = [-2, -1, 0, 1, 2].map((difference) => mismatchOf({ protocol: protocol + difference }));
  assert.deepEqual(mismatches, ["older", undefined, undefined, undefined, "newer"]);
});

test("a malformed message is not taken for one of another release", () => {
  for (const message of [undefined, null, 7, "told", {}, { protocol: "9" }])
    assert.equal(mismatchOf(message), undefined);
});

test("the teacher accepts a student's page of the previous release", () => {
  assert.deepEqual(classWithAnn().report({ protocol: protocol - 1, papers: {} }), [[1], ""]);
});

test("the teacher refuses an older page of a student, and names it until it has closed", () => {
  const { teacher, ann, report } = classWithAnn();
  const refusal = "The page of Ann is too old for this class. Ask them to reload it.";
  assert.deepEqual(report({ papers: {} }), [[], refusal]);
  teacher.receive({ type: "left", peer: { id: ann.identity.id, incarnation: "0" } });
  assert.deepEqual(teacher.room.refused, []);
});

test("the teacher refuses a much newer page of a student, and is told to reload", () => {
  const [lessons, warning] = classWithAnn().report({ protocol: protocol + 2, papers: {} });
  assert.deepEqual([lessons, warning], [[], "This page is too old for the page of Ann. Reload this page."]);
});

test("a refused page of a student gets only the teacher's number, which confirms nothing", (t) => {
  const { ann, report } = classWithAnn();
  const receive = t.mock.method(ann.member, "receive");
  report({});
  assert.deepEqual(
    receive.mock.calls.map((call) => call.arguments),
    [[{ protocol }]],
  );
});

test("a student follows a teacher's page of the previous release, but neither an older nor a much newer one", () => {
  const { ann } = classWithAnn();
  const hear = (fields: Partial<TeacherMessage>) =>
    ann.run(({ member }) => {
      member.receive({ at: Date.now(), said: { go: [Date.now(), "lesson 2"] }, ...fields });
      return [member.refusal, member.takeCommand()];
    });
  assert.deepEqual(hear({ got: "" }), ["older", undefined]);
  assert.deepEqual(hear({ protocol: protocol + 2, got: "" }), ["newer", undefined]);
  assert.deepEqual(hear({ protocol: protocol - 1, got: "" }), [undefined, "lesson 2"]);
});
