// What the picture of a failed run has to show: the events that led to the mistake, and what happened,
// in plain words.

import { causeIn, type Story } from "../../pictures/story";

export interface Evidence {
  /** The story with the mistake at its own place, in plain words. The tests check the servers only now
   * and then, so they notice some mistakes later. */
  story: Story;
  /** The places of the events that led to the mistake, and the time of the last one. */
  proof: readonly number[];
  at: number;
  /** For a leader without a majority: the number of its votes, and of all servers. */
  votes?: { yes: number; of: number };
}

/** certain is false if a correct Raft can do the same. */
export function evidenceIn(story: Story, certain = true): Evidence {
  const cause = causeIn(story),
    place = Math.max(-1, ...cause.proof),
    last = story.events[place],
    broken = story.events.at(-1);
  if (!last || broken?.kind !== "broken") return { story, ...cause };
  const mistake = { ...broken, at: last.at, rule: `${certain ? "" : "Perhaps: "}${headline(broken.text)[0]}` };
  const again = last.kind === "note" && headline(last.text)[0] === headline(broken.text)[0]; // a note of the test that says the same
  const its = again ? place : place + 1;
  const evidence = {
    story: { ...story, events: [...story.events.slice(0, its), mistake, ...story.events.slice(place + 1, -1)] },
    proof: [...new Set([...cause.proof, its])],
    at: cause.at,
  };
  if (last.kind !== "server" || last.role !== "leader") return evidence;
  const given = votesFor(story, last.server, last.at);
  return {
    ...evidence,
    proof: [...given, ...evidence.proof],
    votes: { yes: given.length + 1, of: story.servers.length },
  };
}

/** Returns the places where the servers sent the votes that a candidate got in its last term before
 * a time. */
function votesFor({ events }: Story, candidate: number, until: number): number[] {
  const sent = new Map<number, { place: number; term: number; from: number }>(),
    got = new Map<number, { place: number; term: number }>();
  for (const [place, event] of events.entries()) {
    if (event.at > until) break;
    if (event.kind === "sent" && event.to === candidate && event.type === "RequestVote" && event.reply && event.yes)
      sent.set(event.message, { place, term: event.term, from: event.from });
    const vote = event.kind === "received" ? sent.get(event.message) : undefined;
    if (vote) got.set(vote.from, vote);
  }
  const term = Math.max(0, ...[...got.values()].map((vote) => vote.term));
  return [...got.values()].filter((vote) => vote.term === term).map(({ place }) => place);
}

/** Returns a text about servers with the names that the pictures use. */
export function named(text: string): string {
  return text.replace(/\b[Ss]erver (\d+)\b/g, "S$1");
}

/** Divides a sentence about a mistake into what a server did and why that is wrong. */
export function headline(text: string): [string, string] {
  const words = named(text).replace(/, its own included\.?$/, ""),
    end = /[;,] (?=(?:although|whose|a majority|before|it never|and says|and nothing)\b)|\. (?=[A-Z])/.exec(words);
  const [head, rest] = end ? [words.slice(0, end.index), words.slice(end.index + 2)] : [words, ""];
  const reason = rest
    .replace(/^although /, "")
    .replace(/^whose /, "its ")
    .replace(/^and says/, "it says");
  const sentence = (part: string) => (part === "" ? "" : part[0]!.toUpperCase() + part.slice(1).replace(/\.?$/, "."));
  return [sentence(head), sentence(reason)];
}
