package main

import (
	"context"
	"encoding/json"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/tab"
)

// This file defines the calls that a page can make to its server, one per map entry. execute.go dispatches them.
//
// A comment that starts with a signature documents a method of window.tabraft. `go generate ./wasm/cmd/tab` copies
// these comments into www/src/client/api.ts and the manual.

//go:generate go test . -run TestGeneratedFilesAreCurrent -write

// A call is the handler of one API call, as registered in the map queries or controls.
type call struct {
	// do executes a call that needs a server. Its result resolves the page's promise.
	do func(s *tab.Server, a arguments) (any, error)
	// start is the asynchronous form of do, for a call that waits but must keep its order.
	start func(s *tab.Server, a arguments, done func(any, error))
	// local executes a call that affects only the connection to the page, and so works without a server. A call has
	// one of do, start and local.
	local func(p *page, a arguments)
	// blocks is set if the call waits for storage or other servers. All other calls are executed in order.
	blocks bool
	// replaces is set if the call can succeed by ending this server in favor of a new one: see page.request.
	replaces bool
	// needsID is set if the call fails without arguments.ID.
	needsID bool
}

// arguments is the union of the JSON arguments of all calls. Each call uses only some of the fields.
type arguments struct {
	ID       raft.ID   // another server's ID
	IDs      []raft.ID // several servers' IDs
	Groups   [][]raft.ID
	From, To uint64
	On       bool
	Kind     string   // a kind of event
	Name     string   // the name of a lock, or a new name for this server
	WaitMs   *float64 // for a lock; nil means no timeout
	Watch    uint64   // the page's id of a watch
	Prefix   string   // a key prefix
	Keys     []string
	// Change is a partial object: omitted fields keep their values.
	Change json.RawMessage
}

const (
	// removeTimeout bounds remove(), which cannot succeed without a quorum.
	removeTimeout = 10 * time.Second
	// snapshotTimeout bounds snapshot(), since the storage may be slow.
	snapshotTimeout = 30 * time.Second
)

// queries are the calls that do not change the state.
var queries = map[string]call{
	// state(): State
	//
	// Returns this server's latest state: its role, its log, and its view of the other members. If something is
	// wrong, `reason` describes it and `problem` has its code.
	//
	// The state is at most 80 ms old, or 1 s in a hidden tab. When the promise of a call other than put, get, cas or
	// delete resolves, the state reflects that call.

	// fresh(): Promise<State>
	//
	// Fetches the current state.
	"fresh": {local: func(p *page, _ arguments) { p.requestUpdate() }}, // client.ts returns the state from this update
	// log(from?: number, to?: number): Promise<LogEntry[]>
	//
	// Resolves to the log entries from..to inclusive, at most 10,000, and by default the latest ones. Entries before
	// state().firstIndex have been compacted.
	"log": {do: func(s *tab.Server, a arguments) (any, error) {
		return s.Log(a.From, a.To), nil
	}},
	// entries(): Promise<Record<string, string>>
	//
	// Resolves to this server's copy of the key-value store. Unlike get() it may be stale, but the first call waits
	// until the copy has caught up. If the room is paused or no leader answers, it gives the stored copy, after up to
	// 5 s. It rejects if the server is stopped, or is not admitted in that time.
	//
	// The copy includes this page's acknowledged writes, except one that took 5 s or more.
	"entries": {do: func(s *tab.Server, _ arguments) (any, error) {
		return s.Map().Entries(), nil
	}},
	// inspect(): Promise<Inspection>
	//
	// Resolves to the room's keys, machines, locks and voters, for debugging. It reads this server's copy, so it needs
	// no quorum and changes nothing.
	"owned": {do: func(s *tab.Server, a arguments) (any, error) { // the ephemeral keys, in the order of their entries
		return s.Map().Owned(a.Prefix), nil
	}},
	// watch(prefix: string, fn: (entries: Record<string, string>, replaced: Kept | undefined, stale: boolean) => void): () => void
	//
	// Calls `fn` with all entries whose keys start with `prefix`: once this server has them, and when they have
	// changed. It shows states and may merge changes, so a key that exists briefly may never appear. An updateAll()
	// appears atomically. When another history replaces the page's, `replaced` is the previous one's archive. `stale` is
	// true if the copy may be old, as in a returning page; `fn` is then called again once it has caught up. Returns a
	// function that unsubscribes.

	// watch(prefix: string, fn: (changes: Record<string, string | null>, replaced: Kept | undefined, stale: boolean) => void, options: { changes: true }): () => void
	//
	// After the first call, passes only the changed keys, with `null` for deleted ones. The cost of a change is
	// independent of the number of keys.

	// watch(prefix: string, fn: (entries: Record<string, string>) => void): () => void
	//
	// The same as the first form, without `replaced` and `stale`.

	// watch(prefix: string, fn: (changes: Record<string, string | null>) => void, options: { changes: true }): () => void
	//
	// The same as the second form, without `replaced` and `stale`.
	"watch":   {local: func(p *page, a arguments) { p.watches.add(a.Watch, a.Prefix) }},
	"unwatch": {local: func(p *page, a arguments) { p.watches.remove(a.Watch) }},
	// on<K extends keyof Events>(kind: K, fn: (event: Events[K]) => void): () => void
	//
	// Calls `fn` for each event of this kind. Returns a function that unsubscribes.
	"listen": {local: func(p *page, a arguments) { p.listen(a.Kind, a.On) }}, // subscribes to a frequent event
	// getAll is a linearizable read of several keys at one moment, for updateAll() and for machines.
	"getAll": {start: func(s *tab.Server, a arguments, done func(any, error)) {
		s.GetAll(a.Keys, a.Prefix, func(values tab.Values, err *node.Failure) {
			if err != nil {
				done(nil, err)
				return
			}
			done(values, nil)
		})
	}},
	// first returns a preview of the key-value store for the page's table: the number of keys, and the first entries in
	// key order.
	"first": {do: func(s *tab.Server, _ arguments) (any, error) {
		return firstEntries(s), nil
	}},
	// election returns the messages of the last election, for the page's replay, or null.
	"election": {do: func(s *tab.Server, _ arguments) (any, error) {
		return s.ElectionRecord(), nil
	}},
}

