package main

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/harness/room"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// openTab is a simulated tab that records the callbacks from its Room.
type openTab struct {
	*Room
	closed atomic.Bool
	mu     sync.Mutex
	runs   []uint64 // the numbers of the programs that the tab was told to run
	packed []byte
	frames []room.Frame
	down   []int
	// answers has the page's answers. The tab's program accepts each command but "bad".
	answers []string
}

func (t *openTab) got() []room.Frame {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.frames
}

// openTabs connects tabs in one process. A message is dropped with probability 1/loses, or never if loses is 0.
func openTabs(t *testing.T, seats, loses int) []*openTab {
	tabs := make([]*openTab, seats)
	var mu sync.Mutex
	random := tier.Rand(t)
	lost := func() bool {
		mu.Lock()
		defer mu.Unlock()
		return loses > 0 && random.IntN(loses) == 0
	}
	for me := range tabs {
		this := &openTab{}
		tabs[me] = this
		this.Room = NewRoom(Config{
			Seats: seats, Me: me,
			Send: func(to int, message []byte) bool {
				if len(message) > MaxMessage {
					t.Errorf("a message of %d bytes", len(message))
				}
				if this.closed.Load() || lost() {
					return false
				}
				message = bytes.Clone(message)
				go func() {
					time.Sleep(time.Millisecond)
					tabs[to].Receive(me, message)
				}()
				return true
			},
			Deliver: func(_ int, frame []byte) {
				f, err := room.Decode(frame)
				if err != nil {
					t.Error(err)
				}
				this.mu.Lock()
				defer this.mu.Unlock()
				this.frames = append(this.frames, f)
			},
			Down: func(seat int) { this.down = append(this.down, seat) },
			Run: func(program uint64, packed []byte) {
				this.mu.Lock()
				defer this.mu.Unlock()
				this.runs, this.packed = append(this.runs, program), packed
			},
			OnFrame: func(int, int, room.Frame, bool) {},
			Start: func(number int, command string) {
				this.Answered(number, fmt.Sprintf("S%d got %s", me, command), command == "bad")
			},
			Answer: func(number int, text string, failed bool) {
				this.mu.Lock()
				defer this.mu.Unlock()
				this.answers = append(this.answers, fmt.Sprintf("%d: %s, %t", number, text, failed))
			},
		})
	}
	for me, this := range tabs {
		for other := range tabs {
			if other != me {
				this.Connect(other, true)
			}
		}
	}
	return tabs
}

// runFor advances the time while the tabs send their digests.
func runFor(d time.Duration, tabs ...*openTab) {
	for ; d > 0; d -= digestInterval {
		for _, this := range tabs {
			this.SendDigest()
		}
		time.Sleep(digestInterval)
	}
}

// A program that one tab offers reaches all tabs, even if messages are lost. A newer program replaces it.
func TestProgramReachesEveryTab(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tabs := openTabs(t, 3, 10)
		random := tier.Rand(t)
		program := func(size int) []byte {
			b := make([]byte, size)
			for i := range b {
				b[i] = byte(random.Uint32())
			}
			return b
		}
		first, second := program(300_000), program(200_000)
		must.Succeed(t, tabs[1].Offer(5, first))
		runFor(30*time.Second, tabs...)
		must.Succeed(t, tabs[2].Offer(6, second))
		must.Succeed(t, tabs[0].Offer(4, program(10)))
		runFor(30*time.Second, tabs...)
		for n, this := range tabs {
			if len(this.runs) != 2 || this.runs[0] != 5 || this.runs[1] != 6 || !bytes.Equal(this.packed, second) {
				t.Errorf("tab %d ran the programs %v", n, this.runs)
			}
		}
		if err := tabs[0].Offer(7, make([]byte, MaxProgram+1)); err == nil {
			t.Error("a program above the limit is accepted")
		}
	})
}

