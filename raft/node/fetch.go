package node

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/machine"
	"tabraft/raft/wire"
)

// fetch.go: transfers the file of an external snapshot. The leader's InstallSnapshot carries only a reference to the
// file. The follower requests the file's blocks and writes them to its disk. Until the file is durable, the follower's
// core gets the message without the reference, which then acts as a heartbeat. The leader repeats the message with each
// heartbeat.

const (
	// fetchWindow is how many blocks may be requested and not yet written. That many blocks fit into maxPeerBytes. A
	// transfer starts with the smaller firstWindow, so that little is wasted if the leader soon takes a newer snapshot.
	fetchWindow = 24
	firstWindow = 4
	// fetchTimeout is how long a follower waits without progress before it requests blocks again.
	fetchTimeout = time.Second
	// maxBlockRequests bounds the requests that wait for the disk. Further ones are dropped.
	maxBlockRequests = 4 * fetchWindow
)

// fetch is a snapshot file that is being received. Only the event loop uses it.
type fetch struct {
	machine.Reference
	from   raft.ID
	header wire.Header // of the requests
	// install is the leader's latest InstallSnapshot that carries the reference. It is nil during a bootstrap.
	install *raft.Message
	// Numbers of blocks, with written <= received <= requested.
	written, received, requested uint64
	movedAt                      time.Duration // when the transfer last made progress
	complete                     bool
	// Blocks for the goroutine that writes the file; closed when the fetch ends.
	blockQueue chan []byte
}

type blockRequest struct {
	from   raft.ID
	header wire.Header // the header for the reply
	wire.Block
}

// install handles an InstallSnapshot for an external snapshot.
func (w *worker) install(now time.Duration, m *raft.Message) error {
	n := w.n
	if len(m.Chunk.Data) == 0 && m.Chunk.Size == machine.ReferenceSize {
		return n.core.Step(now, *m) // a heartbeat
	}
	ref, err := machine.DecodeReference(m.LogIndex, m.Chunk.Data)
	if err != nil || m.Chunk.Size != machine.ReferenceSize {
		return errors.New("the reference to its snapshot is malformed")
	}
	if f := w.fetch; f != nil && f.Reference == ref && f.complete {
		return n.core.Step(now, *m)
	}
	heartbeat, chunk := *m, *m.Chunk
	heartbeat.Chunk, chunk.Data = &chunk, nil
	if err := n.core.Step(now, heartbeat); err != nil {
		return err
	}
	if v := n.core.View(); v.Term != m.Term || v.CommitIndex >= ref.Index {
		return nil
	}
	if f := w.fetchFrom(now, m.From, n.header(), ref); f != nil {
		f.install = new(*m)
	}
	return nil
}

// fetchFrom begins or continues to fetch a file. It returns nil during the pause after a failure.
func (w *worker) fetchFrom(now time.Duration, from raft.ID, header wire.Header, ref machine.Reference) *fetch {
	if now < w.fetchAgain {
		return nil
	}
	if w.fetch == nil || w.fetch.Reference != ref {
		w.beginFetch(now, ref)
	}
	n, f := w.n, w.fetch
	if f.from != from || now-max(f.movedAt, n.progressAt) >= fetchTimeout+n.latency.networkTime() {
		f.requested, f.movedAt = f.received, now
	}
	f.from, f.header = from, header
	w.requestBlocks(f)
	return f
}

func (w *worker) beginFetch(now time.Duration, ref machine.Reference) {
	w.endFetch()
	f := &fetch{Reference: ref, movedAt: now, blockQueue: make(chan []byte, fetchWindow)}
	w.fetch = f
	inLoop := func(do func()) {
		w.n.call(func() {
			if w.fetch == f {
				do()
			}
		}, func(error) {})
	}
	w.running.Go(func() {
		err := w.store.Create(func(file io.Writer) (string, error) {
			return ref.Name(), machine.ReceiveBlocks(file, ref, f.blockQueue, func() {
				inLoop(func() {
					f.written++
					w.requestBlocks(f)
				})
			})
		})
		inLoop(func() { w.installFetched(f, err) })
	})
}