// commands are the calls that the key-value store executes. Their arguments are a key, a value, and the value that
// cas expects.
var commands = map[string]kv.Command{
	// put(key: string, value: string): Promise<Result>
	//
	// Sets a key.
	//
	// Resolves once a quorum has stored the write. Internal retries are deduplicated, so it is applied at most once.
	"put": {Op: kv.Put},
	// get(key: string): Promise<Result>
	//
	// Reads a key. The read is linearizable: it sees every write that was acknowledged before, in any tab. It adds no
	// log entry, unless this page has a write of the key in flight.
	"get": {Op: kv.Get},
	// cas(key: string, old: string | null, value: string): Promise<Result>
	//
	// Compare-and-swap: sets a key if its value is `old`. `null` means that the key must not exist.
	"cas": {Op: kv.CAS},
	// cas(key: string, old: string | null, value: string, options: { whileOpen: boolean }): Promise<Result>
	//
	// With `whileOpen` the key is ephemeral, as with putWhileOpen(). So `cas("seat/1", null, me, { whileOpen: true
	// })` takes a free seat until this page is closed.

	// create is a cas that expects the key to be absent.
	"create": {Op: kv.CAS, OldAbsent: true},
	// delete(key: string): Promise<Result>
	//
	// Deletes a key. The result has its previous value.
	"delete": {Op: kv.Delete},
	// update(key: string, fn: (value: string | null) => Change<string | null>): Promise<Result>
	//
	// Atomic read-modify-write: sets a key to what `fn` returns for its value, or deletes it for `null`. On a
	// conflict it calls `fn` again, so `fn` should have no side effects.
	//
	// If `fn` returns undefined, the key is left unchanged.
	//
	// Overlapping calls conflict with each other, even in one page, and retry without a time limit. For a value that
	// changes many times per second, use machine(), whose actions never conflict.

	// updateAll(keys: string[], fn: (values: Record<string, string | null>) => Change<Record<string, string | null>>): Promise<Updated>
	//
	// An optimistic transaction: like update(), for several keys. `fn` gets their values at one moment. Its result is
	// written atomically, and only if none of `keys` has changed.
	"update": {Op: kv.Update},
	// putWhileOpen(key: string, value: string): Promise<Result>
	//
	// Sets an ephemeral key, which is deleted when this page closes or is unreachable for some seconds. A page that
	// was only suspended restores it, unless another page has set it.
	//
	// Without a quorum it keeps retrying, until the page sets or deletes the key in another way.

	// lock<T>(name: string, fn: (held: Held) => T | Promise<T>): Promise<T>
	//
	// Acquires the distributed lock `name`, calls `fn`, and releases the lock when `fn` settles. Pages acquire it in
	// FIFO order, each with a higher fencing token.

	// lock<T>(name: string, fn: (held: Held) => T | Promise<T>, options: { waitMs: number }): Promise<T>
	//
	// Waits at most `waitMs` milliseconds for the lock, and then fails with `taken`. 0 does not wait. The time starts
	// once the room has stored the request, so without a leader the call takes longer, or fails with `no-leader`.

	// lead(name: string, fn: (held: Held) => unknown): () => void
	//
	// Leader election: calls `fn` in one of the pages that call it. Fails over to the next if that page closes, is
	// blocked for 10 s, is hidden for 15 s while a visible one waits, or its `fn` throws, which is logged. Returns a
	// function that resigns, as leave() does.
	//
	// A page remains leader after its `fn` has returned.

	// machine<S, A>(name: string, definition: Definition<S, A>): Machine<S, A>
	//
	// Runs your own replicated state machine: every page that calls it applies the same actions in the same order.
	"append": {Op: kv.Append},

	// deleteMachine(name: string): Promise<void>
	//
	// Deletes a machine for the whole room. Its replicas stop, and the next machine() starts from `initial`.
}