func TestOtherTabsKnowThatAServerIsAnExtra(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tabs := openTabs(t, 3, 0)
		cfg := tabs[2].cfg
		cfg.Extra = true
		tabs[2].Room = NewRoom(cfg)
		must.Succeed(t, tabs[0].Offer(5, []byte("program")))
		runFor(time.Second, tabs...)
		for n, seat := range tabs[1].View().Seats {
			if seat.Digest.Program.Number != 5 || seat.Digest.Extra != (n == 2) {
				t.Errorf("S1 has this digest of S%d: %+v", n, seat.Digest)
			}
		}
	})
}

// If the only tab with the newest program is closed in the middle of sending that program, a new tab gets the program
// that the other tabs run.
func TestProgramLostWithItsOnlyTab(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tabs := openTabs(t, 3, 0)
		must.Succeed(t, tabs[0].Offer(5, []byte("old")))
		must.Succeed(t, tabs[1].Offer(6, make([]byte, MaxProgram)))
		tabs[1].SendDigest()
		time.Sleep(20 * time.Millisecond)
		if arrived := tabs[2].View().Arrived; arrived == 0 || arrived == 1 {
			t.Fatalf("%v of the new program has arrived", arrived)
		}
		tabs[1].closed.Store(true)
		runFor(time.Minute, tabs[0], tabs[2])
		if len(tabs[2].runs) != 1 || tabs[2].runs[0] != 5 {
			t.Errorf("the new tab ran the programs %v", tabs[2].runs)
		}
	})
}

// Servers that run the same program exchange frames. Other requests are refused at once.
func TestFramesBetweenServersOfOneProgram(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tabs := openTabs(t, 3, 0)
		request, _ := room.Frame{Kind: room.Request, Call: 1, Method: "Raft.Vote", Body: []byte("x")}.Encode()
		ask := func(want string) {
			t.Helper()
			tabs[0].frames, tabs[1].frames = nil, nil
			tabs[0].Forward(1, request)
			time.Sleep(10 * time.Millisecond)
			got := "nothing"
			if f := tabs[1].got(); len(f) == 1 && f[0].Kind == room.Request {
				got = "arrived"
			} else if f := tabs[0].got(); len(f) == 1 && f[0].Kind == room.Refused && f[0].Call == 1 {
				got = "refused"
			}
			if got != want {
				t.Errorf("the request %s, want %s", got, want)
			}
		}
		must.Succeed(t, tabs[0].Offer(1, []byte("program")))
		runFor(time.Second, tabs...)
		ask("refused") // the destination seat runs no server
		for _, this := range tabs {
			this.SetStatus(`{"term": 1}`, "")
		}
		ask("arrived")

		// Any tab can cut any link. The cut applies to all tabs until it is healed.
		tabs[2].Cut(1, 0, true)
		runFor(time.Second, tabs...)
		ask("refused")
		if len(tabs[0].down) != 1 || len(tabs[1].down) != 1 || len(tabs[2].down) != 0 || len(tabs[0].View().Cuts) != 1 {
			t.Errorf("down %v, %v, %v; cuts %v", tabs[0].down, tabs[1].down, tabs[2].down, tabs[0].View().Cuts)
		}
		tabs[0].Cut(0, 1, false)
		runFor(time.Second, tabs...)
		ask("arrived")

		// Tab 0 switches to a program that tab 1 does not have yet.
		must.Succeed(t, tabs[0].Offer(2, []byte("other")))
		ask("refused")
		tabs[0].Connect(1, false)
		ask("refused")
	})
}

// Invalid messages change nothing.
func TestBadMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Second) // lets the tabs' own messages arrive before the test ends
		tabs, header := openTabs(t, 2, 0), strings.Repeat("\x00", messageHeader-1)
		for _, message := range []string{
			"", "\x00", "\x09abc", "\x01", "\x01" + header, "\x01" + header + "?", "\x02" + header + "{",
			"\x02" + header + strings.Repeat(" ", maxDigest+1),
			"\x03", "\x03" + header[:8] + "\xff\xff\xff\xff", "\x04" + header + "x",
			"\x02" + header + `{"program":{"number":9,"size":99999999}}`,
			"\x02" + header + `{"cuts":{"version":9,"links":[[0,7]]}}`,
		} {
			tabs[0].Receive(1, []byte(message))
		}
		tabs[0].Receive(7, []byte("\x02"+header+"{}"))
		if v := tabs[0].View(); len(v.Cuts) != 0 || v.Arrived != 0 || len(tabs[0].runs) != 0 {
			t.Errorf("%+v", v)
		}
	})
}

