import assert from "node:assert/strict";
import { test } from "node:test";
import { stepWords } from "./first-steps";

const quorum = (voters: number, alive = voters) => ({ quorum: { voters, alive, needed: 2 } });

test("somebody new is led from one tab to the loss of a leader", () => {
  assert.match(stepWords(quorum(1), undefined).text, /each tab is one/);
  assert.match(stepWords(quorum(2), "begun").text, /one more tab/);
  assert.match(stepWords(quorum(3), "begun").text, /send a command/);
  assert.match(stepWords(quorum(3), "sent").text, /close the tab that leads/);
  assert.equal(stepWords(quorum(3, 2), "sent").done, true);
  assert.equal(stepWords(quorum(3), "seen").text, "");
});
