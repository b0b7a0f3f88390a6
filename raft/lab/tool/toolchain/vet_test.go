package toolchain

import (
	"strings"
	"testing"
	"testing/fstest"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestVetChecksAddedCodeAndHooks(t *testing.T) {
	tier.Lab(t)
	source, err := Open(t.Context(), ".", t.TempDir())
	must.Succeed(t, err)
	must.Succeed(t, source.Apply(fstest.MapFS{
		"p/_src/unicode/utf8/added.go": {Data: []byte("package utf8\n\nfunc added(inFile int) { inFile = inFile }\n")},
		"p/_src/added/added.go":        {Data: []byte("package added\n\nfunc f(inPkg int) { inPkg = inPkg }\n")},
		"p/1.patch": {Data: []byte("--- a/unicode/utf16/utf16.go\n+++ b/unicode/utf16/utf16.go\n@@\n" +
			" func IsSurrogate(r rune) bool {\n+\tr = r\n")},
	}, "p"))
	err = source.Vet(t.Context())
	for _, want := range []string{"inFile", "inPkg", "r"} {
		if err == nil || !strings.Contains(err.Error(), "self-assignment of "+want) {
			t.Errorf("got %v, want a self-assignment of %s", err, want)
		}
	}
}
