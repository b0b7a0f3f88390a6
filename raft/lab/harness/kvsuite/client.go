package kvsuite

import (
	"slices"
	"strconv"
	"time"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/kvtest"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/linearizability"
)

// A client is one client of the service. It makes one call at a time, and all its calls are in the
// history.
type client struct {
	l    *lab
	id   int
	ways []way // to the servers of the group
	// outside leads to all groups, in a service with shards.
	outside *connection
	texts   textClerk
	// Since 2025 each value has a version, and a client needs it to write.
	versions kvtest.IKVClerk
	known    map[string]uint64 // the version of each key, as far as this client knows
}

// client makes a client that can reach some servers of the group, by default all. It may have the
// number of an earlier one that has ended.
func (l *lab) client(id int, some ...int) *client {
	c := &client{l: l, id: id, known: map[string]uint64{}}
	made := l.made.Add(1)
	g := l.group()
	var ends []*labrpc.ClientEnd
	for _, s := range g.servers {
		w := way{made, s.number}
		c.ways = append(c.ways, w)
		ends = append(ends, l.Net().MakeEnd(w))
		l.Net().Connect(w, s.name)
	}
	c.reach(some...)
	names := g.names()
	if l.functions.Kind == course.KVRaft { // a client does not know which end leads to which server
		order := l.Perm(len(ends))
		shuffled := slices.Clone(ends)
		for i, from := range order {
			shuffled[i] = ends[from]
		}
		ends = shuffled
	}
	l.CallAsClient(c.id, "MakeClerk", func() {
		made, err := l.functions.newClerk(ends, names)
		if err != nil {
			l.Failf(WrongAnswer, "%v", err)
		}
		c.texts, _ = made.(textClerk)
		c.versions, _ = made.(kvtest.IKVClerk)
	})
	return c
}

// reach sets the servers that the client can reach, by default all.
func (c *client) reach(some ...int) {
	for i, w := range c.ways {
		c.l.Net().Enable(w, len(some) == 0 || slices.Contains(some, i))
	}
}

// asksAgain waits until a request of the client has just arrived at a server, or for as long as a client may take
// to come back to it. A server can also go on working at an earlier request.
func (c *client) asksAgain(server int) {
	const longest = 1500 * time.Millisecond
	begun := c.l.Now()
	arrived := func() bool {
		c.l.mu.Lock()
		defer c.l.mu.Unlock()
		return c.l.waits[c.ways[server]] >= begun
	}
	for c.l.Now()-begun < longest && !arrived() {
		c.l.Sleep(5 * time.Millisecond)
	}
}

// get returns a value and its version. A key that does not exist has the value "" and the version 0.
func (c *client) get(key string) (value string, version uint64) {
	outcome := linearizability.OK
	n := c.begins(linearizability.Op{Client: c.id, Kind: linearizability.Get, Key: key})
	c.l.CallAsClient(c.id, "Get", func() {
		if c.texts != nil {
			value = c.texts.Get(key)
			return
		}
		v, at, err := c.versions.Get(key)
		value, version, outcome = v, uint64(at), c.outcome("Get", err, rpc.OK, rpc.ErrNoKey)
	})
	c.returned(n, value, version, outcome)
	c.known[key] = version
	return value, version
}

// put writes a value. Since 2025 it does so only if the key has the version.
func (c *client) put(key, value string, version uint64) linearizability.Err {
	c.l.writes(key)
	op := linearizability.Op{Client: c.id, Kind: linearizability.Put, Key: key, Value: value}
	if c.versions != nil {
		op.Kind, op.Version = linearizability.PutVersion, version
	}
	outcome := linearizability.OK
	n := c.begins(op)
	c.l.CallAsClient(c.id, "Put", func() {
		if c.texts != nil {
			c.texts.Put(key, value)
			return
		}
		err := c.versions.Put(key, value, rpc.Tversion(version))
		outcome = c.outcome("Put", err, rpc.OK, rpc.ErrNoKey, rpc.ErrVersion, rpc.ErrMaybe)
	})
	c.returned(n, "", 0, outcome)
	return outcome
}

// append adds a text to the end of a value. Only services until 2024 have it.
func (c *client) append(key, value string) {
	c.l.writes(key)
	ck, finds := c.texts.(foundClerk)
	n := c.begins(linearizability.Op{Client: c.id, Kind: linearizability.Append, Key: key, Value: value, Finds: finds})
	before := ""
	c.l.CallAsClient(c.id, "Append", func() {
		if finds {
			before = ck.answeringClerk.Append(key, value)
		} else {
			c.texts.Append(key, value)
		}
	})
	c.returned(n, before, 0, linearizability.OK)
}

// write puts a value until that has worked. No other client may write the key.
func (c *client) write(key, value string) {
	for {
		err := c.put(key, value, c.known[key])
		if err == linearizability.OK {
			c.known[key]++
			return
		}
		if got, _ := c.get(key); err == linearizability.Maybe && got == value {
			return
		}
	}
}

// outcome checks and converts a result of the student's Clerk.
func (c *client) outcome(what string, err rpc.Err, allowed ...rpc.Err) linearizability.Err {
	if !slices.Contains(allowed, err) {
		c.l.Failf(WrongAnswer, "%s of the Clerk of client %d returns %s; it may return only %q", what, c.id, strconv.Quote(string(err)), allowed)
	}
	return map[rpc.Err]linearizability.Err{rpc.OK: linearizability.OK, rpc.ErrNoKey: linearizability.NoKey, rpc.ErrVersion: linearizability.WrongVersion, rpc.ErrMaybe: linearizability.Maybe}[err]
}

// begins records that the client calls its Clerk. It returns the operation's number.
func (c *client) begins(op linearizability.Op) int {
	n := c.l.history.Call(op)
	c.l.calls.Works(c.ways[0].client, n)
	return n
}

func (c *client) returned(number int, value string, version uint64, outcome linearizability.Err) {
	l := c.l
	l.calls.Works(c.ways[0].client, -1)
	l.history.Return(number, value, version, outcome)
	l.mu.Lock()
	server, known := l.replied[c.ways[0].client]
	l.mu.Unlock()
	if known {
		l.history.AnsweredBy(number, server+1)
	}
	l.CountOperation()
}

// writes records that a key is written, so that verify reads it.
func (l *lab) writes(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.written[key] = true
}

// recorded is a client as an IKVClerk, for locks.
type recorded struct{ *client }

func (r recorded) Get(key string) (string, rpc.Tversion, rpc.Err) {
	value, version := r.get(key)
	if version == 0 {
		return "", 0, rpc.ErrNoKey
	}
	return value, rpc.Tversion(version), rpc.OK
}

func (r recorded) Put(key, value string, version rpc.Tversion) rpc.Err {
	err := r.put(key, value, uint64(version))
	return map[linearizability.Err]rpc.Err{linearizability.OK: rpc.OK, linearizability.NoKey: rpc.ErrNoKey, linearizability.WrongVersion: rpc.ErrVersion, linearizability.Maybe: rpc.ErrMaybe}[err]
}
