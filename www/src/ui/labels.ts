// The texts that several parts of the page share, so that each thing has one name.

import type { Link, Member, Progress, Role, State, Teaching, Transport } from "../client/api";

const roles: Record<Role, string> = {
  joining: "joining",
  learner: "learner",
  standby: "standby",
  follower: "follower",
  precandidate: "pre-candidate",
  candidate: "candidate",
  leader: "leader",
  stopped: "stopped",
};

/** Returns the display name of a role. */
export function roleName(role: Role): string {
  return roles[role] ?? role;
}

const links: Record<Link, string> = {
  self: "this tab",
  open: "connected",
  connecting: "connecting",
  probing: "checking the link",
  waiting: "waiting to retry",
  down: "no link",
};

const transports: Record<Transport, string> = {
  webrtc: "by WebRTC",
  broadcast: "inside this browser, by BroadcastChannel",
  "": "",
};

/** Describes the link to a member: its state and its transport. */
export function linkText(member: Member): string {
  if (member.blocked && member.transport !== "") return "cut off from this tab";
  if (member.via && member.reachable) return "no direct link: another server forwards its status";
  const how = links[member.link] ?? member.link;
  const by = transports[member.transport] ?? member.transport;
  return by ? `${how} ${by}` : how;
}

/** Returns the members in the same order in every tab, including this server even before it has joined. */
export function membersOf(state: State): Member[] {
  const members = [...state.members];
  if (!members.some((member) => member.self)) {
    members.push({
      ...state,
      voter: false,
      self: true,
      reachable: true,
      matchIndex: null,
      nextIndex: null,
      progress: null,
      removalMs: null,
      rttMs: null,
      link: "self",
      transport: "",
      via: "",
      blocked: false,
      appliedPerSecond: 0,
      ageMs: 0,
      stale: false,
    });
  }
  return members.sort((a, b) => (a.id < b.id ? -1 : a.id > b.id ? 1 : 0));
}

/** Reports whether another server is not heard from. The reports of a partitioned server still arrive. */
export function isAway({ self, reachable, blocked, stale, transport }: Member): boolean {
  const isBehindPartition = blocked && transport !== "" && !stale;
  return !self && !reachable && !isBehindPartition;
}

export function isLeader({ role }: Member): boolean {
  return role === "leader";
}

/** Returns the role to display for a member, or "away". A crashed server knows nothing about the others. */
export function standing(member: Member, state: State): string {
  if (state.role === "stopped" && !member.self) return "not known";
  if (state.leaving && member.self) return "leaving";
  // Who votes is taken from this tab's configuration, which may be out of date while it is cut off or catches up.
  const isCutOff = member.blocked && !reachesMajority(state),
    isAhead = member.term > state.term || member.leader === member.id;
  const mayVoteByNow = !member.voter && (isCutOff || isAhead);
  if (mayVoteByNow && !isAway(member) && ["standby", "learner"].includes(member.role)) return "not known";
  return isAway(member) ? "away" : roleName(member.role);
}

/** Reports whether a new tab may bring an absent member back. It cannot if the member is stored in another browser. */
export function mayReopen(member: Member, { device, role }: State): boolean {
  return !member.self && role !== "stopped" && (member.device === "" || member.device === device);
}

/** Reports whether this tab is connected to a majority. During a change of the voters, it needs both majorities. */
export function reachesMajority({ quorum }: State): boolean {
  return quorum.alive >= quorum.needed;
}

/** Returns "3 servers", or "3 voters" if there are also servers that do not vote. */
function votersText({ members, quorum }: State): string {
  return count(quorum.voters, members.every(({ voter }) => voter) ? "server" : "voter");
}

/** Returns "2 of 3 servers", or "2 of 3 voters". */
export function shareOfVoters(share: number, state: State): string {
  return `${share} of ${votersText(state)}`;
}

/** Says which tab hosts a server whose own tab is closed. Empty for all other servers. */
export function hostText(member: Member, state: State): string {
  const { host } = member;
  if (host === "" || isAway(member)) return "";
  return host === state.id ? "in this tab" : `in ${nameOf(state, host)}'s tab`;
}

/** Returns a server's name, or the first 8 digits of its id if it is not a member. */
export function nameOf(state: State, id: string): string {
  if (id === state.id) return state.name;
  return state.members.find((member) => member.id === id)?.name ?? id.slice(0, 8);
}

