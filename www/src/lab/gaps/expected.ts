// Fills the results pane until a test has run. It shows a simulation of the correct behavior for the current gap.

import { drawOnce, h } from "../../ui/dom";
import { pack } from "../../learn/link";
import { at } from "../../ui/site";
import type { Model } from "../model";
import { introduction } from "./introduction";
import { sharded } from "./services";

/** Simulator options under which a server starts an election only at a "tick" command, and without a pre-vote. */
const manualTimers = "prevote=off stickiness=off checkquorum=off timeout=10s";

/** A scenario for each gap, as simulator commands. Commands number the servers from 1, but the picture labels them from
 * S0, as the student's code does. */
const scenes: readonly { caption: string; commands: string }[] = [
  {
    caption: "S0 asks for votes. S1 and S2 have not voted in this term, so they vote for it.",
    commands: `new 1 2 3 ${manualTimers}\ntick 1\nplay 14ms`,
  },
  {
    caption: "S1 starts a new term. S0, the old leader, steps down and may vote again.",
    commands: `new 1 2 3 ${manualTimers}\ntick 1\nplay 60ms\ntick 2\nplay 14ms`,
  },
  {
    caption: "Of seven servers, four must vote for S0 before it becomes leader, including S0 itself.",
    commands: `new 1 2 3 4 5 6 7 ${manualTimers}\ntick 1\nplay 21ms`,
  },
  {
    caption: "Three of five servers have x=1, so it is committed. S3 and S4 are cut off.",
    commands: `new 1 2 3 4 5 ${manualTimers}\ntick 1\nplay 60ms\ncut 4\ncut 5\npropose 1 x=1\nplay 60ms`,
  },
  {
    caption: "S1 lacks the entry before the new one, and refuses. S0 retries from an earlier index.",
    commands:
      `new 1 2 3 ${manualTimers}\nstored 1 terms=(1 1 2) term=2\nstored 2 terms=(1) term=2\n` +
      "stored 3 terms=(1 1 2) term=2\ntick 1\nplay 60ms",
  },
  {
    caption: "The log of S0 is longer, but its last entry has an older term. So S1 and S2 refuse.",
    commands:
      `new 1 2 3 ${manualTimers}\nstored 1 terms=(1 1 1) term=2\nstored 2 terms=(1 2) term=2\n` +
      "stored 3 terms=(1 2) term=2\ntick 1\nplay 25ms",
  },
  {
    caption: "Three of five servers have an entry from term 2. S0 leads a later term, so it does not commit it yet.",
    commands:
      `new 1 2 3 4 5 ${manualTimers} append=1\nstored 1 terms=(1 2) term=3\nstored 2 terms=(1 2) term=3\n` +
      "stored 3 terms=(1) term=3\nstored 4 terms=(1) term=3\nstored 5 terms=(1 3) term=3\ntick 1\n" +
      "deliver type=RequestVote\ndeliver type=RequestVoteReply\ndeliver to=2\ndrop to=4\ndrop to=5\n" +
      "deliver to=3\ndeliver to=1\ndeliver to=3\ndeliver to=1",
  },
  {
    caption: "S1 crashes and restarts. It still has its term, its vote and its log.",
    commands: `new 1 2 3 ${manualTimers}\ntick 1\nplay 60ms\npropose 1 x=1\nplay 60ms\ncrash 2\nplay 60ms\nrestart 2`,
  },
  {
    caption: "Two entries of S1 conflict with the leader's log and are deleted. The matching entries stay.",
    commands:
      `new 1 2 3 ${manualTimers}\nstored 1 terms=(1 1 2) term=2\nstored 2 terms=(1 1 1 1) term=2\n` +
      "stored 3 terms=(1 1 2) term=2\ntick 1\nplay 60ms",
  },
  {
    caption: "S0 crashes before it replies. The client retries at another server, and gets its answer there.",
    commands:
      "new 1 2 3 timeout=150ms\ntick 1\nplay 80ms\nask 1 1 x=1\nplay 15ms\ncrash 1\nplay 500ms\n" +
      "ask leader 1 again\nplay 80ms",
  },
  {
    caption: "Two clients wait at S0 at the same time. Each gets the result of its own operation.",
    commands: "new 1 2 3 timeout=150ms\ntick 1\nplay 80ms\nask 1 1 x=1\nask 1 2 y=2\nplay 80ms",
  },
  {
    caption: "Client 1 retries x=1, so the log has it twice. It is applied only once, so client 2 still reads x=2.",
    commands:
      "new 1 2 3 timeout=150ms\ntick 1\nplay 80ms\nask 1 1 x=1\nplay 15ms\ncrash 1\nplay 500ms\n" +
      "ask leader 2 x=2\nplay 80ms\nask leader 1 again\nplay 80ms\nask leader 2\nplay 80ms",
  },
  {
    caption: "S0 is cut off and still has x=1, while the others have x=2. So it must not answer the read.",
    commands:
      "new 1 2 3 checkquorum=off timeout=150ms\ntick 1\nplay 80ms\nask 1 1 x=1\nplay 80ms\ncut 1\n" +
      "play 500ms\nask leader 1 x=2\nplay 80ms\nask 1 2\nplay 60ms",
  },
  {
    caption: "S0 accepts x=1 while it is cut off. A new leader overwrites that entry, so the client must retry.",
    commands:
      "new 1 2 3 checkquorum=off timeout=150ms\ntick 1\nplay 80ms\ncut 1\nask 1 1 x=1\nplay 500ms\n" +
      "ask leader 2 x=2\nplay 80ms\nheal\nplay 80ms",
  },
  {
    caption: "S0 replaces its first entries with a snapshot. S2 has fallen behind, and receives the snapshot.",
    commands:
      "new 1 2 3 timeout=150ms\ntick 1\nplay 80ms\ncut 3\nask 1 1 x=1\nplay 80ms\nask 1 1 x=2\n" +
      "play 80ms\ncompact 1\nheal\nplay 150ms",
  },
];

/** The gaps whose captions speak of entries. A laptop has room for only one picture, so they show the logs. */
const gapsAboutLogs = [4, 5, 6, 7, 8, 9, 12, 14, 15];

export function expected({ gaps, runs, files }: Model): HTMLElement {
  const element = h("section", { class: "expected", "aria-label": "What should happen" });
  const draw = () => {
    const gap = gaps.current(),
      scene = gap && scenes[gap.number - 1];
    element.hidden = runs.selected !== undefined || !gap;
    if (element.hidden || !gap) return;
    drawOnce(element, gap.number, () => {
      if (!scene) return [introduction(sharded)]; // the simulator has no shards
      const frame = h("iframe", { title: "Simulation" });
      const picture = gapsAboutLogs.includes(gap.number) ? "logs" : "ring";
      // The simulation opens paused at its end, so that it does not compete with the compiler for the CPU.
      void pack(scene.commands).then((packed) => {
        frame.src = at(`embed/?gap=${gap.number}#s=${packed}&first=0&picture=${picture}&at=${Number.MAX_SAFE_INTEGER}`);
      });
      return [h("p", {}, scene.caption), frame];
    });
  };
  for (const emitter of [gaps.changed, runs.changed, files.replaced]) emitter.on(draw);
  return element;
}
