// Fills the results pane until a test has run. It shows a simulation of the correct behavior for the current gap, or
// else the introduction to the gap's service.

import { drawOnce, h } from "../../ui/dom";
import { pack } from "../../simulator/link";
import { at } from "../../ui/site";
import type { Model } from "../model";
import { introduction } from "./introduction";

/** Simulator options under which a server starts an election only at a "tick" command, and without a pre-vote. */
const manualTimers = "prevote=off stickiness=off checkquorum=off timeout=10s";

interface Scene {
  /** A laptop has room for only one picture. A caption that speaks of entries needs the logs. */
  picture: "ring" | "logs";
  /** Describes the end of the scenario, at which the picture opens. */
  caption: string;
  /** Simulator commands. They number the servers from 1, but the picture labels them from S0, as the lab does. */
  commands: string;
}

/** The scenarios, by gap. The pictures show neither clients nor shards, so gaps about those have none. */
const scenes: Partial<Record<number, Scene>> = {
  1: {
    picture: "ring",
    caption: "S0 asks for votes. S1 and S2 have not voted in this term, so they vote for it.",
    commands: `new 1 2 3 ${manualTimers}\ntick 1\nplay 14ms`,
  },
  2: {
    picture: "ring",
    caption: "S1 starts a new term. S0, the old leader, steps down and may vote again.",
    commands: `new 1 2 3 ${manualTimers}\ntick 1\nplay 60ms\ntick 2\nplay 14ms`,
  },
  3: {
    picture: "ring",
    caption: "Of seven servers, four must vote for S0 before it becomes leader, including S0 itself.",
    commands: `new 1 2 3 4 5 6 7 ${manualTimers}\ntick 1\nplay 21ms`,
  },
  4: {
    picture: "logs",
    caption: "Three of five servers have x=1, so it is committed. S3 and S4 are cut off.",
    commands: `new 1 2 3 4 5 ${manualTimers}\ntick 1\nplay 60ms\ncut 4\ncut 5\npropose 1 x=1\nplay 60ms`,
  },
  5: {
    picture: "logs",
    caption: "S0 has sent entry 4. S1 lacks the entry before it, and refuses. S2 has that entry, and accepts.",
    commands:
      `new 1 2 3 ${manualTimers}\nstored 1 terms=(1 1 2) term=2\nstored 2 terms=(1) term=2\n` +
      "stored 3 terms=(1 1 2) term=2\ntick 1\ndeliver type=RequestVote\ndeliver type=RequestVoteReply\n" +
      "deliver to=3\ndeliver to=2",
  },
  6: {
    picture: "logs",
    caption: "The log of S0 is longer, but its last entry has an older term. So S1 and S2 refuse.",
    commands:
      `new 1 2 3 ${manualTimers}\nstored 1 terms=(1 1 1) term=2\nstored 2 terms=(1 2) term=2\n` +
      "stored 3 terms=(1 2) term=2\ntick 1\nplay 25ms",
  },
  7: {
    picture: "logs",
    caption: "Three of five servers have an entry from term 2. S0 leads a later term, so it does not commit it yet.",
    commands:
      `new 1 2 3 4 5 ${manualTimers} append=1\nstored 1 terms=(1 2) term=3\nstored 2 terms=(1 2) term=3\n` +
      "stored 3 terms=(1) term=3\nstored 4 terms=(1) term=3\nstored 5 terms=(1 3) term=3\ntick 1\n" +
      "deliver type=RequestVote\ndeliver type=RequestVoteReply\ndeliver to=2\ndrop to=4\ndrop to=5\n" +
      "deliver to=3\ndeliver to=1\ndeliver to=3\ndeliver to=1",
  },
  8: {
    picture: "logs",
    caption: "S1 crashes and restarts. It still has its term, its vote and its log.",
    commands: `new 1 2 3 ${manualTimers}\ntick 1\nplay 60ms\npropose 1 x=1\nplay 60ms\ncrash 2\nplay 60ms\nrestart 2`,
  },
  9: {
    picture: "logs",
    caption: "Entries 3 and 4 of S1 conflict with the leader's log, so S1 must replace them. Entries 1 and 2 stay.",
    commands:
      `new 1 2 3 ${manualTimers}\nstored 1 terms=(1 1 2) term=2\nstored 2 terms=(1 1 1 1) term=2\n` +
      "stored 3 terms=(1 1 2) term=2\ntick 1\ndeliver type=RequestVote\ndeliver type=RequestVoteReply\ndeliver to=3",
  },
  12: {
    picture: "logs",
    caption: "After a retry, the log has x=1 twice. The second copy must not be applied, or it would undo x=2.",
    commands:
      "new 1 2 3 timeout=150ms\ntick 1\nplay 80ms\nask 1 1 x=1\nplay 15ms\ncrash 1\nplay 500ms\n" +
      "ask leader 2 x=2\nplay 80ms\nask leader 1 again\nplay 80ms",
  },
  13: {
    picture: "logs",
    caption: "S0 is cut off and still has x=1, while the others have x=2. So it must not answer a read.",
    commands:
      "new 1 2 3 checkquorum=off timeout=150ms\ntick 1\nplay 80ms\nask 1 1 x=1\nplay 80ms\ncut 1\n" +
      "play 500ms\nask leader 1 x=2\nplay 80ms\nask 1 2\nplay 60ms",
  },
  14: {
    picture: "logs",
    caption: "S0 has accepted x=1 while it is cut off. The new leader has another entry at that index, so x=1 is lost.",
    commands:
      "new 1 2 3 checkquorum=off timeout=150ms\ntick 1\nplay 80ms\ncut 1\nask 1 1 x=1\nplay 500ms\n" +
      "ask leader 2 x=2\nplay 80ms",
  },
  15: {
    picture: "logs",
    caption: "S0 has replaced its entries with a snapshot. S2 had fallen behind, and has received that snapshot.",
    commands:
      "new 1 2 3 timeout=150ms\ntick 1\nplay 80ms\ncut 3\nask 1 1 x=1\nplay 80ms\nask 1 1 x=2\n" +
      "play 80ms\ncompact 1\nheal\nplay 150ms",
  },
};

export function expected({ gaps, runs, files }: Model): HTMLElement {
  const element = h("section", { class: "expected", "aria-label": "What should happen" });
  const draw = () => {
    const gap = gaps.current(),
      scene = gap && scenes[gap.number];
    element.hidden = runs.selected !== undefined || !gap;
    if (element.hidden || !gap) return;
    drawOnce(element, gap.number, () => {
      if (!scene) return [introduction(gaps.folderOf(gap))];
      const { picture, caption, commands } = scene,
        frame = h("iframe", { title: "Simulation" });
      // The simulation opens paused at its end, so that it does not compete with the compiler for the CPU.
      void pack(commands).then((packed) => {
        frame.src = at(`embed/?gap=${gap.number}#s=${packed}&first=0&picture=${picture}&at=${Number.MAX_SAFE_INTEGER}`);
      });
      return [h("p", {}, caption), frame];
    });
  };
  for (const emitter of [gaps.changed, runs.changed, files.replaced]) emitter.on(draw);
  return element;
}
