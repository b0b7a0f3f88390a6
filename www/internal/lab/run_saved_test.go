package lab

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

// The sample's service appends with the first of these lines. With the second, it loses what the key had.
const (
	appends     = "op.Value = kv.data[op.Key] + op.Value"
	losesAppend = `op.Value = op.Value + ""`
)

// withLostAppends returns the sample course with a faulty service, whose test has the name of one of the lab's.
func withLostAppends(t *testing.T) sample.Files {
	return sample.Checkout(t, "../../..", "").Replace(t, appends, losesAppend, "TestBusyClient", "TestBasic3A")
}

// A watchedOutput calls a function when a text is first printed.
type watchedOutput struct {
	text    bytes.Buffer
	awaited string
	then    func()
}

func (w *watchedOutput) Write(p []byte) (int, error) {
	w.text.Write(p)
	if w.then != nil && strings.Contains(w.text.String(), w.awaited) {
		w.then()
		w.then = nil
	}
	return len(p), nil
}

func TestFilesThatAreSavedDuringARunDoNotChangeItsReport(t *testing.T) {
	tier.Lab(t)
	tier.Once(t)
	t.Setenv("GOPROXY", "off")
	inCheckout := filepath.Join(withLostAppends(t).Write(t), "src", "kvraft")
	module := filepath.Join(t.TempDir(), "mine")
	if status, out, errs := lab(t, "new", "-from", inCheckout, module); status != command.ExitOK {
		t.Fatal(out, errs)
	}
	for name, dir := range map[string]string{"a checkout": inCheckout, "a folder of lab new": module} {
		server := filepath.Join(dir, "server.go")
		faulty, err := os.ReadFile(server)
		must.Succeed(t, err)
		out, errs := &watchedOutput{awaited: "FAILED"}, &bytes.Buffer{}
		out.then = func() {
			must.Succeed(t, os.WriteFile(server, bytes.Replace(faulty, []byte(losesAppend), []byte(appends), 1), 0o644))
			must.Succeed(t, os.WriteFile(filepath.Join(dir, "begun.go"), []byte("package kvraft\n\nfunc half("), 0o644))
			must.Succeed(t, os.Remove(filepath.Join(dir, "common.go")))
		}
		status := Run(t.Context(), []string{"run", "-seed", "3000003", "-run", "Basic[34]A", dir}, out, errs)
		for _, want := range []string{
			"from a recorded replay", "The fault is in the service",
			"you have saved begun.go, common.go, server.go since",
		} {
			if status != command.ExitFailed || !strings.Contains(out.text.String(), want) {
				t.Errorf("%s: status %d, and no %q in\n%s%s", name, status, want, &out.text, errs)
				break
			}
		}
	}
}
