// Package peer implements `tabraft peer`, a Raft server without a browser.
package peer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"tabraft/raft/input"
	"tabraft/raft/input/textfile"
	"tabraft/raft/lab/harness/shell"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/tab"
	"tabraft/wasm/tab/view"
	"tabraft/www/internal/command"
)

const peerAbout = `Run a Raft server without a browser. It joins a room's cluster and keeps its log in files.
The same command restarts the same server. If it was removed while it was away, if its history was
replaced, or if it is already running from a copy of its directory, it archives its data in a
sibling directory and joins as a new server. If it is removed while it runs, it exits with status 1,
and can only join again with a new directory.`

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
	quorum     string // empty to leave the room's quorum as it is
	acceptLoss bool
	// howToContinue tells a person how to let this server continue without the missing voters.
	howToContinue string
}

// Run is `tabraft peer`: a native server. It joins the room's cluster over WebRTC, keeps its state in files, and
// votes like any tab.
func Run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var o peerOptions
	flags := command.NewFlags("peer", peerAbout)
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
	flags.StringVar(&o.quorum, "quorum", "", "with #new, the `kind` of quorum, which a new room needs: fixed, "+
		"dynamic, or host,\nin which only this peer votes")
	flags.BoolVar(&o.loopback, "loopback", false, "use only loopback addresses")
	flags.BoolVar(&o.acceptLoss, "accept-loss", false, "if the log may have lost writes, continue as soon as a quorum "+
		"is connected,\neven though writes that none of its servers has are lost")
	if status, ok := command.ParseFlags(flags, args, nil, stdout, stderr); !ok {
		return status
	}
	o.settings.RemoveAfterMs = removeAfter.Milliseconds()
	typed := o
	status, err := command.ExitUsage, o.complete()
	switch {
	case err != nil:
	case *calls:
		status, err = runPeerWithCalls(ctx, o, os.Stdin, stdout, stderr)
	default:
		o.howToContinue = "stop this peer, run this command as the same user, and start the peer again:\n\t" +
			typed.foundCommand(o.dir, args)
		status, err = runPeer(ctx, o, stdout, stderr)
	}
	if err != nil {
		fmt.Fprintf(stderr, "tabraft peer: %v\n", err)
	}
	return status
}

// runPeerWithCalls runs the server until the calls end. Only their answers go to stdout.
func runPeerWithCalls(ctx context.Context, o peerOptions, stdin io.Reader, stdout, stderr io.Writer) (int, error) {
	ctx, end := context.WithCancel(ctx)
	o.calls, o.howToContinue = newPeerCalls(), `send the call ["found"].`
	failed := make(chan error, 1)
	go func() {
		defer end()
		if err := o.calls.serve(ctx, stdin, stdout); err != nil {
			failed <- err
		}
	}()
	status, err := runPeer(ctx, o, stderr, stderr)
	switch {
	case err != nil:
	case len(failed) > 0:
		return command.ExitFailed, <-failed
	case o.calls.unfinished.Load():
		return command.ExitFailed, errors.New("stopped during a call; any later calls were not executed")
	}
	return status, err
}

// foundCommand returns the command that continues the room from a directory. o holds the options as they were typed.
func (o *peerOptions) foundCommand(dir string, args []string) string {
	link := o.link
	if name, isFile := strings.CutPrefix(link, "@"); isFile {
		link = "@" + absolute(name)
	} else if !slices.ContainsFunc(args, func(arg string) bool { return strings.HasSuffix(arg, link) }) {
		link = "LINK" // it was given in the environment, to keep it secret
	}
	words := []string{"tabraft", "peer", "-room", link, "-data", absolute(dir)}
	if o.signal != "" {
		words = append(words, "-signal", o.signal)
	}
	return `echo '["found"]' | ` + shell.Line(append(words, "-calls")...)
}

