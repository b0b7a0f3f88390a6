package causes

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/testkit/must"
)

// These tests are in this package because here rules.All returns the rules for services as well as those for Raft.

func TestReleasedRuleCodesStayInJSON(t *testing.T) {
	codes, err := os.ReadFile("testdata/released-codes.txt")
	must.Succeed(t, err)
	for code := range strings.FieldsSeq(string(codes)) {
		field := `"rule":"` + code + `"`
		var f rules.Finding
		must.Succeed(t, json.Unmarshal([]byte("{"+field+"}"), &f))
		if !slices.Contains(rules.All(), f.Rule) {
			t.Errorf("no rule has the code %s; if you renamed the rule, add it to rules/codes.go", code)
		}
		encoded, err := json.Marshal(rules.NewFinding(f.Rule, "0", ""))
		if err != nil || !strings.Contains(string(encoded), field) {
			t.Errorf("%s is encoded as %s, %v", code, encoded, err)
		}
	}
}

func TestReportsShowUniqueRuleNames(t *testing.T) {
	const want = "[errmaybe-treated-as-success]"
	f := rules.NewFinding(MaybeTreatedAsSuccess, "0", "")
	if f.Rule != "maybe-taken-for-success" || !strings.Contains(f.Line(), want) {
		t.Errorf("the code is %s, and the report is:\n%s", string(f.Rule), f.Line())
	}
	for _, a := range rules.All() {
		for _, b := range rules.All() {
			if a != b && (a.String() == b.String() || a.String() == string(b)) {
				t.Errorf("%s identifies both %s and %s", a, string(a), string(b))
			}
		}
	}
}
