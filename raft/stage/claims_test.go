package stage

// These tests compare the page's sentences about a run with the state of the cores.

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tabraft/raft"
)

// claim is a kind of sentence, and what must hold while the page shows it. holds gets the pattern's groups.
type claim struct {
	pattern *regexp.Regexp
	holds   func(s *Story, words []string) bool
}

func claimOf(pattern string, holds func(*Story, []string) bool) claim {
	return claim{regexp.MustCompile(pattern), holds}
}

var claims = []claim{
	claimOf(`No quorum: .* need (\d) of the (\d)`, func(s *Story, words []string) bool {
		isCounted := false
		for _, h := range s.runningHosts(nil) {
			conf := h.core.Configuration()
			if len(conf.Voters) > 0 && s.reachesMajority(h, conf.Voters) && s.reachesMajority(h, conf.Outgoing) {
				return false
			}
		}
		for _, h := range s.hosts {
			voters := len(h.seen.conf.Voters)
			if h.seen.conf.Joint() {
				voters = len(h.seen.conf.Outgoing)
			}
			isCounted = isCounted || fmt.Sprint(voters/2+1, voters) == words[0]+" "+words[1]
		}
		return isCounted
	}),
	claimOf(`S4 and S5 refuse their votes`, func(s *Story, _ []string) bool {
		return slices.Equal(s.wouldVoteFor(1), []raft.ID{2, 3, 6, 7})
	}),
	claimOf(`S3 cannot win`, func(s *Story, _ []string) bool { return len(s.wouldVoteFor(3)) == 0 }),
	claimOf(`S7 had an entry .* so it rejected the request and S1 backed up`, func(s *Story, _ []string) bool {
		return s.hasEvent(`"from":6,"to":0,"type":"AppendEntries"`, `"yes":false`, "is of term")
	}),
	claimOf(`S5 has lost t3`, func(s *Story, _ []string) bool {
		return !slices.ContainsFunc(s.host(5).disk.Entries, func(e raft.Entry) bool { return e.Term == 3 })
	}),
	claimOf(`S5's last entry is from term 3, .* so both vote for it`, func(s *Story, _ []string) bool {
		granted := func(from string) bool { return s.hasEvent(from+`,"to":4,"type":"RequestVote"`, `"yes":true`) }
		return s.attempt.again || granted(`"from":2`) && granted(`"from":3`) // again: it is about the first experiment
	}),
	claimOf(`No client was told that t2 is committed`, func(s *Story, _ []string) bool { return s.committed() < 2 }),
	claimOf(`S(\d) won term (\d+)(?: with votes from (.*?)itself)?`, func(s *Story, words []string) bool {
		for _, voter := range regexp.MustCompile(`\d`).FindAllString(words[2], -1) {
			reply := fmt.Sprintf(`"from":%d,"to":%d,"type":"RequestVote","term":%s,`, number(voter)-1,
				number(words[0])-1, words[1])
			if !s.hasEvent(reply, `"yes":true`) {
				return false
			}
		}
		status := s.host(number(words[0])).core.Status()
		return status.Role == raft.Leader && fmt.Sprint(status.Term) == words[1]
	}),
	claimOf(`S(\d) refuses to vote for S(\d)`, func(s *Story, words []string) bool {
		reply := fmt.Sprintf(`"from":%d,"to":%d,"type":"RequestVote"`, number(words[0])-1, number(words[1])-1)
		return s.hasEvent(reply, `"yes":false`)
	}),
	claimOf(`(?:Only|Now) (S.*) have (?:stored this|the) write`, func(s *Story, words []string) bool {
		last := s.commits[len(s.commits)-1].Entry
		return words[0] == enumerate(s.names(func(h *host) bool {
			return slices.ContainsFunc(h.disk.Entries, func(e raft.Entry) bool { return sameEntry(e, last) })
		}))
	}),
	claimOf(`S(\d) no longer has the entries that S3 lacks`, func(s *Story, words []string) bool {
		return s.hasEvent(fmt.Sprintf(`"from":%d,"to":2,"type":"InstallSnapshot"`, number(words[0])-1))
	}),
	claimOf(`Click S1 and choose Reconnect`, func(s *Story, _ []string) bool { return s.host(1).shown.cut }),
}

// namesAServersAnswer matches a sentence that needs an entry in claims.
var namesAServersAnswer = regexp.MustCompile(`S\d[^.]*\b(refuses?|reject(s|ed)|cannot win|won|has lost|vote for)\b`)

