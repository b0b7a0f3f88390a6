package rules

import "cmp"

// releasedCodes maps the name of each renamed rule to its code. A code is the rule's original name, which stored
// results use. The code of any other rule equals its name.
var releasedCodes = map[string]Rule{
	"client-does-not-fail-over":        "client-stays-at-server",
	"commit-index-not-sent":            "commit-not-told",
	"commit-past-last-new-entry":       "commit-not-limited",
	"config-change-incomplete":         "change-not-finished",
	"config-not-refreshed":             "configuration-not-read-again",
	"config-published-early":           "configuration-published-too-early",
	"config-published-late":            "configuration-published-too-late",
	"config-store-inconsistent":        "store-of-configurations",
	"conflict-not-truncated":           "conflict-kept",
	"dedup-table-not-in-snapshot":      "numbers-not-in-snapshot",
	"dedup-table-not-migrated":         "finished-requests-stay-behind",
	"delayed-append-truncates":         "old-append-truncates",
	"duplicate-client-ids":             "clients-with-same-numbers",
	"duplicate-config-number":          "one-number-for-two-configurations",
	"duplicate-executed":               "repetition-carried-out",
	"errmaybe-not-returned":            "maybe-not-told",
	"errmaybe-treated-as-failure":      "maybe-taken-for-no",
	"errmaybe-treated-as-success":      "maybe-taken-for-success",
	"execution-differs-from-log":       "operation-without-entry",
	"freeze-not-idempotent":            "second-freeze-returns-less",
	"frozen-shard-served":              "shard-answers-although-frozen",
	"install-not-idempotent":           "second-install-carried-out",
	"installed-snapshot-ignored":       "leaders-snapshot-ignored",
	"leader-does-not-step-down":        "leader-of-a-term-without-election",
	"leader-not-cached":                "leader-not-remembered",
	"log-not-compacted":                "log-not-cut",
	"log-not-persisted":                "log-not-saved",
	"log-rolled-back":                  "log-went-back",
	"migration-abandoned":              "move-forgotten",
	"migration-rejected":               "move-refused",
	"new-request-skipped":              "new-request-left-out",
	"no-backtracking":                  "never-backs-up",
	"no-consistency-check":             "log-not-checked",
	"nondeterministic-config":          "servers-with-different-configurations",
	"not-applied-on-all-servers":       "applied-by-some-servers",
	"not-elected-despite-majority":     "majority-does-not-lead",
	"rejected-request-marked-executed": "refused-request-noted-as-finished",
	"rejection-treated-as-result":      "refusal-taken-for-answer",
	"reply-before-commit":              "answered-before-commit",
	"reply-ignored":                    "answer-ignored",
	"resends-acknowledged-entries":     "resends-what-matched",
	"result-of-wrong-command":          "answer-of-another-command",
	"result-without-rpc":               "answer-without-asking",
	"retries-departed-group":           "asks-group-that-has-left",
	"retry-with-new-request-id":        "retry-with-new-number",
	"send-on-closed-channel":           "answer-on-closed-channel",
	"server-index-out-of-range":        "server-beyond-the-last",
	"shard-overwritten":                "older-data-comes-again",
	"shard-served-before-migration":    "shard-without-its-data",
	"slow-backtracking":                "backs-up-one-by-one",
	"slow-reply":                       "answer-not-at-once",
	"snapshot-not-restored":            "snapshot-not-read",
	"stale-append-accepted":            "old-append-accepted",
	"stale-config-accepted":            "old-configuration-carried-out",
	"stale-votes-counted":              "votes-of-other-terms",
	"start-blocks":                     "start-waits",
	"start-not-implemented":            "start-not-written",
	"term-decreased":                   "term-went-back",
	"term-not-persisted":               "term-not-saved",
	"timeout-treated-as-result":        "silence-taken-for-answer",
	"timeouts-not-randomized":          "same-timeouts",
	"timer-reset-by-stale-append":      "timer-reset-by-old-append",
	"unassigned-shard-served":          "shard-that-nobody-gave",
	"valid-append-rejected":            "append-refused",
	"version-not-incremented":          "version-not-raised",
	"vote-in-stale-term":               "vote-in-old-term",
	"vote-not-persisted":               "vote-not-saved",
	"wrong-append-result":              "append-adds-at-end",
	"wrong-log-index-or-term":          "log-misstated",
	"wrong-snapshot-content":           "snapshot-content",
	"wrong-start-index":                "start-index",
	"wrong-state-installed":            "installs-other-state",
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