export function namesOf(members: readonly Member[]): string {
  return formatList(members.map(({ name }) => name));
}

/** Formats a number with a singular or plural noun: "1 server", "3 servers". */
export function count(n: number, one: string, many = one + "s"): string {
  return `${n} ${n === 1 ? one : many}`;
}

/** The default teaching settings, apart from the partition. */
export const defaultTeaching: Omit<Teaching, "groups"> = {
  slow: 1,
  preVote: true,
  checkQuorum: true,
  stickiness: true,
};

/** Describes the teaching settings that differ from the defaults, except for partitions, which the ring shows. */
export function teachingText({ slow, preVote, checkQuorum, stickiness }: Teaching): string {
  const off = [preVote || "pre-vote", checkQuorum || "check-quorum", stickiness || "stickiness"].filter(
    (name) => name !== true,
  );
  return [slow > 1 && `Slow motion ×${slow}`, off.length > 0 && `Without ${off.join(", ")}`]
    .filter((words) => words !== false)
    .join(" · ");
}

// The next two functions avoid Intl, whose first call takes 20 ms and would delay the page's start or a failover.

/** Joins names for a sentence: "A and B", or "A, B, and C". */
export function formatList(names: readonly string[]): string {
  return names.length < 3 ? names.join(" and ") : `${names.slice(0, -1).join(", ")}, and ${names.at(-1)}`;
}

/** Formats an integer with thousands separators: 12345 as "12,345". */
export function formatThousands(n: number): string {
  // The first use of a locale takes tens of milliseconds, which would delay a new tab.
  return Number.isInteger(n) && Math.abs(n) < 1000 ? String(n) : n.toLocaleString("en-US");
}

/** Formats a size in bytes: 12345 as "12 KB". 1 KB is 1000 bytes. */
export function bytes(n: number): string {
  if (n < 1000) return `${n} bytes`;
  for (const [unit, size] of [
    ["GB", 1e9],
    ["MB", 1e6],
    ["KB", 1e3],
  ] as const) {
    if (n >= size) return `${(n / size).toFixed(n / size < 10 ? 1 : 0)} ${unit}`;
  }
  return "";
}

/** Formats a duration in milliseconds: 1234 as "1.2 s", 12.3 as "12 ms". */
export function duration(ms: number): string {
  if (ms < 1) return "<1 ms";
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}

/** Returns the percentage of a snapshot that has arrived. */
export function snapshotShare(progress: Progress): number {
  return progress.snapshotSize > 0 ? Math.floor((100 * progress.snapshotReceived) / progress.snapshotSize) : 0;
}

/** Describes how a member is catching up with the leader in this tab. Empty if it is up to date. */
export function progressText(member: Member, state: State): string {
  const progress = member.progress;
  if (!progress || member.self || !member.reachable) return "";
  switch (progress.state) {
    case "snapshot":
      return `snapshot ${snapshotShare(progress)} %`;
    case "probe":
      return "comparing logs";
    case "replicate":
      return member.matchIndex !== null && member.matchIndex < state.commitIndex
        ? `log ${member.matchIndex} of ${state.lastIndex}`
        : "";
  }
}

/** Returns a short label for the length of a member's log, or "" if it is unknown. */
export function logText(member: Member): string {
  return member.ageMs === null ? "" : `log ${formatThousands(member.lastIndex)}`;
}

/** Describes a member's log for screen readers. */
export function logSentence(member: Member): string {
  if (member.ageMs === null) return "";
  return `log of ${count(member.lastIndex, "entry", "entries")}, ${formatThousands(member.commitIndex)} committed`;
}

/** Says that the last report of a member is old; empty if it is not. The text changes only every
 * second, and after a minute only every minute, since screen readers speak every change. */
export function staleText(member: Member): string {
  if (!member.stale || member.ageMs === null || isAway(member)) return "";
  const seconds = Math.floor(member.ageMs / 1000);
  return `silent for ${seconds < 60 ? `${seconds} s` : `${Math.floor(seconds / 60)} min`}`;
}

/** Says when the leader in this tab will remove an unreachable member. Returns "" if no removal is pending. */
export function removalText(member: Member): string {
  if (member.removalMs === null) return "";
  return member.removalMs > 0 ? `removed in ${Math.ceil(member.removalMs / 1000)} s` : "being removed";
}

