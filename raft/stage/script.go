package stage

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"tabraft/raft"
)

// script.go: parses and runs commands, and prints their effects. The package comment lists the commands.

const (
	// maxServers is how many servers a world may have, so that their numbers have one digit.
	maxServers = 9
	// maxDuration keeps clocks from overflowing.
	maxDuration = 10_000 * time.Hour
)

// script is the state of the command that is running.
type script struct {
	out            strings.Builder
	quiet          bool   // do not print messages
	currentCommand args   // the running command, until its note has been recorded
	did            string // the label of the running command
}

// usageError is an error in a command. Commands panic with it, and Run recovers.
type usageError string

func (u usageError) Error() string { return string(u) }

func usagef(format string, args ...any) usageError { return usageError(fmt.Sprintf(format, args...)) }

var commands = map[string]func(*World, args){
	"new": (*World).create, "found": (*World).found, "join": (*World).join, "stored": (*World).stored,
	"tick": (*World).tick, "elapse": (*World).elapse, "run": (*World).run, "play": (*World).playFor,
	"deliver": (*World).deliver, "repeat": (*World).deliver, "drop": (*World).deliver, "delay": (*World).delay,
	"settle": (*World).settle, "partition": (*World).partition, "heal": (*World).heal, "cut": (*World).cut,
	"network": (*World).network, "propose": (*World).propose, "reconfigure": (*World).reconfigure,
	"peer-down": (*World).peerDown, "crash": (*World).stop, "restart": (*World).restart,
	"compact": (*World).compact, "read": (*World).read, "ask": (*World).ask,
	"transfer": (*World).transfer, "hand-over": (*World).handOver,
	"impose": (*World).impose, "storage": (*World).storage, "save": (*World).save, "bug": (*World).bug,
	"status": (*World).status, "log": (*World).printLog, "extension": (*World).extension,
	"configure": (*World).configure,
}

// Run runs one command and returns its output. An invalid command returns an error, possibly after doing part of its
// work. A safety violation returns a *Broken, after which the world accepts no more commands.
func (w *World) Run(line string) (out string, err error) {
	line, w.did = strings.Map(plainSpace, line), ""
	if comment, ok := strings.CutPrefix(strings.TrimSpace(line), "#"); ok {
		w.note("test", nil, strings.TrimSpace(comment))
		return "", nil
	}
	a, err := parse(line)
	if err != nil {
		return "", err
	}
	switch {
	case w.broken != nil:
		return "", usageError("The simulation has stopped at this violation. Go back in time, or start over.")
	case w.inputs == maxInputs:
		return "", errTooLong
	}
	if h := w.currentLeader(); h != nil && len(a.words) > 0 && a.words[0] == "leader" {
		a.words[0] = strconv.Itoa(int(h.id))
	}
	w.out.Reset()
	w.quiet, w.until, w.currentCommand = w.isMuted, never, a
	if a.timeLimit > 0 {
		w.until = w.at + a.timeLimit
	}
	defer func() {
		switch r := recover().(type) {
		case nil, stopped:
		case usageError:
			err = r
		default:
			panic(r)
		}
		if out = w.out.String(); out == "" && err == nil {
			out = "nothing happens"
		}
	}()
	if w.broken = guard(func() { commands[a.name](w, a) }); w.broken != nil {
		w.showBroken(w.broken)
		err = w.broken
	}
	w.afterInput(w)
	return
}

// plainSpace maps tabs and Unicode spaces, which come with text pasted from slides and web pages, to an ASCII space.
func plainSpace(r rune) rune {
	if r == '\t' || unicode.Is(unicode.Zs, r) {
		return ' '
	}
	return r
}

// args holds a command's positional arguments and its name=value options.
type args struct {
	line      string
	name      string
	words     []string
	values    map[string]string
	timeLimit time.Duration // the longest time that the command may take; 0 for no limit
}

// parse reads a command: words between spaces, name=value, name=(value value), and optionally
// @duration at the end.
func parse(line string) (args, error) {
	a := args{line: line, values: map[string]string{}}
	rest := strings.TrimSpace(line)
	for rest != "" {
		end := strings.IndexByte(rest, ' ')
		if open := strings.Index(rest, "=("); open >= 0 && (end < 0 || open < end) {
			if end = strings.IndexByte(rest, ')') + 1; end == 0 {
				return a, usagef("%q has no )", rest)
			}
		}
		if end < 0 {
			end = len(rest)
		}
		word := rest[:end]
		rest = strings.TrimSpace(rest[end:])
		name, value, valued := strings.Cut(word, "=")
		switch {
		case a.name == "":
			a.name = word
		case valued && a.name != "propose" && a.name != "ask": // propose and ask take any text, even with a =
			a.values[name] = strings.Trim(value, "()")
		case word[0] == '@':
			d, err := time.ParseDuration(word[1:])
			if err != nil || d <= 0 || rest != "" {
				return a, usagef("%q: @ and a duration may end a command", line)
			}
			a.timeLimit = d
		default:
			a.words = append(a.words, word)
		}
	}
	if commands[a.name] == nil {
		return a, usagef("there is no command %q", a.name)
	}
	return a, nil
}

