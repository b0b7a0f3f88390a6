package server

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"time"

	"tabraft/raft/internal/tlsnet"
)

// tls.go: the server's TLS configuration, and the expiry of its certificates.

const (
	// warnBefore is how long before its expiry a certificate causes warnings. A short-lived certificate causes them
	// during the last fifth of its lifetime.
	warnBefore = 30 * 24 * time.Hour
	// warnInterval is the time between two identical warnings about certificates.
	warnInterval = 24 * time.Hour
)

// tlsConfig returns the TLS configuration. It rereads the files.
func (cfg *Config) tlsConfig() (*tls.Config, error) {
	switch {
	case cfg.TLS == nil:
		return tlsnet.Files(cfg.Certificate, cfg.Key, cmp.Or(cfg.Authority, cfg.Certificate))
	case cfg.Certificate != "" || cfg.Key != "" || cfg.Authority != "":
		return nil, errors.New("set either TLS, or Certificate, Key and Authority")
	}
	return withMutualTLS(cfg.TLS)
}

// withMutualTLS returns a copy of the user's configuration that enforces mutual TLS.
func withMutualTLS(given *tls.Config) (*tls.Config, error) {
	c := given.Clone()
	if c.ClientCAs == nil {
		c.ClientCAs = c.RootCAs
	}
	if c.VerifyConnection == nil || c.ClientAuth != tls.RequireAnyClientCert {
		// Never fall back to the system's CAs, because then anybody could become a server.
		if c.RootCAs == nil || c.InsecureSkipVerify {
			return nil, errors.New("TLS needs RootCAs and no InsecureSkipVerify, " +
				"or VerifyConnection and RequireAnyClientCert")
		}
		c.ClientAuth = tls.RequireAndVerifyClientCert
	}
	if len(c.Certificates) == 0 && c.GetCertificate == nil {
		return nil, errors.New("TLS needs Certificates or GetCertificate")
	}
	if c.GetClientCertificate == nil {
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return ownCertificate(given) }
	}
	if next := c.GetConfigForClient; next != nil {
		c.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			other, err := next(hello)
			if other == nil || err != nil {
				return nil, err
			}
			return withMutualTLS(other)
		}
	}
	return c, nil
}

// ownCertificate returns the certificate that a configuration presents.
func ownCertificate(c *tls.Config) (*tls.Certificate, error) {
	switch {
	case c.GetClientCertificate != nil:
		return c.GetClientCertificate(&tls.CertificateRequestInfo{})
	case len(c.Certificates) > 0:
		return &c.Certificates[0], nil
	}
	return c.GetCertificate(&tls.ClientHelloInfo{})
}

// certificates watches the server's certificate and its CA.
type certificates struct {
	config func() (*tls.Config, error)
	// host is the name that the certificate must have, or "" if the user's own TLS configuration decides.
	host string
	// warned is the text of the last warning, and warnedAt its time. Only the method check uses these fields.
	warned   string
	warnedAt time.Time
}

// read returns the server's certificate, and the CA in its chain that expires first. A self-signed certificate is both.
// The CA is nil if the configuration has no RootCAs, or if none of them has signed the certificate.
func (w *certificates) read(now time.Time) (own, ca *x509.Certificate, err error) {
	c, err := w.config()
	if err != nil {
		return nil, nil, err
	}
	pair, err := ownCertificate(c)
	if err != nil || pair == nil || len(pair.Certificate) == 0 {
		return nil, nil, errors.Join(errors.New("the server has no certificate"), err)
	}
	if own, err = x509.ParseCertificate(pair.Certificate[0]); err != nil || c.RootCAs == nil {
		return own, nil, err
	}
	options := x509.VerifyOptions{
		Roots: c.RootCAs, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
		CurrentTime: now,
	}
	for _, der := range pair.Certificate[1:] {
		if between, err := x509.ParseCertificate(der); err == nil {
			options.Intermediates.AddCert(between)
		}
	}
	chains, err := own.Verify(options)
	if err != nil { // verify again at a time when the certificate was valid, to get its chain
		options.CurrentTime = own.NotBefore
		chains, _ = own.Verify(options)
	}
	for _, chain := range chains { // use the chain that expires last
		first := chain[len(chain)-1]
		for _, issuer := range chain[1:] {
			if issuer.NotAfter.Before(first.NotAfter) {
				first = issuer
			}
		}
		if ca == nil || first.NotAfter.After(ca.NotAfter) {
			ca = first
		}
	}
	return own, ca, err
}

// check warns if a certificate expires soon or cannot be used.
func (w *certificates) check(now time.Time, log Logger) {
	soon := func(c *x509.Certificate) bool {
		return c != nil && c.NotAfter.Sub(now) < min(warnBefore, c.NotAfter.Sub(c.NotBefore)/5)
	}
	var warning string
	var pairs []any
	switch own, ca, err := w.read(now); {
	case err != nil:
		warning, pairs = "the certificates are not valid, so new connections may fail", []any{"error", err}
	case w.host != "" && own.VerifyHostname(w.host) != nil:
		warning = "the certificate does not name this server, so new connections may fail: renew it"
		pairs = []any{"host", w.host}
	case soon(own):
		warning, pairs = "the server's certificate expires soon: renew it", []any{"expires", own.NotAfter}
	case soon(ca):
		warning, pairs = "the CA's certificate expires soon: renew it", []any{"expires", ca.NotAfter}
	}
	if warning != "" && (warning != w.warned || now.Sub(w.warnedAt) >= warnInterval) {
		log.Warn(warning, pairs...)
		w.warnedAt = now
	}
	w.warned = warning
}