/** Describes a member's vote for the candidate in this tab; empty if this server is not a candidate. */
export function voteText(member: Member, state: State): string {
  if (!state.votes || !member.voter) return "";
  if (member.self) return `${count(state.votes.granted.length, "vote")}, ${state.quorum.needed} needed`;
  if (state.votes.granted.includes(member.id)) return "for this tab";
  return state.votes.refused.includes(member.id) ? "refused" : "no answer yet";
}

/** Counts the entries of this server's log. `shown` is the number of entries in the table. */
export function logSummary({ role, firstIndex, lastIndex, commitIndex }: State, shown: number): string {
  if (lastIndex === 0) return "empty";
  const length = lastIndex - firstIndex + 1,
    entries = count(length, "entry", "entries");
  if (role !== "stopped") {
    const pending = lastIndex - commitIndex;
    return pending > 0 ? `${entries}, ${pending} pending` : `${entries}, all committed`;
  }
  return length > shown ? `${entries}, ${length - shown} not shown` : `${entries} in storage`;
}

/** Names the log's entries that are missing from a table with the given indexes, which have no gap. */
export function notShownText({ role, firstIndex, lastIndex }: State, shown: readonly number[]): string {
  if (shown.length === 0) return role === "stopped" && lastIndex >= firstIndex ? unreadable : "";
  const older = { from: firstIndex, to: Math.min(...shown) - 1 },
    newer = { from: Math.max(...shown) + 1, to: lastIndex };
  const ranges = (role === "stopped" ? [older, newer] : [older]).filter(({ from, to }) => from <= to);
  if (ranges.length === 0) return "";
  const indexes = formatList(ranges.map(({ from, to }) => rangeText(from, to))),
    isOne = ranges.length === 1 && ranges[0]!.from === ranges[0]!.to;
  const text = isOne ? `Entry ${indexes} is not shown.` : `Entries ${indexes} are not shown.`;
  return role === "stopped" ? `${text} ${unreadable}` : text;
}

function rangeText(from: number, to: number): string {
  return from === to ? formatThousands(from) : `${formatThousands(from)}–${formatThousands(to)}`;
}

const unreadable = "The page can read entries only while its server runs.";

/** Describes which entries the snapshot covers, and which of them have been discarded from the log. Empty without a
 * snapshot. */
export function compactedText(state: State): string {
  const { firstIndex, snapshotIndex } = state;
  if (snapshotIndex === 0) return "";
  const entries = (last: number) => (last === 1 ? "Entry 1 is" : `Entries 1–${formatThousands(last)} are`);
  const kept = "for followers that lag slightly";
  if (firstIndex === 1) return `${entries(snapshotIndex)} in the snapshot, and kept in the log ${kept}.`;
  if (snapshotIndex < firstIndex) return `${entries(firstIndex - 1)} in the snapshot.`;
  const lastIncluded = formatThousands(snapshotIndex);
  return `${entries(firstIndex - 1)} in the snapshot. It goes up to ${lastIncluded}; the newest are kept ${kept}.`;
}

/** Reports whether the voters are changing. `state.quorum` then counts only one of the two majorities. */
function isJoint({ configuration }: State): boolean {
  return configuration.outgoing.length > 0;
}

/**
 * Returns this server's leader, but only if it has become unreachable. The server keeps following that leader until its
 * own election timeout expires.
 */
export function lostLeader(state: State): Member | undefined {
  return state.members.find((member) => member.id === state.leader && !member.self && !member.reachable);
}

/** Returns the name of the room, and whether this tab is a guest in it. */
export function roomText({ room }: State): string {
  return room.name === "" ? "" : room.guest ? `guest in room ${room.name}` : `room ${room.name}`;
}

/** Explains the consequences of replacing the room's link. */
export function newLinkText(state: State): string {
  const away = state.members.filter(isAway).map((member) => member.name);
  const missing =
    away.length === 0 ? "" : ` Away: ${away.join(", ")}. Send their owners the new link so that they can return.`;
  return (
    `The link above will stop working for newcomers, and every server in the room will get the new one. To exclude ` +
    `someone, remove their servers and replace the link right away, because until then they can rejoin.${missing}`
  );
}

