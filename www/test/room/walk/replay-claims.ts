// Compares a replay with the truth at the time of each step.

import { request } from "./browser";
import { checkText, type Claims, type Finding, type Parts, type ReplayFrame } from "./screen";
import type { Truth } from "./truth";

/** A replay with more steps lists, and no longer explains. */
const maxSteps = 16;
/** In milliseconds: how long it may take until a tab notices that another has closed, or has opened. */
const closeDelay = 20,
  openDelay = 1500;
/** In milliseconds: how old the message may be from which a role is drawn. */
const roleDelay = 200;

export function checkReplay(frames: readonly ReplayFrame[], truth: Truth, room: number): Finding[] {
  const findings = frames.flatMap((frame) => [
    ...checkText("replay", frame.sentence, claimsAt(frame, truth, room), truth),
    ...checkServers(frame, truth),
    ...checkMessages(frame, truth, room),
  ]);
  if (frames.length > maxSteps) findings.push({ kind: "replay: too many steps", details: String(frames.length) });
  return findings;
}

function checkServers({ atMs, servers, sentence }: ReplayFrame, truth: Truth): Finding[] {
  return servers.flatMap(({ id, label, term }) => {
    const finding = (kind: string) => [
      { kind: `replay: ${kind}`, details: `${truth.name(id)} is "${label}" in term ${term} at: ${sentence}` },
    ];
    if (id === truth.self && term === 0) return finding("this tab's own circle is blank");
    if (label === "away") return truth.stoppedDuring(id, atMs - openDelay, atMs + 1) ? [] : finding("it is not away");
    if (!truth.ranDuring(id, atMs - closeDelay, atMs + 1)) return finding("a closed server is drawn as running");
    const role = /^(leader|candidate|pre-candidate|follower|voted|does not vote)/.exec(label)?.[0],
      wanted = role?.replace("-", "").replace(/.*vote.*/, "follower");
    const roles = truth.rolesDuring(id, atMs - roleDelay, atMs + closeDelay),
      fits = roles.some((s) => s.role === wanted && (term === 0 || s.term === term));
    return !role || fits ? [] : finding("a server has another role or term");
  });
}

function checkMessages({ atMs, messages, sentence }: ReplayFrame, truth: Truth, room: number): Finding[] {
  return messages.flatMap(({ from, to, type, term, isLost }) => {
    const [sent, received] = ["sent", "received"].map((way) => `${way} ${from} ${to} ${type} ${term}`),
      counts = request("messages", { room, messages: [sent!, received!] });
    const finding = (kind: string) => [{ kind: `replay: ${kind}`, details: `to ${truth.name(to)} at: ${sentence}` }];
    if (counts[sent!] === 0) return finding("a message was not sent");
    if (isLost) return [];
    if (!truth.ranDuring(to, atMs - closeDelay, atMs + 1)) return finding("a message arrives at a closed server");
    // The sender cannot know that the receiver has just closed, or has learned of a partition before it.
    const isUnknowable =
      truth.stoppedDuring(to, atMs - closeDelay, atMs + closeDelay) || truth.wasPartitionChanging(atMs);
    return counts[received!] === 0 && !isUnknowable ? finding("a message did not arrive") : [];
  });
}

function claimsAt({ atMs, messages }: ReplayFrame, truth: Truth, room: number): Claims {
  const ends = messages.flatMap(({ from, to }) => [from, to]),
    areEnds = ({ servers }: Parts) => servers.every((id) => ends.includes(id));
  const rolesAround = (id: string) => truth.rolesDuring(id, atMs - roleDelay, atMs + roleDelay),
    campaigns = (id: string) => rolesAround(id).some(({ role }) => role.endsWith("candidate"));
  const wasCandidate = (id: string, from: number, to = from) =>
    truth.rolesDuring(id, 0, Infinity).some(({ role, term }) => role === "candidate" && from <= term && term <= to);
  const isAway = (id: string) => truth.stoppedDuring(id, atMs - openDelay, atMs + 1),
    runs = (id: string) => truth.ranDuring(id, atMs - closeDelay, atMs + 1);
  const preVotesOf = (id: string) => {
    const terms = new Set(truth.rolesDuring(id, 0, Infinity).map(({ term }) => term + 1)),
      to = (peer: string) => [...terms].map((term) => `sent ${id} ${peer} RequestPreVote ${term}`);
    const counts = truth.ids.map((peer) => Object.values(request("messages", { room, messages: to(peer) })));
    return Math.max(...counts.map((byTerm) => byTerm.reduce((sum, count) => sum + count, 0)));
  };
  return {
    "As the leader of term N, NAME": ({ servers, numbers }) => truth.leaderOf(numbers[0]!) === servers[0],
    "Elected by the votes of NAMES(?=, NAME sends)": ({ servers }) =>
      servers.every((id) => truth.votedFor(id, messages[0]!.term) === truth.leaderOf(messages[0]!.term)),
    "NAME asks( this tab)?( at least)? (once|twice|N times)": ({ servers: [id], numbers: [times = 1] }) =>
      preVotesOf(id!) >= times,
    "NAME (asks|sends)( [a-zA-Z]+| N)*? NAMES": areEnds,
    "NAMES (acknowledges?|grants?|refuses?|would)(?! NAME\\.)( [a-z]+)*? NAME": areEnds,
    "would vote for NAME": areEnds,
    "NAME refuses NAME\\.": ({ servers }) => truth.ranDuring(servers[0]!, atMs, Infinity),
    "The connection to NAME closes": ({ servers }) => isAway(servers[0]!),
    "The connection to NAME has closed": ({ servers }) => isAway(servers[0]!),
    "NAME has( left and)? connected": ({ servers }) => runs(servers[0]!),
    "NAME (knows that its leader is gone|has heard no more from NAME)": ({ servers }) => servers[0] === truth.self,
    "NAME no longer leads": ({ servers }) => rolesAround(servers[0]!).some(({ role }) => role !== "leader"),
    "this tab sees is NAME": ({ servers }) => truth.ranDuring(servers[0]!, atMs, Infinity),
    "NAME has asked NAME to take over": ({ servers }) => campaigns(servers[1]!),
    "NAMES campaigns? in term N|From term N to N, there are campaigns by NAMES": ({ servers, numbers: [from, to] }) =>
      servers.every((id) => wasCandidate(id, from!, to)),
    "requests to NAMES are dropped": ({ servers }) => servers.every((id) => truth.ranDuring(id, atMs, Infinity)),
    "NAME reaches N of N voters, and needs N": ({ numbers: [reached, , needed] }) => reached! < needed!,
  };
}
