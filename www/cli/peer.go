//go:build !live

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"tabraft/raft/input"
	"tabraft/raft/node"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/tab"
	"tabraft/wasm/tab/view"
)

const peerAbout = `Run a Raft server without a browser. It joins a room's cluster and keeps its log in files.
The same command restarts the same server. If it was removed, if its history was replaced, or if
it is already running from a copy of its directory, it archives its data in a sibling directory
and joins as a new server.`

// maxLinkFile is the maximum size of a file that holds an invite link, in bytes.
const maxLinkFile = 4096

type peerOptions struct {
	link       string
	dir        string
	signal     string
	verbose    bool
	loopback   bool
	calls      *peerCalls // nil without -calls
	settings   view.Settings
	room       client.Room
	page       string // the page that the link opens; empty if the link is only a fragment
	create     bool   // create a room, unless the directory already has one
	acceptLoss bool
}

// peer is `tabraft peer`: a native server. It joins the room's cluster over WebRTC, keeps its state in files, and
// votes like any tab.
func peer(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var o peerOptions
	flags := newFlags("peer", peerAbout)
	flags.StringVar(&o.link, "room", "", "the room's invite `link`, in quotes, or @FILE with the link in it; "+
		"other users of this computer can see\na command line, but not your files or environment"+
		".\nADDRESS/#new creates a room and prints its link")
	flags.StringVar(&o.dir, "data", "", "`directory` for the log (default tabraft-ROOM); each server needs its own")
	flags.StringVar(&o.signal, "signal", "", "`address` of the signaling WebSocket, such as "+
		"ws://localhost:8080/signal (default: that of the link),\nor of an MQTT broker: "+
		"mqtt+wss://USER:PASSWORD@HOST/mqtt")
	removeAfter := flags.Duration("remove-after", time.Duration(view.DefaultSettings.RemoveAfterMs)*time.Millisecond,
		"as leader, remove servers that are unreachable for this long, if that shrinks the quorum; 0 for never")
	flags.BoolVar(&o.settings.HandOver, "hand-over", view.DefaultSettings.HandOver,
		"transfer leadership before exiting")
	flags.BoolVar(&o.verbose, "v", false, "verbose logging")
	calls := flags.Bool("calls", false, "use the key-value store: read calls such as [\"put\", \"color\", \"green\"] "+
		"from standard input,\none per line, and answer on standard output; exit at the end of the input")
	flags.BoolVar(&o.loopback, "loopback", false, "use only loopback addresses")
	flags.BoolVar(&o.acceptLoss, "accept-loss", false, "if the log may have lost writes, continue as soon as a quorum "+
		"is connected,\neven though writes that none of its servers has are lost")
	if status, ok := parseFlags(flags, args, nil, stdout, stderr); !ok {
		return status
	}
	o.settings.RemoveAfterMs = removeAfter.Milliseconds()
	status, err := exitUsage, o.complete()
	if err == nil && *calls {
		var end context.CancelFunc
		ctx, end = context.WithCancel(ctx)
		o.calls = newPeerCalls()
		go func(answers io.Writer) {
			defer end()
			if err := o.calls.serve(ctx, os.Stdin, answers); err != nil {
				fmt.Fprintf(stderr, "tabraft peer: reading calls: %v\n", err)
			}
		}(stdout)
		stdout = stderr // standard output is reserved for the answers
	}
	if err == nil {
		status, err = runPeer(ctx, o, stdout, stderr)
	}
	if err != nil {
		fmt.Fprintf(stderr, "tabraft peer: %v\n", err)
	}
	return status
}

// complete checks the options, and sets those that can be derived from others.
func (o *peerOptions) complete() error {
	if o.link == "" {
		return errors.New("-room is missing: give it the page's invite link, in quotes")
	}
	if name, ok := strings.CutPrefix(o.link, "@"); ok {
		var err error
		if o.link, err = readLink(name); err != nil {
			return fmt.Errorf("-room: %w", err)
		}
	}
	var room client.Room
	var base string
	var err error
	if found := input.FindLink(o.link, "room"); found.Has("new") {
		o.create, room.Name, base = true, "new", found.Page
	} else {
		room, base, err = client.ParseLink(o.link)
	}
	switch {
	case errors.Is(err, client.ErrNoKey): // the shell cuts an unquoted link at the &, before the key
		return fmt.Errorf("-room: %w, and put it in quotes", err)
	case err != nil:
		return fmt.Errorf("-room: %w", err)
	}
	if after := o.settings.RemoveAfterMs; after != 0 && after < node.MinRemoveAfter.Milliseconds() {
		return fmt.Errorf("-remove-after: at least %v, or 0 for never", node.MinRemoveAfter)
	}
	o.room, o.page = room, base
	if o.dir == "" {
		o.dir = filepath.Join(".", "tabraft-"+room.Name)
	} else if o.dir, err = filepath.Abs(o.dir); err != nil { // runPeer appends to it, so it must end with its own name
		return fmt.Errorf("-data: %w", err)
	}
	if o.signal == "" {
		if o.signal, err = client.SignalURL(base); err != nil {
			return fmt.Errorf("-room: %w; or give -signal", err)
		}
		return nil
	}
	if strings.HasPrefix(o.signal, client.BrokerPrefix) {
		if _, err = client.SignalURL(o.signal); err != nil {
			return fmt.Errorf("-signal: %w", err)
		}
		return nil
	}
	u, err := url.Parse(o.signal)
	if err != nil || u.Scheme != "ws" && u.Scheme != "wss" || u.Hostname() == "" {
		return fmt.Errorf("-signal should look like ws://HOST:PORT%s, not like %.80q", signaling.Path, o.signal)
	}
	return nil
}

