// Compares the tour, the election's note and the ring with the truth.

import { checkText, type Claims, type Finding, type Screen } from "./screen";
import type { Truth } from "./truth";

/** In milliseconds: how much earlier than a majority one server may have heard from a leader for the last time. */
const failoverSlack = 1500;

/** Checks all that a screen shows. It holds only once the news has reached the tab. */
export function checkSettled({ card, note, ring }: Screen, truth: Truth): Finding[] {
  return [
    ...checkText("tour", card ? `${card.title}. ${card.text}` : "", tourClaims(truth, ring), truth),
    ...checkText("note", note ?? "", noteClaims(truth, note ?? ""), truth),
    ...ring.flatMap((server) => checkServer(server, truth)),
  ];
}

/** Checks what must hold at every moment. */
export function checkAlways({ ring }: Screen, truth: Truth): Finding[] {
  return ring.flatMap(({ id, commands }) =>
    commands.flatMap(({ text, mark }, i) => {
      const finding = (kind: string) => [{ kind: `ring: ${kind}`, details: `${text} at ${truth.name(id)}` }];
      if (commands.slice(0, i).some((other) => other.text === text)) return finding("a write is drawn twice");
      if (mark === "committed" && !truth.committed(text)) return finding("a write is not committed");
      return mark === "committed" && !truth.has(id, text) ? finding("a server lacks a committed write") : [];
    }),
  );
}

function checkServer({ id, label, term, commands }: Screen["ring"][number], truth: Truth): Finding[] {
  const findings: Finding[] = [],
    want = (holds: boolean, kind: string, details = label) =>
      holds || findings.push({ kind: `ring: ${kind}`, details: `${truth.name(id)}: ${details}` });
  const [role = "", place = ""] = label.split(", "),
    hadRole = (...roles: string[]) => truth.recentRoles(id).some((s) => roles.includes(s.role) && s.term === term);
  if (role === "away" || role === "stopped" || role.includes("removed")) want(!truth.runs(id), "it is not away");
  else if (role !== "not known") want(truth.runs(id), "it does not run");
  if (truth.runs(id) && /^(leader|candidate|pre-candidate|follower)$/.test(role))
    want(hadRole(role.replace("-", "")), "it has another role or term", `${label} in term ${term}`);
  if (place.startsWith("in ")) want(truth.recorded.places[id]?.isExtra === true, "it has a tab of its own");
  for (const { text, mark } of commands) {
    if (mark === "missing") want(!truth.has(id, text) || truth.wasBackUnseen(id), "a write is not missing", text);
    if (mark === "stored") want(truth.has(id, text), "a write is not stored", text);
  }
  return findings;
}

function tourClaims(truth: Truth, ring: Screen["ring"]): Claims {
  const { leader, self, voters } = truth,
    { places } = truth.recorded;
  const running = truth.ids.filter((id) => truth.runs(id)),
    winners = leader ? truth.sideOf(leader) : [],
    losers = running.filter((id) => !winners.includes(id));
  const term = leader ? truth.standing(leader).term : 0,
    previous = truth.leaderBefore(term);
  const isAbsent = (id: string) => !truth.runs(id),
    mayClose = (id: string) => id === leader && !places[id]!.isExtra && truth.isMajority(truth.survivorsOf(id));
  return {
    "NAME is the leader": ({ servers }) => servers[0] === leader,
    "NAME leads": ({ servers }) => servers[0] === leader,
    "will appear at each server": () => ring.every(({ id }) => truth.runs(id)),
    "“” is committed": ({ quote }) => truth.committed(quote) !== undefined,
    "“” survived": ({ quote }) => (truth.committed(quote)?.term ?? Infinity) < term,
    "This tab is the leader. Close it": () => mayClose(self),
    "Close the tab of NAME": ({ servers }) => mayClose(servers[0]!),
    "Bring N servers back": ({ numbers }) => numbers[0] === ring.filter(({ id }) => isAbsent(id)).length,
    "Bring NAME back": ({ servers }) => servers.every(isAbsent),
    "Restart NAME|NAME has crashed": ({ servers }) => places[servers[0]!]?.runs === false,
    "NAMES (has no tab|have no tabs)": ({ servers }) => servers.every((id) => places[id]?.isExtra),
    "would leave no majority": () => leader !== undefined && !truth.isMajority(truth.survivorsOf(leader)),
    "A majority elected NAME": ({ servers }) => servers[0] === leader,
    "elected NAME in place of NAME": ({ servers: [a, b] }) => a === leader && b === previous && isAbsent(b!),
    "N of N (servers|voters) are a majority": ({ numbers: [n, of] }) =>
      n === voters.filter((id) => winners.includes(id)).length && of === voters.length,
    "NAME lacks “”": ({ servers, quote }) => !truth.has(servers[0]!, quote),
    "all have “” now": ({ quote }) => ring.every(({ id }) => truth.has(id, quote)),
    "What if NAME keeps running": ({ servers }) => servers[0] === leader,
    "Too few servers are left": () => leader === undefined && !truth.isMajority(running),
    "which takes N of N": ({ numbers: [needed, of] }) => needed === Math.floor(of! / 2) + 1,
    "This server has stopped": () => isAbsent(self),
    "NAMES are a majority": ({ servers }) => truth.isMajority(servers) && servers.every((id) => winners.includes(id)),
    "with a newly elected leader, NAME": ({ servers }) => servers[0] === leader,
    "NAME, which is on the other side": ({ servers: [id] }) => truth.leads(id!) && !truth.sideOf(self).includes(id!),
    "NAMES cannot reach a majority": ({ servers }) => servers.every((id) => losers.includes(id)),
    "the old leader has not noticed": () => losers.some((id) => truth.leads(id)),
    "the old leader has stepped down": () => losers.some((id) => truth.hasLed(id) && !truth.leads(id)),
  };
}

function noteClaims(truth: Truth, note: string): Claims {
  const term = Number(/term (\d+)/.exec(note)?.[1]),
    winner = truth.leaderOf(term) ?? "",
    previous = truth.leaderBefore(term) ?? "";
  const startOf = (id: string, before: number) =>
    truth
      .rolesDuring(id, 0, Infinity)
      .filter((s) => s.role === "leader" && s.term <= before)
      .at(-1)?.atMs ?? 0;
  return {
    "The last leader, NAME,": ({ servers }) => servers[0] === previous,
    ", went away": () => truth.stoppedDuring(previous, startOf(previous, term), startOf(winner, term) + 50),
    "was cut off": () => truth.ranDuring(previous, startOf(previous, term), startOf(winner, term)),
    "NAME was elected in term N": ({ servers }) => servers[0] === winner,
    "NAME was re-elected in term N": ({ servers }) => servers[0] === winner && winner === previous,
    "Failover took (N ms|N\\.N s)": ({ numbers: [whole, tenths] }) => {
      const ms = tenths === undefined ? whole! : 1000 * whole!;
      return ms <= Math.max(0, startOf(winner, term) - truth.lastLedBefore(term)) + failoverSlack;
    },
    "Votes: NAMES": ({ servers }) => servers.every((id) => truth.votedFor(id, term) === winner),
    "NAMES \\(N of N\\)": ({ servers, numbers: [n, of] }) => servers.length === n && 2 * n > of!,
  };
}
