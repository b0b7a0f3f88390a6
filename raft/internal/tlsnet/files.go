package tlsnet

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"sync"

	"tabraft/raft/internal/workdir"
)

// Files returns the TLS configuration of a server from three PEM files: its certificate, its key, and the certificates
// of the CAs that sign the certificates of all servers. A certificate must name the host at which others reach the
// server.
//
// A Transport rereads the files for each connection. While they are unreadable or do not match, as in the middle of a
// renewal, it uses their last good content.
//
// The servers can also share one self-signed certificate that names all their hosts and serves as its own CA.
func Files(certificate, key, authority string) (*tls.Config, error) {
	if err := workdir.Resolve(&certificate, &key, &authority); err != nil {
		return nil, err
	}
	var mu sync.Mutex
	var pair *tls.Certificate
	var cas *x509.CertPool
	// load returns the last good content of the files, and the error of reading them now.
	load := func() (*tls.Certificate, *x509.CertPool, error) {
		mu.Lock()
		defer mu.Unlock()
		c, err := tls.LoadX509KeyPair(certificate, key)
		if err != nil {
			return pair, cas, fmt.Errorf("the server's certificate: %w", err)
		}
		text, err := os.ReadFile(authority)
		if err != nil {
			return pair, cas, fmt.Errorf("the CA's certificate: %w", err)
		}
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM(text) {
			return pair, cas, fmt.Errorf("%s has no certificate", authority)
		}
		pair, cas = &c, pool
		return pair, cas, nil
	}
	if _, _, err := load(); err != nil {
		return nil, err
	}
	own := func() (*tls.Certificate, error) { c, _, _ := load(); return c, nil }
	return &tls.Config{
		RootCAs:              cas,
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return own() },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own() },
		ClientAuth:           tls.RequireAnyClientCert,
		VerifyConnection: func(s tls.ConnectionState) error {
			_, cas, _ := load()
			return verifyChain(s.PeerCertificates, cas)
		},
	}, nil
}

// forDialing returns the configuration for an outgoing connection to a host. If base verifies incoming connections only
// with VerifyConnection, outgoing ones use that function too, instead of RootCAs, which cannot be reloaded. The peer's
// certificate must still name the host.
func forDialing(base *tls.Config, host string) *tls.Config {
	config := base.Clone()
	config.ServerName = host
	if base.VerifyConnection != nil && base.ClientAuth == tls.RequireAnyClientCert && !base.InsecureSkipVerify {
		config.InsecureSkipVerify = true
		config.VerifyConnection = func(s tls.ConnectionState) error {
			if err := base.VerifyConnection(s); err != nil {
				return err
			}
			return s.PeerCertificates[0].VerifyHostname(host)
		}
	}
	return config
}

// verifyChain verifies a certificate chain against the CAs. It accepts any extended key usage, because most tools issue
// certificates for server authentication only, while a server also presents its certificate as a client.
func verifyChain(chain []*x509.Certificate, by *x509.CertPool) error {
	if len(chain) == 0 {
		return errors.New("it shows no certificate")
	}
	between := x509.NewCertPool()
	for _, c := range chain[1:] {
		between.AddCert(c)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots: by, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	})
	return err
}
