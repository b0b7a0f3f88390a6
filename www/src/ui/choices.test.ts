import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";

import { inDisplayOrder } from "./choices";

test("the right answers of the lessons are spread over all positions", () => {
  const folder = `${existsSync("raft") ? "." : ".."}/raft/stage/lessons`;
  const positions = readdirSync(folder).map((name) => {
    const answers = [...readFileSync(`${folder}/${name}`, "utf8").matchAll(/^(right|wrong): (.*)/gm)];
    const texts = answers.map((answer) => answer[2]!);
    return inDisplayOrder(answers, texts).findIndex((answer) => answer[1] === "right");
  });
  for (const position of [0, 1, 2])
    assert.ok(
      Math.abs(positions.filter((each) => each === position).length - positions.length / 3) <= 1,
      positions.join(),
    );
});