// absolute returns a path that also works in another directory, if the current one is known.
func absolute(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		return whole
	}
	return path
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
	switch kind := view.QuorumKind(o.quorum); {
	case kind == "":
	case kind != view.QuorumFixed && kind != view.QuorumDynamic && kind != view.QuorumHost:
		return fmt.Errorf("-quorum: fixed, dynamic or host, not %.80q", kind)
	case !o.create:
		return errors.New("-quorum needs -room ADDRESS/#new, because only a room's creator chooses its quorum")
	}
	o.room, o.page = room, base
	if o.dir == "" {
		o.dir = filepath.Join(".", "tabraft-"+room.Name)
	} else if o.dir, err = filepath.Abs(o.dir); err != nil { // runPeer appends to it, so it must end with its own name
		return fmt.Errorf("-data: %w", err)
	}
	if o.create && o.quorum == "" && !hasLog(o.dir) {
		return errNoQuorumKind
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

// errNoQuorumKind asks for a choice that has no safe default: a fixed quorum lets the first visitor pause the room, and
// a host would leave three peers with one voter.
var errNoQuorumKind = errors.New("a new room needs -quorum: " +
	"host if only this peer should vote, so that visitors can come and go; " +
	"fixed if two more peers will join, so that any one of them can fail; " +
	"or dynamic if the votes should move among the devices that are present")

// hasLog reports whether a directory has a server's log. It is also true if that is unknown, because the server reports
// the reason when it starts.
func hasLog(dir string) bool {
	store, _, err := wal.OpenReadOnly(dir)
	if err == nil {
		store.Close()
	}
	return !errors.Is(err, os.ErrNotExist)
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
	text, err := textfile.Read(file)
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
			return command.ExitFailed, err
		}
		fmt.Fprintf(stdout, "tabraft peer: others join by %s\n", o.room.Link(o.page))
	}
	for {
		over, err := runServer(ctx, o, logger, stdout)
		if over == nil {
			return exitCode(err), err
		}
		o.room = over.room // a new directory does not know that the key was rotated
		// Renaming a symbolic link would put the new log beside the link, which may be on another disk.
		if target, err := filepath.EvalSymlinks(o.dir); err == nil {
			o.dir = target
		}
		archive, next := o.dir+".removed-"+over.id, o.dir+".new"
		if over.force != nil {
			if err := over.force.WriteDir(next, o.dir, logger); err != nil {
				return command.ExitFailed, fmt.Errorf("forcing a new cluster: %w", err)
			}
		}
		if err := os.Rename(o.dir, archive); err != nil {
			return command.ExitFailed, fmt.Errorf("%w; archiving its data failed: %w; "+
				"if the directory is a mount point, "+
				"or its parent is not writable, move the files into a subdirectory and give that to -data",
				over.why, err)
		}
		fmt.Fprintf(stdout, "tabraft peer: %v; it continues as a new server, and its old data is now in %s\n",
			over.why, archive)
		if over.force != nil {
			if err := os.Rename(next, o.dir); err != nil {
				return command.ExitFailed, fmt.Errorf("forcing a new cluster: %w", err)
			}
		}
	}
}

func exitCode(err error) int {
	if err != nil {
		return command.ExitFailed
	}
	return command.ExitOK
}

// stoppedServer describes a server that has stopped and should be replaced by a new server.
type stoppedServer struct {
	id    string
	why   error
	room  client.Room       // with the newest key that the server knew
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
		Clock: node.NewSystemClock(), Logger: logger, Loopback: o.loopback, Quorum: view.QuorumKind(o.quorum),
		StoredLink: store.StoredLink(), Settings: o.settings, Ended: func(why error) { ended <- why },
		IsUnderTest: os.Getenv("TABRAFT_TEST_PEER") != "", // see www/e2e/grace.go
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
	err = o.printStateChanges(ctx, server, changed, stdout)
	if tab.Rejoins(server.Err()) {
		why := <-ended // waits until the server has stopped using its store
		return &stoppedServer{server.State().ID.String(), why, store.NewestRoom(), store.ForceRequested()}, nil
	}
	return nil, err
}

const noVote = `this peer has no vote, because the room's quorum is "host". It keeps a copy, but the room pauses ` +
	`while its host is away. To let peers vote, pass quorum: "fixed" to join() in the browser that created the room, ` +
	`or -quorum fixed to the peer that did`

// lacksVote reports whether the room's rule keeps this server from ever voting.
func lacksVote(s view.State) bool {
	return s.Voting.Quorum == view.QuorumHost && s.Voting.Host != s.Device
}

// printStateChanges prints a line whenever the role, the term or the number of servers changes, until ctx is done or
// the server stops. The error says why it stopped.
func (o *peerOptions) printStateChanges(ctx context.Context, server *tab.Server, changed <-chan struct{},
	stdout io.Writer) error {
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
		if s.OffersFound() {
			line += "\ntabraft peer: to continue the room from this copy, " + o.howToContinue
		}
		if lacksVote(s) {
			line += "\ntabraft peer: " + noVote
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
