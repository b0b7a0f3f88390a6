package main

import (
	"context"
	"encoding/json"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/wasm/tab"
)

// calls.go: what a page can ask of its server. Each call is one row. execute.go executes them.
//
// A comment that begins with a signature describes a call of window.tabraft. `go generate ./wasm/cmd/tab`
// writes these comments into www/src/client/api.ts and into the manual.

//go:generate go test . -run TestWritten -write

// call is a row of looking or changing.
type call struct {
	// do needs the server. The promise resolves to its result.
	do func(s *tab.Server, a arguments) (any, error)
	// own concerns only the page, and works without a server, too. A row has either do or own.
	own func(p *page, a arguments)
	// waits is set if the call waits for storage or for other servers. All other calls are executed in
	// the order in which they come.
	waits bool
	// needsID is set if the call fails without arguments.ID.
	needsID bool
}

// arguments are the arguments of all calls. Each call uses some of them.
type arguments struct {
	ID       raft.ID   // of another server
	IDs      []raft.ID // of several
	Groups   [][]raft.ID
	From, To uint64
	On       bool
	Kind     string   // of events
	Name     string   // of a lock, or for this server
	WaitMs   *float64 // for a lock; nil for as long as it takes
	Watch    uint64   // the page's id of a watch
	Prefix   string   // of keys
	// Change is an object. Fields that are not in it keep their values.
	Change json.RawMessage
}

const (
	// removeTimeout bounds remove(), which cannot succeed without a quorum.
	removeTimeout = 10 * time.Second
	// snapshotTimeout bounds snapshot(), since the storage may be slow.
	snapshotTimeout = 30 * time.Second
)

// looking has the calls that do not change the state.
var looking = map[string]call{
	// state(): State
	//
	// Returns the latest state that the server has sent: its role, its log, and what it knows of the
	// others. `reason` says in plain words what is wrong, and `problem` as a short code.
	//
	// The server sends its state at most 80 ms after a change, or 1 s in a hidden tab. When the promise
	// of a call other than put, get, cas or delete resolves, the state has what the call changed.

	// fresh(): Promise<State>
	//
	// Returns the state as it is now.
	"fresh": {own: func(p *page, _ arguments) { p.draw() }}, // client.ts takes the picture that comes with the answer
	// log(from: number, to: number): Promise<LogEntry[]>
	//
	// Returns the log entries from..to, both included, at most 10,000. Entries before
	// state().firstIndex are missing.
	"log": {do: func(s *tab.Server, a arguments) (any, error) {
		return s.Log(a.From, a.To), nil
	}},
	// entries(): Promise<Record<string, string>>
	//
	// Returns the whole map as this server has applied it, with every command that was answered here.
	// What another tab wrote can come some milliseconds later: get() waits for it.
	"entries": {do: func(s *tab.Server, _ arguments) (any, error) {
		return s.Map().Entries(), nil
	}},
	// watch(prefix: string, fn: (entries: Record<string, string>) => void): () => void
	//
	// Calls `fn` with all keys that begin with `prefix` and their values: as soon as this server has the
	// room's map, and after each change of them. It never shows a part of an updateAll(). The function
	// that it returns ends this.

	// watch(prefix: string, fn: (changes: Record<string, string | null>) => void, options: { changes: true }): () => void
	//
	// Does the same, but after the first call `fn` gets only the keys that have changed, with `null` for a
	// deleted one. The cost of a change does not depend on the number of keys.
	"watch":   {own: func(p *page, a arguments) { p.watches.add(a.Watch, a.Prefix) }},
	"unwatch": {own: func(p *page, a arguments) { p.watches.remove(a.Watch) }},
	// on<K extends keyof Events>(kind: K, fn: (event: Events[K]) => void): () => void
	//
	// Calls `fn` at each event of the kind. The function that it returns ends this.
	"listen": {own: func(p *page, a arguments) { p.listen(a.Kind, a.On) }}, // to a kind that is frequent
	// For the page's table, first returns the beginning of the map.
	"first": {do: func(s *tab.Server, _ arguments) (any, error) {
		return firstEntries(s), nil
	}},
}