/** Counts the servers, and the connected ones if some are not. Missing voters matter most. */
function connectedText(state: State): string {
  const { alive, voters } = state.quorum,
    all = Math.max(voters, state.members.length),
    away = state.members.filter(isAway).length;
  if (isJoint(state)) {
    const connected = state.members.filter(({ reachable }) => reachable).length;
    return connected < all ? `${connected} of ${count(all, "server")} connected` : count(all, "server");
  }
  if (alive < voters) return `${shareOfVoters(alive, state)} connected`;
  if (all === voters) return count(voters, "server");
  const details = [count(voters, "voter")];
  if (away > 0) details.push(`${away} away`);
  return `${count(all, "server")} (${details.join(", ")})`;
}

/** Reports whether this server follows one that is removing itself, or that has joined without its knowledge. */
export function hasUnlistedLeader({ leader, members }: State): boolean {
  return leader !== "" && !members.some(({ id }) => id === leader);
}

function leaderText(state: State): string {
  if (state.leader === "") return "no leader known yet";
  if (hasUnlistedLeader(state)) return "and a leader that is not one of them";
  return state.leader === state.id ? "this tab leads" : `${nameOf(state, state.leader)} leads`;
}

/** The status line of a healthy cluster. */
export function healthyStatus(state: State): string {
  const { alive, needed, voters } = state.quorum;
  if (state.leaving) return "This server is being removed from the cluster.";
  if (state.role === "joining" || (alive < needed && state.teaching.groups.length === 0))
    return "Looking for the room's other servers.";
  // The number of extra servers that this tab hosts in addition to its own.
  const here = state.members.filter((member) => hostText(member, state) === "in this tab").length;
  const servers = connectedText(state) + (here > 0 ? `, ${here + 1} in this tab` : "");
  const lost = lostLeader(state);
  if (lost)
    return (
      `The leader ${lost.blocked ? "is partitioned from this tab" : "cannot be reached"}. The first server ` +
      `to time out starts an election.`
    );
  const learning =
    state.role === "learner"
      ? "; this tab is a learner until it has caught up"
      : state.role === "standby"
        ? `; this tab is a standby for the ${voters} voters`
        : "";
  return `${servers}, ${leaderText(state)}${learning}.`;
}

/** The replication status when nothing is in flight. */
export const allCommitted = "All entries in this log are committed.";

/** Describes the progress of replication, as far as this tab knows it. */
export function replicationText(state: State): string {
  if (state.transfer) return `Leadership is being handed to ${nameOf(state, state.transfer)}.`;
  if (isJoint(state)) return "A membership change is in progress.";
  const behind = state.members.filter(
    (m) => m.matchIndex !== null && m.matchIndex < state.commitIndex && m.reachable && !m.self,
  );
  if (state.lastIndex > state.commitIndex) {
    return `${count(state.lastIndex - state.commitIndex, "entry", "entries")} not known to be committed yet.`;
  }
  const receiving = state.members.find((m) => m.progress?.state === "snapshot" && m.reachable);
  if (receiving) return `${receiving.name} is receiving the snapshot, ${snapshotShare(receiving.progress!)} %.`;
  if (behind.length > 0)
    return `${behind.map((m) => m.name).join(", ")} ${behind.length === 1 ? "is" : "are"} catching up.`;
  return allCommitted;
}

/** Greets a returning user whose tabs had all been closed. Returns "" in all other cases. */
export function welcomeBackText(state: State, now: Date): string {
  // Until a server's first report, it is not known in which tab that server runs.
  const there = state.members.filter((member) => member.reachable && member.ageMs !== null);
  const here = there.filter((member) => member.self || hostText(member, state) === "in this tab");
  const isPartitioned = state.teaching.groups.length > 0;
  if (state.lastOpened === 0 || here.length < there.length || isPartitioned) return "";
  const last = new Date(state.lastOpened);
  const when =
    last.toDateString() === now.toDateString()
      ? `at ${last.toLocaleTimeString("en", { hour: "numeric", minute: "2-digit" })}`
      : `on ${last.toLocaleDateString("en", { day: "numeric", month: "long" })}`;
  const all = state.members.length;
  if (here.length < all)
    return `Welcome back: this tab runs ${here.length} of the ${all} servers, last opened ${when}.`;
  const servers = all === 1 ? "this server is" : `these ${all} servers are`;
  return `Welcome back: ${servers} yours, last opened ${when}.`;
}
