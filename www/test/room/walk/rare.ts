// Scripts of situations that random walks reach too rarely for the gate.

const fiveTabs = "open:0,open:0,open:0,open:0,";

export const rareWalks: readonly { seed: number; text: string }[] = [
  // The first request for votes of a folded step comes some time after the step's first message.
  {
    seed: 30035,
    text: fiveTabs + "close:2,crash:6,close:4:hasty,toggle-pre-vote:2,cut:0,open:6,open:1:hasty,new-room:0",
  },
  // A leader that was cut off misses a whole leader, and then sees a failed election.
  {
    seed: 30056,
    text:
      fiveTabs +
      "write:0,write:0:hasty,close:3,heal:2,toggle-pre-vote:6,cut:6,open:2,cut:4:hasty,reload:2:hasty," +
      "close:0,close:1,crash:2,heal:6,open:5",
  },
  // A tab on the leader's side of a partition counts no quorum, while a learner replaces a voter.
  { seed: 30111, text: fiveTabs + "toggle-check-quorum:1,write:0,open:1,cut:0,split:3,new-room:4" },
  // After healing, a server in a high term gets a heartbeat of the old leader, which it rejects.
  { seed: 210048, text: fiveTabs + "open:0,open:0,toggle-pre-vote:3,split:1,toggle-pre-vote:5,split:2,heal:2" },
  // A server that was cut off times out, and learns of a handover much later.
  { seed: 210049, text: fiveTabs + "open:0,cut:2,transfer:0,obey:2" },
  // Without check-quorum, a leader that was replaced long ago crashes just before the partition heals.
  {
    seed: 8110013,
    text:
      fiveTabs +
      "open:0,open:0,snapshot:0,open:0,open:3,reload:1,toggle-check-quorum:0:hasty,open:4,reload:4,split:0,split:2," +
      "transfer:5,split:0,open:0:hasty,linger:0:hasty,restart:0,crash:1:hasty,heal:4,linger:0:hasty,crash:1",
  },
  // Connections close between a server's last pre-vote and its first campaign without one.
  {
    seed: 8170075,
    text:
      "open:0,open:0,split:0,write:0,snapshot:1,toggle-pre-vote:0,write:0,write:0:hasty,close:2,close:0,obey:1," +
      "obey:0,write:5",
  },
  // A server that was cut off for long misses the election of a restarted winner, or wins one itself.
  { seed: 3, text: "open:0,open:0,cut:2,linger:0,reload:0,linger:0,heal:0" },
  { seed: 5, text: "open:0,open:0,cut:1,linger:0,close:0,heal:1" },
  // The winner was cut off for long, and the old leader learns of the election much later.
  {
    seed: 9460067,
    text:
      "open:0,open:0,close:0,obey:3,write:0,obey:1,return:0,close:0,cut:4,split:0,restart:5," +
      "toggle-check-quorum:0:hasty,close:6,obey:0",
  },
  // A hidden tab restarts, and the leader writes and crashes before that tab gets its next state.
  {
    seed: 6859810296,
    text:
      fiveTabs +
      "open:0,obey:2,reload:3:hasty,obey:0:hasty,obey:4,close:2:hasty,obey:0,obey:0,crash:3,linger:4,close:2,cut:6," +
      "write:0:hasty,close:1:hasty,open:0,obey:0:hasty,open:0,crash:3,obey:4,restart:4:hasty,write:0:hasty,crash:0",
  },
  // In a large room, both a voter and the winner may miss a leader.
  {
    seed: 9014760225,
    text:
      fiveTabs +
      "open:0,open:0,cut:0,heal:2,snapshot:3,transfer:0,close:3,linger:2,split:0,reload:0,close:0,reload:0,cut:3," +
      "toggle-pre-vote:5,reload:4,close:0:hasty,heal:0:hasty,restart:5:hasty,heal:6,heal:1",
  },
  // A partition changes while learners replace closed voters.
  {
    seed: 9014760259,
    text:
      fiveTabs +
      "reload:5,restart:0,open:0,open:4,reload:2,reload:2,open:0,restart:1,close:0,close:4:hasty,restart:5," +
      "reload:3,cut:6:hasty,cut:0,linger:6,open:6",
  },
];
