package probe

import (
	"log"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/harness/rules"
)

// maxKept is the number of trailing bytes that are kept of the tester's output, and likewise of the student's.
const maxKept = 32 << 10

// Log takes the place of package log in a tester's calls of Fatal. The student may have redirected or discarded that
// package's output, and with it the reason why the test failed.
var Log = log.New(os.Stderr, "", log.LstdFlags)

// output buffers what the program prints. This avoids a system call per line, during which Go could reorder goroutines,
// and separates the course's result lines from the student's debugging output.
type output struct {
	stdout, stderr *os.File
	direct         *os.File // the standard output, bypassing Written

	mu               sync.Mutex
	tester, student  []byte
	last, lastTester string // the last write overall, and the tester's last write
	continuation     string // the further lines of the message that lastTester begins
}

func newOutput() output {
	return output{stdout: os.Stdout, stderr: os.Stderr, direct: os.NewFile(os.Stdout.Fd(), "stdout")}
}

// Written is the hook for each write to a file. It returns true if it has buffered the bytes, in which case the real
// write is skipped.
func (r *Run) Written(f *os.File, b []byte) bool {
	o := &r.out
	if f != o.stdout && f != o.stderr {
		return false
	}
	byTester, byStudent := writer()
	text := string(b[max(0, len(b)-maxKept):])
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case byTester && strings.HasPrefix(text, "        "): // package testing indents the continuation lines of a message
		o.tester = keep(o.tester, text)
		if len(o.continuation) < maxKept {
			o.continuation += text
		}
	case byTester:
		o.tester, o.last, o.lastTester, o.continuation = keep(o.tester, text), text, text, ""
	case byStudent && r.WholeOutput && r.Disclosure.Has(disclosure.Everything):
		o.direct.Write(b) // a native run keeps its core meanwhile, and the host reads whatever is written
		o.last = text
	case byStudent:
		o.student, o.last = keep(o.student, text), text
	}
	return true
}

// writer reports whether the current write comes from the tester's code or from the student's, judging by the innermost
// frame outside the standard library. Both results are false for the output of package testing itself.
func writer() (tester, student bool) {
	var calls [16]uintptr
	frames := runtime.CallersFrames(calls[:runtime.Callers(4, calls[:])])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if rules.IsTesterFile(frame.File) {
			return true, false
		}
		if rules.IsStudentCode(frame.Function) {
			return false, true
		}
	}
	return false, false
}

func keep(kept []byte, text string) []byte {
	if kept = append(kept, text...); len(kept) > 2*maxKept {
		return kept[:copy(kept, kept[len(kept)-maxKept:])]
	}
	return kept
}

func (o *output) texts() (tester, student string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return string(o.tester), string(o.student)
}

// callerLines matches the stack that the tester prints after a failure since 2025.
var callerLines = regexp.MustCompile(`(\n {8}\S+\.go:\d+)+$`)

// failureText returns the tester's reason for a failure: its last message or, since 2025, the one after "Fatal: ".
func (o *output) failureText() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	all := "\n" + strings.TrimRight(string(o.tester), "\n")
	if i := strings.LastIndex(all, "\nFatal: "); i >= 0 {
		return strings.TrimSpace(callerLines.ReplaceAllString(all[i+len("\nFatal: "):], ""))
	}
	return strings.TrimSpace(o.lastTester + o.continuation)
}

// lastWrite returns the text of the last write, and whether the tester wrote it.
func (o *output) lastWrite() (text string, byTester bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.last, o.last == o.lastTester
}

// timestamp matches the date and time that package log puts before a message.
var timestamp = regexp.MustCompile(`^(\d{4}/\d\d/\d\d )?\d\d:\d\d:\d\d(\.\d+)? `)

// maxMessage is the maximum length of the first line of a failure's message, in bytes.
const maxMessage = 300

func firstLine(text string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	if line = timestamp.ReplaceAllString(line, ""); len(line) > maxMessage {
		return strings.ToValidUTF8(line[:maxMessage], "") + "..."
	}
	return line
}

// wholeMessage returns firstLine, and then the rest of the text on further lines without their indentation.
func wholeMessage(text string) string {
	text = timestamp.ReplaceAllString(strings.TrimSpace(text), "")
	first := firstLine(text)
	rest, isWhole := strings.CutPrefix(text, first)
	if !isWhole {
		rest = "\n..." + strings.TrimPrefix(text, strings.TrimSuffix(first, "..."))
	}
	return first + strings.ReplaceAll(rest, "\n        ", "\n")
}