// checkClaims checks every sentence that the page shows now.
func (l *learner) checkClaims() {
	texts := append([]string{l.page.Stuck}, l.page.Hints...)
	if l.isAtCaption() {
		texts = append(texts, l.page.Caption)
	}
	if a := &l.story.attempt; a.lesson != nil && a.reached >= a.lesson.question.revealAfter {
		texts = append(texts, l.page.Why)
	}
	for _, text := range texts {
		matches := claimsIn(text)
		if len(matches) == 0 && text == l.page.Stuck && strings.Contains(text, "quorum") {
			l.failf("no test checks %q", text)
		}
		for _, m := range matches {
			l.claims++
			if !m.holds(l.story, m.words) {
				l.failf("the page says %q", text)
			}
		}
	}
}

type matchedClaim struct {
	claim
	words []string
}

// claimsByText caches the results of claimsIn, because the same few texts are shown many times.
var claimsByText sync.Map

func claimsIn(text string) (matches []matchedClaim) {
	if known, ok := claimsByText.Load(text); ok {
		return known.([]matchedClaim)
	}
	for _, c := range claims {
		if words := c.pattern.FindStringSubmatch(text); words != nil {
			matches = append(matches, matchedClaim{c, words[1:]})
		}
	}
	claimsByText.Store(text, matches)
	return matches
}

func (s *Story) reachesMajority(h *host, voters []raft.ID) bool {
	reached := s.countHosts(func(other *host) bool {
		return other.core != nil && slices.Contains(voters, other.id) && !s.isCut(h.id, other.id)
	})
	return len(voters) == 0 || 2*reached > len(voters)
}

// wouldVoteFor asks copies of the cores for their votes in a new term, and returns those that grant them.
func (s *Story) wouldVoteFor(candidate raft.ID) (voters []raft.ID) {
	w := s.fork()
	_, _ = w.Run("restart")
	_, _ = w.Run("heal")
	_, _ = w.Run("drop")
	log := &w.host(candidate).seen.log
	for _, h := range w.hosts {
		if h.id != candidate {
			_ = h.core.Step(h.now, raft.Message{Type: raft.RequestVote, From: candidate, To: h.id, Term: 1000,
				LogIndex: log.last(), LogTerm: log.term(log.last())})
			if h.core.View().Vote == candidate {
				voters = append(voters, h.id)
			}
		}
	}
	return voters
}

// hasEvent reports whether some event contains all of the parts.
func (s *Story) hasEvent(parts ...string) bool {
	return slices.ContainsFunc(s.events, func(event string) bool {
		return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(event, part) })
	})
}

func TestSentencesThatNameAServersAnswerAreChecked(t *testing.T) {
	for _, l := range readLessons() {
		texts := []string{l.question.why.text, l.question.why.otherwise}
		for _, g := range l.goals {
			texts = append(texts, g.pause)
			for _, hint := range g.hints {
				texts = append(texts, hint.text, hint.otherwise)
			}
			for _, stuck := range g.stuck {
				texts = append(texts, stuck.text)
			}
		}
		for _, text := range texts {
			if namesAServersAnswer.MatchString(text) && len(claimsIn(text)) == 0 {
				t.Errorf("lesson %d: add a claim for %q", l.number, text)
			}
		}
	}
}

// In lesson 14, two servers do not vote yet. Whichever servers are away, and whenever, only the voters count.
func TestQuorumIsCountedAmongVoters(t *testing.T) {
	const change = "reconfigure leader voters=(1 2 3 4 5)"
	notices := map[string]bool{}
	for _, before := range []string{"play 1ms", change, change + ", play 15ms", change + ", play 200ms"} {
		for away := 1; away < 1<<5; away++ {
			l := newLearner(t, 12)
			l.read(l.story.Call("open", 0, againLine+l.story.Text()))
			l.act(before)
			for id := 1; id <= 5; id++ {
				if away>>(id-1)&1 == 1 {
					l.act(fmt.Sprint("crash ", id))
				}
			}
			l.act("play 500ms")
			notices[strings.TrimPrefix(l.page.Stuck, "No quorum: elections and commits need ")] = true
			l.follow(100 * time.Millisecond)
		}
	}
	for _, want := range []string{"2 of the 3 voters.", "2 of the 3 old voters, and 3 of the 5 new ones."} {
		if !notices[want] {
			t.Errorf("no notice ends with %q: %v", want, notices)
		}
	}
}

// In lesson 8, another leader can repair the logs first. The texts then state the rules.
func TestRepairByAnotherLeaderIsNotAscribedToTheFirst(t *testing.T) {
	l := newLearner(t, 8)
	if len(claimsIn(l.page.Hints[0])) == 0 {
		t.Errorf("the first hint is %q", l.page.Hints[0])
	}
	l.act("tick 5, play 500ms")
	l.follow(100 * time.Millisecond)
	if !l.isFinished() || strings.Contains(l.page.Why, "S7") {
		l.failf("the goals are %v, and the explanation is %q", l.page.Done, l.page.Why)
	}
}
