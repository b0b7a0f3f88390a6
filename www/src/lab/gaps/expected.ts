// Shows on the stage what should happen at the gap where the student is, until a test has run.

import { h, say } from "../../ui/dom";
import { pack } from "../../learn/link";
import { at } from "../../ui/site";
import type { Model } from "../model";

const quiet = "prevote=off stickiness=off checkquorum=off timeout=10s";

/** For each gap: what happens if its rule is kept, and the commands of the stage that show it. The stage calls its
 * servers 1, 2 and 3. They are shown as S0, S1 and S2, as in the student's code. */
const scenes: readonly { words: string; commands: string }[] = [
  {
    words: "S0 asks for votes. S1 and S2 have not voted in this term, so they vote for it.",
    commands: `new 1 2 3 ${quiet}\ntick 1\nplay 14ms`,
  },
  {
    words: "S1 begins a new term. S0 led the old one. It follows now, and its vote is free again.",
    commands: `new 1 2 3 ${quiet}\ntick 1\nplay 60ms\ntick 2\nplay 14ms`,
  },
  {
    words: "Of seven servers, four must vote for S0 before it leads, itself included.",
    commands: `new 1 2 3 4 5 6 7 ${quiet}\ntick 1\nplay 21ms`,
  },
  {
    words: "Three of five servers have x=1, so it is committed. S3 and S4 are cut off.",
    commands: `new 1 2 3 4 5 ${quiet}\ntick 1\nplay 60ms\ncut 4\ncut 5\npropose 1 x=1\nplay 60ms`,
  },
  {
    words: "S1 lacks the entry before the new one, and refuses. S0 tries again from further back.",
    commands: `new 1 2 3 ${quiet}\nstored 1 terms=(1 1 2) term=2\nstored 2 terms=(1) term=2\nstored 3 terms=(1 1 2) term=2\ntick 1\nplay 60ms`,
  },
  {
    words: "The log of S0 is longer, but its last entry has an older term. So S1 and S2 refuse.",
    commands: `new 1 2 3 ${quiet}\nstored 1 terms=(1 1 1) term=2\nstored 2 terms=(1 2) term=2\nstored 3 terms=(1 2) term=2\ntick 1\nplay 25ms`,
  },
  {
    words:
      "S0 leads, and its entry t2 is on three of five servers. It is of an older term, so S0 does not commit it yet.",
    commands: `new 1 2 3 4 5 ${quiet} append=1\nstored 1 terms=(1 2) term=3\nstored 2 terms=(1 2) term=3\nstored 3 terms=(1) term=3\nstored 4 terms=(1) term=3\nstored 5 terms=(1 3) term=3
tick 1\ndeliver type=RequestVote\ndeliver type=RequestVoteReply\ndeliver to=2\ndrop to=4\ndrop to=5\ndeliver to=3\ndeliver to=1\ndeliver to=3\ndeliver to=1`,
  },
  {
    words: "S1 has crashed and comes back. It still has its term, its vote and its log.",
    commands: `new 1 2 3 ${quiet}\ntick 1\nplay 60ms\npropose 1 x=1\nplay 60ms\ncrash 2\nplay 60ms\nrestart 2`,
  },
  {
    words: "S1 had two entries that S0 does not have. They conflict with new ones and go. All others stay.",
    commands: `new 1 2 3 ${quiet}\nstored 1 terms=(1 1 2) term=2\nstored 2 terms=(1 1 1 1) term=2\nstored 3 terms=(1 1 2) term=2\ntick 1\nplay 60ms`,
  },
  {
    words: "S0 has crashed before it answered. The client asks another server, and gets its answer there.",
    commands:
      "new 1 2 3 timeout=150ms\ntick 1\nplay 80ms\nask 1 1 x=1\nplay 15ms\ncrash 1\nplay 500ms\nask leader 1 again\nplay 80ms",
  },
  {
    words: "Two clients wait at S0 at the same time. Each gets the answer to what it has asked.",
    commands: "new 1 2 3 timeout=150ms\ntick 1\nplay 80ms\nask 1 1 x=1\nask 1 2 y=2\nplay 80ms",
  },
  {
    words:
      "Client 1 had no answer, and sends x=1 again. The log has it twice. It counts once, so client 2 still reads x=2.",
    commands:
      "new 1 2 3 timeout=150ms\ntick 1\nplay 80ms\nask 1 1 x=1\nplay 15ms\ncrash 1\nplay 500ms\nask leader 2 x=2\nplay 80ms\nask leader 1 again\nplay 80ms\nask leader 2\nplay 80ms",
  },
  {
    words: "S0 is cut off and still has x=1, while the others have x=2. So it must not answer the read.",
    commands:
      "new 1 2 3 checkquorum=off timeout=150ms\ntick 1\nplay 80ms\nask 1 1 x=1\nplay 80ms\ncut 1\nplay 500ms\nask leader 1 x=2\nplay 80ms\nask 1 2\nplay 60ms",
  },
  {
    words:
      "S0 was cut off when client 1 asked it. Another server leads now, and x=1 will never be committed: the client has to ask again.",
    commands:
      "new 1 2 3 checkquorum=off timeout=150ms\ntick 1\nplay 80ms\ncut 1\nask 1 1 x=1\nplay 500ms\nask leader 2 x=2\nplay 80ms\nheal\nplay 80ms",
  },
  {
    words: "S0 has a snapshot in place of its first entries. S2 was away, and gets the snapshot.",
    commands:
      "new 1 2 3 timeout=150ms\ntick 1\nplay 80ms\ncut 3\nask 1 1 x=1\nplay 80ms\nask 1 1 x=2\nplay 80ms\ncompact 1\nheal\nplay 150ms",
  },
];

export function expected({ gaps, runs, files }: Model): HTMLElement {
  const title = h("h2"),
    words = h("p");
  const frame = h("iframe", { title: "The stage" });
  const element = h("section", { class: "expected", "aria-label": "What should happen" }, title, words, frame);
  let shown = 0;
  const draw = () => {
    const number = gaps.current()?.number ?? 0,
      scene = scenes[number - 1];
    element.hidden = runs.selected !== undefined || !scene;
    if (element.hidden || number === shown) return;
    shown = number;
    say(title, `What should happen at gap ${number}`);
    say(words, scene!.words);
    // The stage stands still at the end of the scene, so that it leaves the processor to the compiler.
    // Without another address before #, the browser would not load it again.
    void pack(scene!.commands).then((packed) => {
      frame.src = at(`embed/?gap=${number}#s=${packed}&first=0&at=${Number.MAX_SAFE_INTEGER}`);
    });
  };
  for (const emitter of [gaps.changed, runs.changed, files.replaced]) emitter.on(draw);
  return element;
}
