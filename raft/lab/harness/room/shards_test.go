package room

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/harness/course"
	kv "tabraft/raft/lab/harness/kvsuite"
	kvsrv "tabraft/raft/lab/service/kvsrv1"
	shardkv "tabraft/raft/lab/service/shardkv1"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/service/shardkv1/shardctrler"
	"tabraft/raft/lab/service/shardkv1/shardgrp"
)

var sharded = kv.Lab{{
	Kind: course.Shards, Year: 2025, Start: kvsrv.StartKVServer, Clerk: shardkv.MakeClerk,
	Controller: shardctrler.MakeShardCtrler, Group: shardgrp.StartServerShardGrp, GroupClerk: shardgrp.MakeClerk,
}}

// inShards runs a test with two groups of three seats.
func inShards(t *testing.T, test func(*testing.T, *cluster)) { inRoom(t, 6, sharded, test) }

// write makes the client on a seat write to each shard, and returns the shards whose write succeeded within 3 s.
func (c *cluster) write(seat int, value string) (answered []int) {
	done := make(chan int, shardcfg.NShards)
	for shard, key := range keysOf(0) {
		go func() {
			if _, err := c.running(seat).Ask("put", key, value); err == nil {
				done <- shard
			}
		}()
	}
	time.Sleep(3 * time.Second)
	for len(done) > 0 {
		answered = append(answered, <-done)
	}
	slices.Sort(answered)
	return answered
}

func (c *cluster) shards() *Shards {
	time.Sleep(time.Second)
	return c.digest(storeSeat).Database.Shards
}

// When a group loses its majority, requests for its shards block, and the other shards stay available.
func TestOnlyShardsOfGroupWithoutMajorityBlock(t *testing.T) {
	inShards(t, func(t *testing.T, c *cluster) {
		if got := c.write(4, "a"); len(got) != 12 {
			t.Fatalf("group 1 serves %v", got)
		}
		if _, err := c.running(2).Ask("join", "2", ""); err != nil {
			t.Fatal(err)
		}
		now := c.shards().Now
		if now.Number != 2 || fmt.Sprint(now.Joined) != "[1 2]" {
			t.Fatalf("after the join: %+v", now)
		}
		var first, second []int
		for shard, group := range now.Shards {
			if group == 1 {
				first = append(first, shard)
			} else {
				second = append(second, shard)
			}
		}
		if len(first) != 6 || len(second) != 6 {
			t.Fatalf("the groups have %v and %v", first, second)
		}
		if got := c.write(1, "b"); len(got) != 12 {
			t.Errorf("two groups serve %v", got)
		}
		c.close(3)
		c.close(5)
		if got := c.write(0, "c"); !slices.Equal(got, first) {
			t.Errorf("without group 2, %v are served, want %v", got, first)
		}
		c.open(5)
		time.Sleep(10 * time.Second)
		for shard, key := range keysOf(0) {
			if op, err := c.running(4).Ask("get", key, ""); err != nil || op.Value != "c" || op.Shard != shard {
				t.Errorf("get %s: %+v, %v", key, op, err)
			}
		}
	})
}

// After all tabs restart, the configuration store still has the current configuration and the pending one.
func TestConfigStoreSurvivesRestart(t *testing.T) {
	inShards(t, func(t *testing.T, c *cluster) {
		ask := func(line string) {
			t.Helper()
			words := append(strings.Fields(line), "")
			if _, err := c.running(0).Ask(words[0], words[1], words[2]); err != nil {
				t.Errorf("%s: %v", line, err)
			}
		}
		c.write(0, "a")
		ask("join 2")
		ask("move 11 2")
		before := c.shards().Now
		c.close(3)
		c.close(4)
		go c.running(1).Ask("leave", "2", "")
		time.Sleep(time.Second)
		if next := c.shards().Next; next == nil || next.Number != before.Number+1 || fmt.Sprint(next.Joined) != "[1]" {
			t.Errorf("while group 2 does not answer, the next configuration is %+v", next)
		}
		for _, n := range []int{0, 1, 2, 5} {
			c.close(n)
		}
		for n := range c.seats {
			c.open(n)
		}
		if now := c.shards().Now; fmt.Sprint(*now) != fmt.Sprint(*before) {
			t.Errorf("after a restart: %+v, want %+v", *now, *before)
		}
		ask("leave 2") // this first completes the change that the closed tab started
		ask("join 2")
		if now := c.shards(); now.Now.Number != before.Number+2 || now.Next != nil {
			t.Errorf("in the end: %+v", now)
		}
		if got := c.write(2, "b"); len(got) != 12 {
			t.Errorf("in the end %v are served", got)
		}
	})
}

// An impossible configuration change returns an error that says why.
func TestImpossibleChangesOfShards(t *testing.T) {
	inShards(t, func(t *testing.T, c *cluster) {
		for _, change := range []struct{ kind, key, value, want string }{
			{"join", "3", "", "there is no group 3: this room has groups 1 and 2"},
			{"join", "all", "", "there is no group all"},
			{"join", "1", "", "group 1 has already joined"},
			{"leave", "1", "", "the last group cannot leave"},
			{"leave", "2", "", "group 2 has not joined: run join 2 first"},
			{"move", "7", "2", "group 2 has not joined"},
			{"move", "12", "1", "there is no shard 12: shards are numbered 0 to 11"},
			{"move", "7", "1", "group 1 already has shard 7"},
		} {
			_, err := c.running(3).Ask(change.kind, change.key, change.value)
			if err == nil || !strings.Contains(err.Error(), change.want) {
				t.Errorf("%s %s %s: %v, want %q", change.kind, change.key, change.value, err, change.want)
			}
		}
		if now := c.shards().Now; now.Number != 1 {
			t.Errorf("the configuration is %+v", now)
		}
	})
}

// Finishing another controller's interrupted change does not make an impossible change succeed.
func TestImpossibleChangeFailsAfterInterruptedChange(t *testing.T) {
	inShards(t, func(t *testing.T, c *cluster) {
		if _, err := c.running(0).Ask("join", "2", ""); err != nil {
			t.Fatal(err)
		}
		c.close(3)
		c.close(4)
		go c.running(1).Ask("leave", "2", "")
		if c.shards().Next == nil {
			t.Fatal("no change is pending although group 2 has no majority")
		}
		c.close(1)
		for _, n := range []int{1, 3, 4} {
			c.open(n)
		}
		_, err := c.running(0).Ask("move", "7", "2")
		if want := "group 2 has not joined"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("move 7 2: %v, want %q; the configuration is %+v", err, want, c.shards().Now)
		}
	})
}
