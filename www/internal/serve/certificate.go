package serve

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"sync"
)

// certificateFiles are the files of -tls-cert and -tls-key. They are read for each connection, so that a renewal needs
// no restart.
type certificateFiles struct {
	cert, key string
	logger    *slog.Logger

	mu       sync.Mutex
	lastGood *tls.Certificate
	problem  string // the error of the last read, already logged; empty if that read succeeded
}

// loadCertificate checks that the files contain a certificate and its key. It returns nil if neither file is named.
func loadCertificate(cert, key string, logger *slog.Logger) (*certificateFiles, error) {
	if cert == "" && key == "" {
		return nil, nil
	}
	if cert == "" || key == "" {
		return nil, errors.New("https needs both -tls-cert and -tls-key")
	}
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("-tls-cert and -tls-key: %w", err)
	}
	return &certificateFiles{cert: cert, key: key, logger: logger, lastGood: &pair}, nil
}

// get returns the certificate for a connection. While the files are unreadable or do not match, as in the middle of a
// renewal, it returns their last good content.
func (f *certificateFiles) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	pair, err := tls.LoadX509KeyPair(f.cert, f.key)
	switch {
	case err == nil:
		if f.problem != "" {
			f.logger.Info("-tls-cert and -tls-key are usable again")
		}
		f.lastGood, f.problem = &pair, ""
	case err.Error() != f.problem:
		f.problem = err.Error()
		f.logger.Warn("-tls-cert and -tls-key are unusable, so the previous certificate stays in use", "error", err)
	}
	return f.lastGood, nil
}
