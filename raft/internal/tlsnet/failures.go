package tlsnet

import (
	"crypto/x509"
	"errors"
	"maps"
	"net"
	"sync"
	"time"
)

// failures.go: keeps failed connections from flooding the log. A server with a wrong certificate tries several times
// a second, and so may a health check.

const (
	// repeatAfter is the shortest time between two warnings about the same failure.
	repeatAfter = time.Minute
	// maxFailures bounds the different failures that are logged within repeatAfter. Further ones are not logged.
	maxFailures = 64
)

// failures remembers the failures that were logged recently. Its zero value is ready for use.
type failures struct {
	mu     sync.Mutex
	logged map[string]time.Time
}

// shouldLog reports whether a failed connection with a peer should be logged, or repeats a recent warning.
func (f *failures) shouldLog(peer string, err error) bool {
	key, now := peer+" "+stableErrorText(err), time.Now()
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.logged, func(_ string, at time.Time) bool { return now.Sub(at) >= repeatAfter })
	if _, known := f.logged[key]; known || len(f.logged) >= maxFailures {
		return false
	}
	if f.logged == nil {
		f.logged = map[string]time.Time{}
	}
	f.logged[key] = now
	return true
}

// stableErrorText returns the text of an error without the details that differ with each attempt: the local port, and
// the time at which a certificate was found to have expired.
func stableErrorText(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok {
		invalid.Detail = ""
		err = invalid
	}
	return err.Error()
}