// controls are the calls that change the server or the cluster, other than key-value commands. Their answers are
// accompanied by a state update. The manual lists those before remove() under scripting.
var controls = map[string]call{
	// crash(): Promise<void>
	//
	// Crashes this server. It loses its memory but keeps its storage, and the page stays open.
	"crash": {blocks: true, do: func(s *tab.Server, _ arguments) (any, error) {
		s.Crash()
		return nil, nil
	}},
	// restart(): Promise<void>
	//
	// Restarts this server from its storage. If the storage does not answer, the promise rejects, and the server
	// keeps retrying until crash().
	"restart": {blocks: true, do: func(s *tab.Server, _ arguments) (any, error) {
		return nil, s.Restart()
	}},
	// link(id: string, fault: LinkFault): Promise<void>
	//
	// Injects a fault into the link to one server: blocks it, drops a fraction of its messages, or delays them. `way`
	// is "both", "out" or "in". Omitted fields are unchanged.
	"link": {needsID: true, do: func(s *tab.Server, a arguments) (any, error) {
		return nil, changeLink(s, a.ID, a.Change)
	}},
	// isolate(cut: boolean): Promise<void>
	//
	// Blocks all links of this server, or heals them.
	"isolate": {do: func(s *tab.Server, a arguments) (any, error) {
		s.Faults().Isolate(a.On)
		return nil, nil
	}},
	// partition(groups: string[][]): Promise<void>
	//
	// Partitions the room into groups of IDs, like teach({groups}). Members in no group form one more group.
	// partition([]) heals the partition.
	"partition": {do: func(s *tab.Server, a arguments) (any, error) {
		to := s.Teaching()
		to.Groups = a.Groups
		return nil, s.Teach(to)
	}},
	// teach(change: Partial<Teaching>): Promise<void>
	//
	// Puts the whole room into slow motion, or disables Raft extensions, for lessons. Omitted fields are unchanged.
	// Any tab may call it.
	"teach": {do: func(s *tab.Server, a arguments) (any, error) {
		to := s.Teaching()
		if err := decodeStrict(a.Change, &to); err != nil {
			return nil, err
		}
		return nil, s.Teach(to)
	}},
	// campaign(...ids: string[]): Promise<void>
	//
	// Makes the election timeouts of these servers expire now; by default this server's. It has no effect on a
	// leader.
	"campaign": {do: func(s *tab.Server, a arguments) (any, error) {
		return nil, s.Campaign(a.IDs...)
	}},
	// transfer(id: string): Promise<void>
	//
	// Transfers leadership to a voter, and resolves when that server leads. Any tab may call it.
	"transfer": {blocks: true, needsID: true, do: func(s *tab.Server, a arguments) (any, error) {
		return nil, s.Transfer(context.Background(), a.ID)
	}},
	// snapshot(): Promise<{ index: number }>
	//
	// Takes a snapshot, and resolves when it is durable. `index` is its last included index.
	"snapshot": {blocks: true, do: func(s *tab.Server, _ arguments) (any, error) {
		ctx, cancel := context.WithTimeout(context.Background(), snapshotTimeout)
		defer cancel()
		index, err := s.Snapshot(ctx)
		return map[string]uint64{"index": index}, err
	}},
	// remove(id: string): Promise<void>
	//
	// Removes a server, unless it is the only voter. The remaining voters need a majority that has caught up.
	"remove": {blocks: true, needsID: true, do: func(s *tab.Server, a arguments) (any, error) {
		ctx, cancel := context.WithTimeout(context.Background(), removeTimeout*time.Duration(s.Teaching().Slow))
		defer cancel()
		return nil, s.Remove(ctx, a.ID)
	}},
	// newLink(): Promise<void>
	//
	// Rotates the room key, which invalidates the old invite link. Servers that are not connected at that moment need
	// the new link to return.
	"newLink": {blocks: true, do: func(s *tab.Server, _ arguments) (any, error) {
		return nil, s.NewLink()
	}},
	// found(from?: string): Promise<void>
	//
	// Continues without the missing voters, by forcing a new cluster from the most up-to-date log among the connected
	// servers. It is accepted when `waiting.helps` is false and voters are missing. With `from`, it restores that
	// archive of state().kept in place of the current history.
	//
	// When the histories meet, the one that loses no write joins the other. Otherwise they report a conflict. The
	// promise resolves when the page can commit again. If that takes more than 30 s, it fails with `uncertain`.
	"found": {blocks: true, replaces: true, do: func(s *tab.Server, a arguments) (any, error) {
		return nil, s.ForceNewCluster(a.ID)
	}},
	// choose(id?: string): Promise<void>
	//
	// Resolves a conflict for the whole room: keeps the history `id` of state().conflicts, or by default this page's.
	// The devices that had another one archive it for a week. The promise settles like that of found().
	"choose": {blocks: true, replaces: true, do: func(s *tab.Server, a arguments) (any, error) {
		return nil, s.Choose(a.ID)
	}},
	// read(id: string): Promise<Record<string, string>>
	//
	// Resolves to the keys of another history, without ephemeral ones. `id` is from state().conflicts or state().kept,
	// or is state().cluster.

	// read<S, A>(id: string, name: string, definition: Definition<S, A>): Promise<S>
	//
	// Resolves to the state that a machine has in that history.
	"read": {blocks: true, needsID: true, do: func(s *tab.Server, a arguments) (any, error) {
		values, err := s.ReadHistory(a.ID)
		if err != nil {
			return nil, err
		}
		return tab.DurableEntries(values, a.Prefix), nil
	}},
	// settings(change?: Partial<Settings>): Promise<Settings>
	//
	// Changes the given settings, and resolves to all of them. On tabraft's own page they apply to all tabs of the
	// browser; with join(), to this page until it reloads.
	"settings": {do: func(s *tab.Server, a arguments) (any, error) {
		to := s.Settings()
		if a.Change == nil {
			return to, nil
		}
		if err := decodeStrict(a.Change, &to); err != nil {
			return nil, err
		}
		s.SetSettings(to)
		return to, nil
	}},
	// leave(): Promise<void>
	//
	// Stops this page's server permanently. Unless the room's quorum is fixed, it first hands over its vote, and
	// lets another device catch up. After several calls of join(), only the last leave() stops it. It does not wait for
	// unfinished calls, which fail with `stopped`, so await your writes first.
	//
	// With `handOver`, a leader also transfers its leadership.
	"leave": {local: func(p *page, _ arguments) {
		if p.server != nil {
			p.server.Leave()
		}
	}},
	// resign is the first step of leave(). A page that is closing skips it for lack of time.
	"resign": {blocks: true, do: func(s *tab.Server, _ arguments) (any, error) {
		s.Resign()
		return nil, nil
	}},

	// The steps of lock(): "lock" joins the queue and returns a key, which the other calls take as Name. "held" waits
	// for the lock, "lost" for its loss, and "unlock" releases it. With On, the page must "renew" a lease.
	"lock": {start: func(s *tab.Server, a arguments, done func(any, error)) {
		s.LockFunc(a.Name, func(l *tab.Lock, err *node.Failure) {
			if err != nil {
				done(nil, err)
				return
			}
			if a.On {
				l.Lease()
			}
			done(l.Key(), nil)
		})
	}},
	"held": {blocks: true, do: func(s *tab.Server, a arguments) (any, error) {
		return s.WaitForLock(a.Name, tab.LockTimeout(a.WaitMs))
	}},
	"lost": {blocks: true, do: func(s *tab.Server, a arguments) (any, error) {
		s.WaitForLoss(a.Name)
		return nil, nil
	}},
	"renew": {blocks: true, do: func(s *tab.Server, a arguments) (any, error) {
		return s.Renew(a.Name), nil
	}},
	"unlock": {do: func(s *tab.Server, a arguments) (any, error) {
		s.Unlock(a.Name)
		return nil, nil
	}},

	// The page makes these calls when its visibility changes, when its own server gets another ID, and when the
	// network comes back.
	"hidden": {local: func(p *page, a arguments) { p.setHidden(a.On) }},
	"host": {do: func(s *tab.Server, a arguments) (any, error) {
		s.SetHost(a.ID)
		return nil, nil
	}},
	// name sets the server's display name. In a class, servers are named after their students.
	"name": {do: func(s *tab.Server, a arguments) (any, error) {
		s.SetName(a.Name)
		return nil, nil
	}},
	"retry": {do: func(s *tab.Server, _ arguments) (any, error) {
		s.Retry()
		return nil, nil
	}},
}