func (w *worker) requestBlocks(f *fetch) {
	for ; f.requested < min(f.written+min(firstWindow+f.written, fetchWindow), f.Blocks()); f.requested++ {
		request := wire.Block{Index: f.Index, Sum: f.Sum, Number: f.requested}
		if !w.n.cfg.Transport.Send(f.from, wire.AppendFetch(nil, f.header, request)) {
			return
		}
	}
}

// installFetched installs a snapshot whose file is durable.
func (w *worker) installFetched(f *fetch, err error) {
	now := w.n.now()
	w.n.backlog.isUnwritable = err != nil
	if err != nil {
		w.endFetch()
		w.fetchAgain = now + fetchTimeout
		w.n.snapshotFailed(fmt.Errorf("receiving the snapshot up to entry %d: %w", f.Index, err))
		return
	}
	f.complete = true
	if f.install == nil {
		return
	}
	if err := w.n.core.Step(now, *f.install); err != nil {
		w.n.reject(f.from, err)
	}
}

func (w *worker) endFetch() {
	if w.fetch != nil {
		close(w.fetch.blockQueue)
		w.fetch = nil
	}
}

// handleBlock handles a block of a snapshot file, or a request for one.
func (w *worker) handleBlock(now time.Duration, frame wire.Frame) {
	b, f := frame.Block, w.fetch
	switch {
	case frame.Kind == wire.KindFetch && w.n.core.Configuration().IsMember(frame.From):
		select {
		case w.requests <- blockRequest{frame.From, w.n.header(), b}:
		default:
		}
	case frame.Kind == wire.KindBlock && f != nil && f.expects(b):
		f.blockQueue <- b.Data
		f.received++
		f.requested, f.movedAt = max(f.requested, f.received), now
		w.n.noteSnapshotPart(now, f.Index, f.received*machine.BlockSize)
	default:
		return
	}
	w.n.core.Heard(now, frame.From) // a block counts as contact, because heartbeats may be queued behind blocks
}

// expects reports whether b is the next block of the file being fetched, and the queue has room for it.
func (f *fetch) expects(b wire.Block) bool {
	sameFile := b.Index == f.Index && b.Sum == f.Sum
	return sameFile && b.Number == f.received && f.received < f.written+fetchWindow
}

// serveBlocks reads the blocks that followers request.
func (w *worker) serveBlocks() {
	n, buffer := w.n, make([]byte, machine.BlockSize+machine.ChecksumSize)
	for {
		var q blockRequest
		select {
		case q = <-w.requests:
		case <-w.quit:
			return
		}
		ref := machine.Reference{Index: q.Index, Sum: q.Sum}
		file, err := w.store.Open(ref.Name())
		if err == nil {
			q.Data, err = machine.ReadBlock(file, q.Index, q.Number, buffer)
			file.Close()
		}
		frame := wire.AppendBlock(nil, q.header, q.Block)
		n.call(func() {
			if err == nil {
				n.cfg.Transport.Send(q.from, frame)
			} else if w.isCurrent(q.Block) { // an older file may have been pruned
				w.blockFailed(ref, err)
			}
		}, func(error) {})
	}
}

// isCurrent reports whether a block belongs to the latest snapshot.
func (w *worker) isCurrent(b wire.Block) bool {
	s := w.n.core.Snapshot()
	if s == nil || !s.External {
		return false
	}
	ref, err := machine.DecodeReference(s.Index, s.Data)
	return err == nil && ref.Index == b.Index && ref.Sum == b.Sum && b.Number < ref.Blocks()
}

// blockFailed handles a block of the latest snapshot that cannot be read. If the file is damaged, a DiskMachine has
// the state for a new one. Any other server stops, because it could not start again with that file.
func (w *worker) blockFailed(ref machine.Reference, err error) {
	switch isDamaged := errors.Is(err, machine.ErrDamaged) || errors.Is(err, fs.ErrNotExist); {
	case !isDamaged: // the file could not be opened, for example because too many are open
		w.n.snapshotFailed(fmt.Errorf("sending %s: %w", ref.Name(), err))
	case w.disk == nil:
		w.n.end(machine.UnreadableError(ref, err))
	case !w.hasDamagedSnapshot():
		w.damaged = ref.Index
		w.n.snapshotFailed(fmt.Errorf("cannot read %s, so a new one is made from the database: %w", ref.Name(), err))
	}
}
