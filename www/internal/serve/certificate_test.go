package serve

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

// selfSigned returns a certificate with a serial number, and its key, as PEM.
func selfSigned(t *testing.T, serial int64) (cert, key []byte) {
	public, private, err := ed25519.GenerateKey(nil)
	must.Succeed(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(serial)}
	cert, err = x509.CreateCertificate(rand.Reader, template, template, public, private)
	must.Succeed(t, err)
	key, err = x509.MarshalPKCS8PrivateKey(private)
	must.Succeed(t, err)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
}

func TestLastGoodCertificateIsServedDuringARenewal(t *testing.T) {
	certFile, keyFile := filepath.Join(t.TempDir(), "cert.pem"), filepath.Join(t.TempDir(), "key.pem")
	write := func(name string, text []byte) func() error {
		return func() error { return os.WriteFile(name, text, 0o600) }
	}
	oldCert, oldKey := selfSigned(t, 1)
	newCert, newKey := selfSigned(t, 2)
	must.Succeed(t, write(certFile, oldCert)())
	must.Succeed(t, write(keyFile, oldKey)())
	var log strings.Builder
	files, err := loadCertificate(certFile, keyFile, slog.New(slog.NewTextHandler(&log, nil)))
	must.Succeed(t, err)
	for _, step := range []struct {
		what   string
		change func() error
		serial int64
		logged string
	}{
		{"half a certificate", write(certFile, newCert[:len(newCert)/2]), 1, "previous certificate stays in use"},
		{"the new certificate with the old key", write(certFile, newCert), 1, "does not match"},
		{"the new key", write(keyFile, newKey), 2, "usable again"},
		{"no key", func() error { return os.Remove(keyFile) }, 2, "key.pem"},
	} {
		log.Reset()
		must.Succeed(t, step.change())
		for range 3 {
			pair, err := files.get(nil)
			must.Succeed(t, err)
			if got := pair.Leaf.SerialNumber.Int64(); got != step.serial {
				t.Errorf("%s: certificate %d is served, want %d", step.what, got, step.serial)
			}
		}
		if got := log.String(); !strings.Contains(got, step.logged) || strings.Count(got, "\n") != 1 {
			t.Errorf("%s: the log has %q, want one line with %q", step.what, got, step.logged)
		}
	}
}