// commands are the calls that the replicated map executes. Their texts are a key, a value, and the
// value that cas expects.
var commands = map[string]kv.Command{
	// put(key: string, value: string): Promise<Result>
	//
	// Sets a key.
	"put": {Op: kv.Put},
	// get(key: string): Promise<Result>
	//
	// Reads a key without a log entry. The read sees every command that was answered before, in any
	// tab. It may miss a command that is not answered yet.
	"get": {Op: kv.Get},
	// cas(key: string, old: string | null, value: string): Promise<Result>
	//
	// Sets a key if its value is `old`. `null` means that the key does not exist.
	"cas": {Op: kv.CAS},
	// cas(key: string, old: string | null, value: string, options: { whileOpen: boolean }): Promise<Result>
	//
	// With `whileOpen` the key ends with this page, as with putWhileOpen(). So
	// `cas("seat/1", null, me, { whileOpen: true })` takes a seat if it is free, until this page is closed.

	// create is a cas that expects no value.
	"create": {Op: kv.CAS, OldAbsent: true},
	// delete(key: string): Promise<Result>
	//
	// Removes a key, and returns the value removed.
	"delete": {Op: kv.Delete},
	// update(key: string, fn: (value: string | null) => Change<string | null>): Promise<Result>
	//
	// Calls `fn` with a key's value, and sets the key to what `fn` returns, or removes it for `null`. If
	// somebody else has changed the key meanwhile, it calls `fn` again with the new value.
	//
	// If `fn` returns undefined, the key stays as it is.

	// updateAll(keys: string[], fn: (values: Record<string, string | null>) => Change<Record<string, string | null>>): Promise<Updated>
	//
	// Does the same for several keys. What `fn` returns is written all at once or, if one of `keys` has
	// changed, not at all.
	"update": {Op: kv.Update},
	// putWhileOpen(key: string, value: string): Promise<Result>
	//
	// Sets a key that is removed when this page is closed, or has been unreachable for some seconds. If
	// the page was only suspended, it sets the key again, unless somebody else has. Without a majority it
	// goes on asking, as lead() does, until the page sets or deletes the key in another way.

	// lock<T>(name: string, fn: (held: Held) => T | Promise<T>): Promise<T>
	//
	// Waits until this page has the lock `name`, calls `fn`, and gives the lock back when `fn` is done. Of
	// all pages, one at a time has it, in the order in which they asked.

	// lock<T>(name: string, fn: (held: Held) => T | Promise<T>, options: { waitMs: number }): Promise<T>
	//
	// Waits in the queue for at most `waitMs` milliseconds, or not at all with 0. If another page has the lock
	// then, it fails with `taken`.

	// lead(name: string, fn: (held: Held) => unknown): () => void
	//
	// Calls `fn` in one of all pages that call it. If that page is closed or blocked for 10 s, or its `fn`
	// fails, the next one's `fn` is called. A page whose `fn` is done keeps its turn. The function that it
	// returns ends this.

	// machine<S, A>(name: string, definition: Definition<S, A>): Machine<S, A>
	//
	// Runs a state machine of your own in every page that calls it: each applies the same actions in the
	// same order.
	"append": {Op: kv.Append},
}

