package tlsnet

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/memnet"
)

func TestRepeatedFailureIsLoggedOncePerMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		s := &memoryNetwork{houses: map[string]*memnet.Listener{}}
		servers := map[raft.ID]string{1: "localhost:1"}
		transport := newTransport(Config{
			ID: 1, Servers: servers, TLS: certificate(t), Logger: slog.New(slog.NewTextHandler(&out, nil)),
		}, s.listen(servers[1]), s.dial)
		run(t, 1, transport)
		for range 150 { // simulates a health check that connects once per second
			conn, err := s.dial(t.Context(), servers[1])
			if err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			conn.Close()
			time.Sleep(time.Second)
		}
		synctest.Wait()
		if n := strings.Count(out.String(), "refused a connection"); n != 3 {
			t.Errorf("%d warnings in 150 s:\n%s", n, &out)
		}
	})
}

func TestFailuresAreGroupedByHostAndCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var f failures
		for attempt := range 3 {
			for host := range byte(2) {
				from := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1+host), Port: 5000 + attempt}
				for _, err := range []error{
					io.EOF,
					&net.OpError{Op: "write", Net: "tcp", Addr: from, Err: errors.New("broken pipe")},
					&tls.CertificateVerificationError{
						Err: x509.CertificateInvalidError{Reason: x509.Expired, Detail: fmt.Sprint("now is ", attempt)},
					},
				} {
					if due := f.shouldLog(from.IP.String(), err); due != (attempt == 0) {
						t.Errorf("attempt %d from %v with %q: due is %v", attempt, from, err, due)
					}
				}
			}
		}
		for i := range 2 * maxFailures {
			f.shouldLog("", fmt.Errorf("cause %d", i))
		}
		if len(f.logged) != maxFailures {
			t.Errorf("%d failures are remembered", len(f.logged))
		}
	})
}
