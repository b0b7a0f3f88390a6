package rules

// A CoveragePoint describes a situation that exercises a rule. It is recorded when a Raft behaves correctly in a
// situation in which a Raft that violates the rule would have behaved differently. The page marks a statement of Figure
// 2 as satisfied only after all of its coverage points have been recorded.
type CoveragePoint string

// Coverage points for persistence.
const (
	SavesVote     CoveragePoint = "A vote is persisted before the reply is sent."
	SavesEntries  CoveragePoint = "New entries are persisted before the reply is sent."
	RemembersTerm CoveragePoint = "After a restart, a server still knows its term."
	RemembersVote CoveragePoint = "After a restart, another candidate of the same term asks for a vote."
	RemembersLog  CoveragePoint = "After a restart, a server still has its log."
)

// Coverage points for RequestVote.
const (
	RefusesOldVote     CoveragePoint = "A request with a stale term reaches a server that has not voted in its own term."
	RefusesSecondVote  CoveragePoint = "A second candidate asks for a vote after the first has become leader."
	RefusesAsLeader    CoveragePoint = "A candidate asks the leader of the same term for its vote."
	RefusesOldLongLog  CoveragePoint = "The candidate's log is as long as the voter's, but its last term is lower."
	RefusesShortLog    CoveragePoint = "The candidate's log has the same last term as the voter's, but is shorter."
	VotesForEqualLog   CoveragePoint = "The candidate's log is equal to the voter's."
	VotesForShorterLog CoveragePoint = "The candidate's log is shorter than the voter's, but its last term is higher."
)

// Coverage points for AppendEntries, InstallSnapshot and terms.
const (
	RefusesOldAppend        CoveragePoint = "An AppendEntries with a stale term arrives."
	RefusesGap              CoveragePoint = "A follower has no entry at prevLogIndex."
	RefusesOtherTerm        CoveragePoint = "A follower has an entry from a different term at prevLogIndex."
	DeletesConflict         CoveragePoint = "A follower's entry conflicts with the leader's."
	KeepsAfterHeartbeat     CoveragePoint = "A heartbeat's prevLogIndex is before the end of the follower's log."
	KeepsAfterOldAppend     CoveragePoint = "An AppendEntries with entries arrives after a later one."
	IgnoresOldSnapshot      CoveragePoint = "A snapshot arrives that is older than the applied entries."
	UsesSnapshotIndex       CoveragePoint = "A message refers to the last entry in the sender's snapshot."
	AppliesInOrder          CoveragePoint = "Several entries are committed at once."
	WaitsAfterRefusal       CoveragePoint = "A follower rejects entries while leaderCommit is ahead of its lastApplied."
	WaitsForCommit          CoveragePoint = "A follower has entries that are not committed yet."
	FollowsCommit           CoveragePoint = "A follower learns that an entry is committed."
	ResumesApplyingAsLeader CoveragePoint = "A new leader has already applied entries as a follower."
	AdoptsHigherTerm        CoveragePoint = "A request with a higher term reaches a server that has already voted."
	StepsDown               CoveragePoint = "A leader learns of a higher term before it hears from a new leader."
	IgnoresOldTerm          CoveragePoint = "A reply with a stale term arrives."
)

// Coverage points for elections and leaders.
const (
	CampaignsAfterTimeout CoveragePoint = "A follower stops hearing from its leader."
	WaitsWhileLeaderIsUp  CoveragePoint = "A follower keeps hearing from its leader for longer than any timeout."
	OldAppendKeepsTimer   CoveragePoint = "A follower without a leader hears from a deposed leader."
	RefusedVoteKeepsTimer CoveragePoint = "A follower without a leader refuses a vote."
	RetriesElection       CoveragePoint = "A candidate is not elected and tries again."
	WinsWithMajority      CoveragePoint = "A candidate receives the last vote it needs."
	LosesWithoutMajority  CoveragePoint = "A candidate is one vote short of a majority."
	RefusalsDoNotCount    CoveragePoint = "A majority replies to a candidate, but too few grant their vote."
	LateVotesDoNotCount   CoveragePoint = "A candidate receives a delayed vote from its previous election."
	DecrementsNextIndex   CoveragePoint = "A follower rejects entries because its log does not match."
	AdvancesNextIndex     CoveragePoint = "A follower accepts entries, and more follow."
	WaitsForMajority      CoveragePoint = "Only a minority has an entry."
	WaitsForOwnTerm       CoveragePoint = "A majority has an entry from an earlier term."
	WaitsForReply         CoveragePoint = "The leader appends more entries before a follower's reply arrives."
	CountsMajority        CoveragePoint = "Exactly a majority has an entry."
)