// changing has the other calls. A new picture of the state goes with their answers.
var changing = map[string]call{
	// crash(): Promise<void>
	//
	// Crashes this server. It loses its memory and keeps its storage, and the page stays open.
	"crash": {waits: true, do: func(s *tab.Server, _ arguments) (any, error) {
		s.Crash()
		return nil, nil
	}},
	// restart(): Promise<void>
	//
	// Starts this server again from its storage. If the storage does not answer, the promise
	// rejects, and the server tries again by itself until crash().
	"restart": {waits: true, do: func(s *tab.Server, _ arguments) (any, error) {
		return nil, s.Restart()
	}},
	// link(id: string, fault: LinkFault): Promise<void>
	//
	// Blocks the link to one server, loses a share of its messages, or delays them. `way` is "both", "out"
	// or "in". Absent fields stay as they are.
	"link": {needsID: true, do: func(s *tab.Server, a arguments) (any, error) {
		return nil, changeLink(s, a.ID, a.Change)
	}},
	// isolate(cut: boolean): Promise<void>
	//
	// Cuts every link of this server, like a broken network, or mends them.
	"isolate": {do: func(s *tab.Server, a arguments) (any, error) {
		s.Faults().Isolate(a.On)
		return nil, nil
	}},
	// partition(groups: string[][]): Promise<void>
	//
	// Cuts the room into parts, each a list of ids, as teach({groups}) does. The members that are in
	// no part form one more part. partition([]) mends the room.
	"partition": {do: func(s *tab.Server, a arguments) (any, error) {
		to := s.Teaching()
		to.Groups = a.Groups
		return nil, s.Teach(to)
	}},
	// teach(change: Partial<Teaching>): Promise<void>
	//
	// Slows the whole room down, or switches refinements of Raft off, for lessons. Absent fields stay as
	// they are. Any tab may call it.
	"teach": {do: func(s *tab.Server, a arguments) (any, error) {
		to := s.Teaching()
		if err := read(a.Change, &to); err != nil {
			return nil, err
		}
		return nil, s.Teach(to)
	}},
	// campaign(...ids: string[]): Promise<void>
	//
	// Makes the election timeouts of these servers pass now; without ids, that of this server. A
	// leader has no election timeout.
	"campaign": {do: func(s *tab.Server, a arguments) (any, error) {
		return nil, s.Campaign(a.IDs...)
	}},
	// transfer(id: string): Promise<void>
	//
	// Makes a voter the leader. The promise resolves when that server leads. Any tab may call it.
	"transfer": {waits: true, needsID: true, do: func(s *tab.Server, a arguments) (any, error) {
		return nil, s.Transfer(context.Background(), a.ID)
	}},
	// remove(id: string): Promise<void>
	//
	// Removes a server from the cluster.
	"remove": {waits: true, needsID: true, do: func(s *tab.Server, a arguments) (any, error) {
		ctx, cancel := context.WithTimeout(context.Background(), removeTimeout*time.Duration(s.Teaching().Slow))
		defer cancel()
		return nil, s.Remove(ctx, a.ID)
	}},
	// snapshot(): Promise<{ index: number }>
	//
	// Takes a snapshot. The promise resolves when the snapshot is stored. `index` is that of the last
	// entry in it.
	"snapshot": {waits: true, do: func(s *tab.Server, _ arguments) (any, error) {
		ctx, cancel := context.WithTimeout(context.Background(), snapshotTimeout)
		defer cancel()
		index, err := s.Snapshot(ctx)
		return map[string]uint64{"index": index}, err
	}},
	// newLink(): Promise<void>
	//
	// Gives the room a new link with a new key. The old link does not work any more. Servers that
	// are away need the new link to come back.
	"newLink": {waits: true, do: func(s *tab.Server, _ arguments) (any, error) {
		return nil, s.NewLink()
	}},
	// found(from?: string): Promise<void>
	//
	// Founds the room's cluster anew, for all its servers. With `from`, the id of a server in
	// state().kept, the new cluster gets the log of that server. Without it, the cluster gets the longest
	// log among the connected servers. This is possible if a majority is gone for good, or if the room has
	// two clusters.
	//
	// The tabs of the old servers join as new servers, and the old storage is kept for a week. The
	// promise resolves when this has begun.
	"found": {waits: true, do: func(s *tab.Server, a arguments) (any, error) {
		return nil, s.ForceNewCluster(a.ID)
	}},
	// settings(change?: Partial<Settings>): Promise<Settings>
	//
	// Changes the settings, and returns the new ones. Absent fields stay as they are. On tabraft's own
	// page this is for all tabs of the browser, with join() for this page until it is reloaded.
	"settings": {do: func(s *tab.Server, a arguments) (any, error) {
		to := s.Settings()
		if a.Change == nil {
			return to, nil
		}
		if err := read(a.Change, &to); err != nil {
			return nil, err
		}
		s.SetSettings(to)
		return to, nil
	}},
	// leave(): Promise<void>
	//
	// Ends this page's server for good. A leader asks another server to lead, if `handOver` is set. If
	// join() was called several times, the last leave() ends it.
	"leave": {own: func(p *page, _ arguments) {
		if p.server != nil {
			p.server.Leave()
		}
	}},

	// lock() queues for a lock, and waits until the page has it. It ends with unlock. The name of a lock in
	// the queue is what the call "lock" returned. With On, the page has to renew the lock.
	"lock": {waits: true, do: func(s *tab.Server, a arguments) (any, error) {
		l, err := s.Lock(a.Name)
		if err != nil {
			return nil, err
		}
		if a.On {
			l.Lease()
		}
		return l.Key(), nil
	}},
	"held": {waits: true, do: func(s *tab.Server, a arguments) (any, error) {
		return s.WaitForLock(a.Name, tab.LockTimeout(a.WaitMs))
	}},
	"lost": {waits: true, do: func(s *tab.Server, a arguments) (any, error) {
		s.WaitForLoss(a.Name)
		return nil, nil
	}},
	"renew": {waits: true, do: func(s *tab.Server, a arguments) (any, error) {
		return s.Renew(a.Name), nil
	}},
	"unlock": {do: func(s *tab.Server, a arguments) (any, error) {
		s.Unlock(a.Name)
		return nil, nil
	}},

	// The page makes these calls when it is hidden or shown, when its own server has another id, and
	// when the network is back or the page was frozen.
	"hidden": {own: func(p *page, a arguments) { p.hide(a.On) }},
	"host": {do: func(s *tab.Server, a arguments) (any, error) {
		s.SetHost(a.ID)
		return nil, nil
	}},
	// A class calls the servers by the names of their people.
	"name": {do: func(s *tab.Server, a arguments) (any, error) {
		s.SetName(a.Name)
		return nil, nil
	}},
	"retry": {do: func(s *tab.Server, _ arguments) (any, error) {
		s.Retry()
		return nil, nil
	}},
}
