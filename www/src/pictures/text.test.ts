import assert from "node:assert/strict";
import { test } from "node:test";
import { fit } from "./text";

test("a text is cut to its width, with few measurements however long it is", () => {
  let measurements = 0;
  const measureText = (text: string) => {
    measurements++;
    return { width: text.length };
  };
  Object.assign(globalThis, { document: { createElement: () => ({ getContext: () => ({ measureText }) }) } });
  const widths = [1, 2, 4, 7, 8];
  assert.deepEqual(
    widths.map((width) => fit(["ab cdefg"], width, "font")),
    ["", "a…", "ab…", "ab cde…", "ab cdefg"],
  );
  measurements = 0;
  assert.equal(fit(["k".repeat(1024)], 4, "font"), "kkk…");
  assert.ok(measurements < 20, `${measurements} measurements`);
});
