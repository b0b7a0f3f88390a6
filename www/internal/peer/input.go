package peer

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"time"
	"unicode/utf8"

	"tabraft/wasm/tab"
)

// This file reads the standard input of `tabraft peer -calls`.

// maxCallLine is the maximum length of an input line. An update can be 192 KiB, and JSON may escape each byte as six
// characters.
const maxCallLine = 2 << 20

// batchTime is how soon after its last call the input of a prepared list ends, as that of `echo CALL | tabraft peer`.
const batchTime = time.Second

// callInput reads one call ahead, so that it notices the end of the input while the last call runs.
type callInput struct {
	lines chan []byte   // closed at the end of the input
	ended chan struct{} // closed at the same time, for those who must not take a line
	err   error         // why the input has ended early; valid after the end
}

func readCalls(ctx context.Context, from io.Reader) *callInput {
	in := &callInput{lines: make(chan []byte), ended: make(chan struct{})}
	go func() {
		defer close(in.lines)
		defer close(in.ended)
		in.err = in.read(ctx, from)
	}()
	return in
}

func (in *callInput) read(ctx context.Context, from io.Reader) error {
	scanner := bufio.NewScanner(from)
	scanner.Buffer(nil, maxCallLine)
	for scanner.Scan() && ctx.Err() == nil {
		// PowerShell writes a byte order mark.
		if line := bytes.TrimSpace(bytes.TrimPrefix(scanner.Bytes(), []byte("\ufeff"))); len(line) > 0 {
			select {
			case in.lines <- bytes.Clone(line):
			case <-ctx.Done():
			}
		}
	}
	switch err := scanner.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return fmt.Errorf("a call is longer than %d MiB; it and the later calls were not executed", maxCallLine>>20)
	case err != nil:
		return fmt.Errorf("reading calls: %w", err)
	}
	return nil
}

// abandonAtEnd handles the end of the input while a call waits for a lock, until ctx is done. No call is left that
// could use the held locks, so it releases them. Unless the input was a prepared list, its script has died, and
// nobody waits for the answer.
func (in *callInput) abandonAtEnd(ctx context.Context, held []*tab.Lock, giveUp func()) {
	began := time.Now()
	select {
	case <-ctx.Done():
		return
	case <-in.ended:
	}
	for _, l := range held {
		l.Unlock()
	}
	if time.Since(began) > batchTime {
		giveUp()
	}
}

// escape matches the escapes in a JSON string. Its group matches a surrogate that is not part of a pair.
var escape = regexp.MustCompile(`\\u[dD][89abAB]..\\u[dD][c-fC-F]..|(\\u[dD][89a-fA-F])|\\.`)

// isText reports whether a line of JSON can be decoded exactly. Package json replaces other characters by U+FFFD, so
// that two different keys would become one.
func isText(line []byte) bool {
	for rest := line; ; {
		match := escape.FindSubmatchIndex(rest)
		if match == nil {
			return utf8.Valid(line)
		}
		if match[2] >= 0 {
			return false
		}
		rest = rest[match[1]:]
	}
}