// currentLeader returns the server that leads in the latest term, or nil if no server leads.
func (w *World) currentLeader() (latest *host) {
	for _, h := range w.hosts {
		if h.leads() && (latest == nil || h.seen.Term > latest.seen.Term) {
			latest = h
		}
	}
	return latest
}

// word returns the nth argument.
func (a args) word(n int) string {
	if n >= len(a.words) {
		panic(usagef("%s needs more arguments", a.name))
	}
	return a.words[n]
}

// list returns the numbers in name=(...) or name=....
func (a args) list(name string) []raft.ID { return numbers(strings.Fields(a.values[name])) }

func (a args) text(name, otherwise string) string {
	if v, ok := a.values[name]; ok {
		return v
	}
	return otherwise
}

func (a args) number(name string) int { return int(number(a.text(name, "0"))) }

func (a args) has(word string) bool { return slices.Contains(a.words, word) }

func number(s string) raft.ID {
	n, err := strconv.ParseUint(s, 10, 32)
	switch {
	case s == "leader":
		panic(usageError("there is no leader now"))
	case err != nil:
		panic(usagef("%q is not a number", s))
	}
	return raft.ID(n)
}

func numbers(ss []string) []raft.ID {
	var ids []raft.ID
	for _, s := range ss {
		ids = append(ids, number(s))
	}
	return ids
}

func duration(s string) time.Duration {
	d, err := time.ParseDuration(s)
	if err != nil || d < 0 || d > maxDuration {
		panic(usagef("%q is not a duration like 50ms or 2s", s))
	}
	return d
}

// running returns a server, and rejects the command if that server is down.
func (w *World) running(id raft.ID) *host {
	h := w.host(id)
	if h == nil || h.core == nil {
		panic(usagef("S%d is not running", id))
	}
	return h
}

// runningHosts returns the running servers among ids, or all running servers if ids is empty.
func (w *World) runningHosts(ids []raft.ID) []*host {
	var hosts []*host
	for _, h := range w.hosts {
		if h.core != nil && (len(ids) == 0 || slices.Contains(ids, h.id)) {
			hosts = append(hosts, h)
		}
	}
	return hosts
}

func (w *World) printf(format string, args ...any) { fmt.Fprintf(&w.out, format+"\n", args...) }

// act gives a server one input and processes its output.
func (w *World) act(h *host, input func(*raft.Core)) {
	w.input(h, input)
	w.output(h)
}

// input gives a server one input and prints what it changed.
func (w *World) input(h *host, input func(*raft.Core)) {
	was := h.seen
	w.do(h, input)
	w.show(h)
	w.printChanges(h, &was)
}

// output processes a server's Ready until nothing is left: messages go to the network, and saves to storage.
func (w *World) output(h *host) {
	defer w.show(h)
	for {
		first := w.sent
		rd, ok := w.ready(h)
		if !ok {
			return
		}
		if rd.Snapshot != nil {
			w.printf("%d restores the snapshot of %d", h.id, rd.Snapshot.Index)
		}
		for _, r := range rd.Reads {
			w.printf("%d may read at %d", h.id, r.Index)
		}
		if rd.Save != nil && h.manual {
			w.printf("%d saves %s", h.id, saveText(rd.Save))
		}
		if !w.quiet {
			for i := range w.net {
				if f := &w.net[i]; f.number > first {
					w.printf("  %s", messageText(&f.Message))
				}
			}
		}
		if !h.manual {
			w.completeSaves(h, nil)
		}
	}
}

// completeSaves puts waiting saves on disk and reports them to the core. If seqs is not empty, it stops after the
// highest save number in seqs, and reports only these saves, in this order.
func (w *World) completeSaves(h *host, seqs []uint64) {
	for len(h.writing) > 0 && (len(seqs) == 0 || h.writing[0].Seq <= slices.Max(seqs)) {
		w.write(h)
	}
	if len(seqs) == 0 {
		seqs = slices.Clone(h.unreported)
	}
	for _, seq := range seqs {
		was := h.seen
		w.reportSave(h, seq)
		w.printChanges(h, &was)
	}
}
