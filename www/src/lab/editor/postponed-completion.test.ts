import assert from "node:assert/strict";
import { test } from "node:test";

import * as cm from "../../../vendor/codemirror.mjs";
import { Emitter } from "../../ui/emitter";
import { postponer } from "./postponed-completion";

/** Asks for completions while the service is not loaded, and returns how often the list starts once it is. */
function startsAfter(...requests: ("typing" | "Ctrl-Space")[]): number {
  const language = { ready: new Emitter(), started: false };
  const postpone = postponer(language);
  const state = cm.EditorState.create({ doc: "rf.la", selection: { anchor: 5 }, extensions: cm.autocompletion() });
  let starts = 0;
  const view = { hasFocus: true, state, dispatch: () => starts++ };
  for (const request of requests)
    postpone({ view, state, pos: 5, explicit: request === "Ctrl-Space" } as unknown as cm.CompletionContext);
  language.ready.emit();
  return starts;
}

test("a name that was typed before the service had loaded is completed when it has", () => {
  assert.equal(startsAfter("typing", "typing"), 1);
});

test("a list that Ctrl-Space has opened does not start again when the service has loaded", () => {
  assert.equal(startsAfter("typing", "Ctrl-Space"), 0);
});