// readLink reads an invite link from a file.
func readLink(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	file, err := io.ReadAll(io.LimitReader(f, maxLinkFile+1))
	if err != nil {
		return "", err
	}
	if len(file) > maxLinkFile {
		return "", fmt.Errorf("%s is too long for an invite link", name)
	}
	text, err := input.Text(file)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}

// runPeer runs the server until ctx is done or the server stops. If the server can only rejoin under a new identity,
// runPeer archives its directory and starts a new server.
func runPeer(ctx context.Context, o peerOptions, stdout, stderr io.Writer) (status int, err error) {
	level := slog.LevelWarn
	if o.verbose {
		level = slog.LevelDebug
	}
	logger := slog.New(slog.NewTextHandler(stderr, &slog.HandlerOptions{Level: level}))
	if o.create {
		if o.room, err = tab.MakeRoom(o.dir, logger); err != nil {
			return exitFailed, err
		}
		fmt.Fprintf(stdout, "tabraft peer: others join by %s\n", o.room.Link(o.page))
	}
	for {
		over, err := runServer(ctx, o, logger, stdout)
		if over == nil {
			return exitCode(err), err
		}
		// Renaming a symbolic link would put the new log beside the link, which may be on another disk.
		if target, err := filepath.EvalSymlinks(o.dir); err == nil {
			o.dir = target
		}
		archive, next := o.dir+".removed-"+over.id, o.dir+".new"
		if over.force != nil {
			if err := over.force.WriteDir(next, o.dir, logger); err != nil {
				return exitFailed, fmt.Errorf("forcing a new cluster: %w", err)
			}
		}
		if err := os.Rename(o.dir, archive); err != nil {
			return exitFailed, fmt.Errorf("%w; archiving its data failed: %w; if the directory is a mount point, "+
				"or its parent is not writable, move the files into a subdirectory and give that to -data",
				over.why, err)
		}
		fmt.Fprintf(stdout, "tabraft peer: %v; it continues as a new server, and its old data is now in %s\n",
			over.why, archive)
		if over.force != nil {
			if err := os.Rename(next, o.dir); err != nil {
				return exitFailed, fmt.Errorf("forcing a new cluster: %w", err)
			}
		}
	}
}

func exitCode(err error) int {
	if err != nil {
		return exitFailed
	}
	return exitOK
}

// stoppedServer describes a server that has stopped and should be replaced by a new server.
type stoppedServer struct {
	id    string
	why   error
	force *tab.ForceRequest // set if the new server forces a new cluster
}

// runServer runs one server until ctx ends or the server stops.
func runServer(ctx context.Context, o peerOptions, logger *slog.Logger, stdout io.Writer) (*stoppedServer, error) {
	store, err := tab.OpenDir(o.dir, o.room, logger)
	if err != nil {
		return nil, err
	}
	defer store.Close()

	changed, ended := make(chan struct{}, 1), make(chan error, 1)
	server, err := tab.NewServer(tab.Config{
		Room: store.Room, Signal: o.signal, Page: o.page, Kind: signaling.KindNative, Store: store,
		Clock: node.NewSystemClock(), Logger: logger, Loopback: o.loopback,
		Settings: o.settings, Ended: func(why error) { ended <- why },
		Observer: func(e view.Event) {
			if o.calls != nil {
				o.calls.watches.observe(e)
			}
			switch e.Kind {
			case "role", "peer", "error":
				select {
				case changed <- struct{}{}:
				default:
				}
			}
		},
	})
	if err != nil {
		return nil, err
	}
	if o.acceptLoss {
		server.AcceptLoss()
	}
	if o.calls != nil {
		o.calls.server.Store(server)
	}
	err = printStateChanges(ctx, server, changed, stdout)
	if tab.Rejoins(server.Err()) {
		why := <-ended // waits until the server has stopped using its store
		return &stoppedServer{server.State().ID.String(), why, store.ForceRequested()}, nil
	}
	return nil, err
}

// printStateChanges prints a line whenever the role, the term or the number of servers changes, until ctx is done or
// the server stops. The error says why it stopped.
func printStateChanges(ctx context.Context, server *tab.Server, changed <-chan struct{}, stdout io.Writer) error {
	s := server.State()
	fmt.Fprintf(stdout, "tabraft peer: this is %s (%v), room %s\n", s.Name, s.ID, s.Room.Name)
	ticker := time.NewTicker(time.Second) // State().Reason can also change with time alone
	defer ticker.Stop()
	last := ""
	for {
		s = server.State()
		if s.Role == "stopped" {
			return errors.New(s.Reason)
		}
		line := fmt.Sprintf("%s, term %d, %d of %d servers alive", s.Role, s.Term, s.Quorum.Alive, s.Quorum.Voters)
		if s.Reason != "" {
			line += ": " + s.Reason
		}
		if line != last {
			fmt.Fprintln(stdout, "tabraft peer:", line)
			last = line
		}
		select {
		case <-ctx.Done():
			server.Leave()
			fmt.Fprintln(stdout, "tabraft peer: left; the same command brings this server back")
			return nil
		case <-changed:
		case <-ticker.C:
		}
	}
}