func TestSafetyViolationsAreReported(t *testing.T) {
	a := room.Digest{Term: 3, Leader: true, Index: 2, Hash: 5, Recent: []room.Applied{{Index: 1, Text: "x"}, {Index: 2, Text: "y"}}}
	for _, c := range []struct {
		want   string
		change func(b *room.Digest)
	}{
		{"", func(*room.Digest) {}},
		{"both leader in term 3", func(b *room.Digest) { b.Leader = true }},
		{`At index 2, S0 applied "y" but S1 applied "z"`, func(b *room.Digest) {
			b.Recent = []room.Applied{{Index: 2,
				Text: "z"}}
		}},
		{"different commands up to index 2", func(b *room.Digest) { b.Hash = 6 }},
		{"S1: it broke", func(b *room.Digest) { b.Problem = "it broke" }},
	} {
		b := a
		b.Leader = false
		c.change(&b)
		if got := safetyViolation([]Seat{{Digest: &Digest{Raft: &a}},
			{Digest: &Digest{Raft: &b}}}); got == "" != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}

// Each group of a sharded service has its own log, so each has its own leader.
func TestGroupsDoNotDisagree(t *testing.T) {
	service := &room.Service{Shards: &room.Shards{Groups: [][]int{{0, 1}, {2}}}}
	leader := &Digest{Raft: &room.Digest{Term: 1, Leader: true, Database: service}}
	if got := safetyViolation([]Seat{{}, {Digest: leader}, {Digest: leader}}); got != "" {
		t.Error(got)
	}
	if got := safetyViolation([]Seat{{Digest: leader}, {Digest: leader}, {}}); !strings.Contains(got, "both lead") {
		t.Errorf("%q", got)
	}
}

func TestAnswerToAForwardedCommandReachesOnlyItsSender(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tabs := openTabs(t, 3, 0)
		tabs[1].SetStatus("{}", "")
		forward := func(from, to, number int, command string) {
			tabs[from].ForwardCommand(to, number, command)
			runFor(time.Second, tabs...)
		}
		forward(0, 1, 1, "a")
		forward(2, 1, 1, "bad")
		forward(0, 2, 2, "b")
		tabs[1].Answered(1, "own", false)
		tabs[0].Cut(0, 1, true)
		forward(0, 1, 3, "c")
		for seat, want := range [][]string{
			{"1: S1 got a, false", "2: S2 is not running, true", "3: S0 cannot reach S1, true"},
			{"1: own, false"},
			{"1: S1 got bad, true"},
		} {
			tabs[seat].mu.Lock()
			if got := tabs[seat].answers; !slices.Equal(got, want) {
				t.Errorf("S%d got %q, want %q", seat, got, want)
			}
			tabs[seat].mu.Unlock()
		}
	})
}

func TestStageReachesOtherTabsAndEndsWithItsProgram(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tabs := openTabs(t, 2, 0)
		seen := func() int {
			runFor(time.Second, tabs...)
			return tabs[1].View().Seats[0].Digest.Stage
		}
		must.Succeed(t, tabs[0].Offer(1, []byte("first")))
		tabs[0].SetStage(1, 2)
		if got := seen(); got != 2 {
			t.Errorf("the other tab sees stage %d", got)
		}
		must.Succeed(t, tabs[0].Offer(2, []byte("second")))
		tabs[0].SetStage(1, 2) // the page has not heard of the new program yet
		if got := seen(); got != 0 {
			t.Errorf("the new program begins at stage %d", got)
		}
	})
}
