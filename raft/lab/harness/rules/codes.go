package rules

import "cmp"

// releasedCodes maps the name of each renamed rule to its code. A code is the rule's original name, which stored
// results use. The code of any other rule equals its name.
var releasedCodes = map[string]Rule{
	"client-does-not-fail-over":     "client-stays-at-server",
	"commit-index-not-sent":         "commit-not-told",
	"commit-past-last-new-entry":    "commit-not-limited",
	"config-change-incomplete":      "change-not-finished",
	"config-not-refreshed":          "configuration-not-read-again",
	"config-published-early":        "configuration-published-too-early",
	"config-store-inconsistent":     "store-of-configurations",
	"conflict-not-truncated":        "conflict-kept",
	"dedup-table-not-migrated":      "finished-requests-stay-behind",
	"delayed-append-truncates":      "old-append-truncates",
	"duplicate-client-ids":          "clients-with-same-numbers",
	"duplicate-config-number":       "one-number-for-two-configurations",
	"duplicate-executed":            "repetition-carried-out",
	"errmaybe-not-returned":         "maybe-not-told",
	"errmaybe-treated-as-success":   "maybe-taken-for-success",
	"execution-differs-from-log":    "operation-without-entry",
	"freeze-not-idempotent":         "second-freeze-returns-less",
	"frozen-shard-served":           "shard-answers-although-frozen",
	"leader-does-not-step-down":     "leader-of-a-term-without-election",
	"log-not-compacted":             "log-not-cut",
	"log-not-persisted":             "log-not-saved",
	"log-rolled-back":               "log-went-back",
	"migration-abandoned":           "move-forgotten",
	"new-request-skipped":           "new-request-left-out",
	"no-backtracking":               "never-backs-up",
	"no-consistency-check":          "log-not-checked",
	"nondeterministic-config":       "servers-with-different-configurations",
	"not-elected-despite-majority":  "majority-does-not-lead",
	"rejection-treated-as-result":   "refusal-taken-for-answer",
	"reply-before-commit":           "answered-before-commit",
	"resends-acknowledged-entries":  "resends-what-matched",
	"result-of-wrong-command":       "answer-of-another-command",
	"result-without-rpc":            "answer-without-asking",
	"retry-with-new-request-id":     "retry-with-new-number",
	"shard-served-before-migration": "shard-without-its-data",
	"slow-backtracking":             "backs-up-one-by-one",
	"slow-reply":                    "answer-not-at-once",
	"snapshot-not-restored":         "snapshot-not-read",
	"stale-append-accepted":         "old-append-accepted",
	"stale-votes-counted":           "votes-of-other-terms",
	"start-blocks":                  "start-waits",
	"start-not-implemented":         "start-not-written",
	"term-decreased":                "term-went-back",
	"term-not-persisted":            "term-not-saved",
	"timeout-treated-as-result":     "silence-taken-for-answer",
	"unassigned-shard-served":       "shard-that-nobody-gave",
	"valid-append-rejected":         "append-refused",
	"version-not-incremented":       "version-not-raised",
	"vote-in-stale-term":            "vote-in-old-term",
	"vote-not-persisted":            "vote-not-saved",
	"wrong-log-index-or-term":       "log-misstated",
	"wrong-snapshot-content":        "snapshot-content",
	"wrong-start-index":             "start-index",
	"wrong-state-installed":         "installs-other-state",
}

// codeOf returns the code of the rule with the given name.
func codeOf(name string) Rule { return cmp.Or(releasedCodes[name], Rule(name)) }

// String returns the rule's name, which reports show.
func (r Rule) String() string {
	for name, code := range releasedCodes {
		if code == r {
			return name
		}
	}
	return string(r)
}

// retired has the statements of the rules that no checker reports. Stored results still refer to them.
var retired = []struct {
	code      Rule
	statement string
}{
	{"answer-ignored", "A client returns once it has a result."},
	{"answer-on-closed-channel", "A handler that stops waiting leaves its channel open."},
	{"append-adds-at-end", "Append adds its argument to the end of the existing value."},
	{"applied-by-some-servers", "Every server executes every command, followers included."},
	{"asks-group-that-has-left", "A client that gets no reply from a group reads the configuration again."},
	{"candidate-ignores-leader", "A candidate that hears from the leader of its term becomes a follower."},
	{"configuration-published-too-late", "A configuration is published as soon as all of its shards are installed."},
	{"election-timeout-too-short", "The election timeout is several times longer than the heartbeat interval."},
	{"entries-wait-for-heartbeat", "A leader sends new entries immediately, not with the next heartbeat."},
	{"leader-not-remembered", "A client first tries the server that answered its last request."},
	{"leaders-snapshot-ignored", "A snapshot that arrives on applyCh replaces the service's state."},
	{"maybe-taken-for-no", "After ErrMaybe, a controller checks whose configuration is in the store."},
	{"move-refused", "A group executes all steps of a move for the newest configuration."},
	{"numbers-not-in-snapshot", "A snapshot includes the deduplication table."},
	{"old-configuration-carried-out", "A group rejects a move with a stale configuration."},
	{"older-data-comes-again", "If a shard arrives a second time, the group keeps the data that it has."},
	{"refused-request-noted-as-finished", "A rejected request is not recorded as executed."},
	{"same-timeouts", "Each election timeout is chosen at random."},
	{"second-install-carried-out", "InstallShard takes effect only once per configuration."},
	{"server-beyond-the-last", "After the last server, a client wraps around to the first."},
	{"state-not-restored", "After a restart, Make decodes the same values that were persisted, in the same order."},
	{"timer-not-reset-by-vote", "Granting a vote resets the election timer."},
	{"timer-reset-by-old-append", "Only AppendEntries from the current leader resets the election timer."},
	{"timer-reset-by-refused-vote", "RequestVote resets the election timer only if the vote is granted."},
}

func init() {
	for _, r := range retired {
		catalog[r.code] = ruleInfo{statement: r.statement, source: "an earlier release of the lab"}
	}
}
