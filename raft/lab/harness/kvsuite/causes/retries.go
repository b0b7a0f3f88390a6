package causes

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/linearizability"
)

// This file adds to a stall what the servers answer a client that keeps retrying. That is no rule, because either the
// answer or the retry may be wrong.

// recentReply is how old a reply can be and still explain a stall. A call to a server that is down takes up to 7 s.
const recentReply = 10 * time.Second

// A reply is an answer other than "wrong leader" that has reached a waiting client.
type reply struct {
	at            time.Duration
	group, server int // group is 0 without shards
	text          string
}

// repeated returns the last of an operation's replies if the client keeps getting such replies, and otherwise nil.
func repeated(replies []reply, now time.Duration) *reply {
	if n := len(replies); n >= 2 && now-replies[n-1].at <= recentReply {
		return &replies[n-1]
	}
	return nil
}

// withReply adds an operation's last reply to its stall. Each may be nil. isMisdirected is set if the client keeps to a
// group that does not own its shard. The stall then remains one of the Clerk.
func withReply(stall *rules.Finding, op linearizability.Op, last *reply, isMisdirected bool) *rules.Finding {
	if last == nil {
		return stall
	}
	server := fmt.Sprint("server ", last.server)
	if last.group > 0 {
		server += fmt.Sprint(" of group ", last.group)
	}
	stall = cmp.Or(stall, rules.NotReturned(op))
	stall.Text += fmt.Sprintf("; at %s, %s answered client %d with %.60s",
		seconds(last.at), server, op.Client, cmp.Or(last.text, "an empty error"))
	stall.Group = cmp.Or(stall.Group, last.group)
	if !isMisdirected {
		stall.At, stall.IsRetry = last.at, true
	}
	return stall
}

// repliesTo returns the replies to some calls. locate returns a server's group, and its number there.
func repliesTo(calls []*call, locate func(server int) (group, index int)) (all []reply) {
	for _, c := range calls {
		if c.returned == 0 || c.lossReason != 0 || slices.ContainsFunc(leaves(c.reply), deniesLeadership) {
			continue
		}
		if text, ok := errorOf(c.reply); ok && !isWrongLeader(text) {
			group, server := locate(c.server)
			all = append(all, reply{c.handled, group, server, text})
		}
	}
	return all
}

// errorOf returns the error in a reply. It returns false for a number without a name, which may mean "wrong leader".
func errorOf(reply any) (text string, ok bool) {
	name := rules.ErrorField(reply)
	if name == "" {
		return "", false
	}
	field := reflect.ValueOf(reply).FieldByName(name)
	if _, isNamed := field.Interface().(fmt.Stringer); !isNamed && field.Kind() != reflect.String {
		return "", false
	}
	return fmt.Sprint(field.Interface()), true
}

func isWrongLeader(err string) bool { return strings.Contains(strings.ToLower(err), "leader") }

// deniesLeadership reports whether a field of a reply is a true WrongLeader, a false IsLeader, or the like.
func deniesLeadership(field leaf) bool {
	name := strings.ToLower(field.name)
	isNegated := strings.Contains(name, "wrong") || strings.Contains(name, "not")
	return strings.Contains(name, "leader") && field.text == fmt.Sprint(isNegated)
}
