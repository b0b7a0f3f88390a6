package lab

import (
	"fmt"
	"io"
	"os"
	"slices"
	"time"
)

// progress is a progress bar, which also names a test that is running. If the output is no terminal, it prints only
// the name of each test that starts.
type progress struct {
	w       io.Writer
	tty     bool
	began   time.Time
	width   int
	done    int      // the number of finished runs
	of      int      // the number of all runs
	running []string // the tests that have not ended, the oldest first
}

func newProgress(w io.Writer) *progress {
	return &progress{w: w, tty: isTerminal(w), began: time.Now()}
}

func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// start shows that a test has begun, as one of so many runs.
func (p *progress) start(test string, of int) {
	if !p.tty {
		fmt.Fprintf(p.w, "running Test%s\n", test)
	}
	p.running = append(p.running, test)
	p.show(p.done, of)
}

// end removes the bar, so that a test's result can be printed.
func (p *progress) end(test string) {
	p.running = slices.DeleteFunc(p.running, func(other string) bool { return other == test })
	p.clear()
}

// print prints a line above the bar.
func (p *progress) print(line string) {
	p.clear()
	fmt.Fprintln(p.w, line)
	p.show(p.done, p.of)
}

func (p *progress) show(done, of int) {
	p.done, p.of = done, of
	if !p.tty || of == 0 {
		return
	}
	const cells, maxWidth = 20, 79
	bar := make([]byte, cells)
	for i := range bar {
		bar[i] = '.'
		if i < cells*done/of {
			bar[i] = '#'
		}
	}
	line := fmt.Sprintf("%s %d of %d", bar, done, of)
	if spent := time.Since(p.began); done > 0 && done < of && spent > 3*time.Second {
		left := spent * time.Duration(of-done) / time.Duration(done)
		line += fmt.Sprintf(", about %s left", left.Round(time.Second))
	}
	if len(p.running) > 0 {
		line += ", running " + p.running[0]
	}
	line = line[:min(len(line), maxWidth)] // a line that wraps could not be overwritten
	fmt.Fprintf(p.w, "\r%-*s", p.width, line)
	p.width = len(line)
}

func (p *progress) clear() {
	if p.tty && p.width > 0 {
		fmt.Fprintf(p.w, "\r%*s\r", p.width, "")
		p.width = 0
	}
}
