package main

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

func TestSummaryListsTheTenSlowestTests(t *testing.T) {
	events := `{"Action":"pass","Package":"a","Test":"TestParallel/one/inner","Elapsed":30}
{"Action":"pass","Package":"a","Test":"TestParallel/one","Elapsed":30}
{"Action":"pass","Package":"a","Test":"TestParallel/two","Elapsed":20}
{"Action":"pass","Package":"a","Test":"TestParallel","Elapsed":0.1}
{"Action":"pass","Package":"a","Test":"TestSerial/one","Elapsed":35}
{"Action":"fail","Package":"a","Test":"TestSerial","Elapsed":40}
{"Action":"fail","Package":"a","Elapsed":900}
`
	for i := range 20 {
		events += fmt.Sprintf(`{"Action":"pass","Package":"b","Test":"Test%d","Elapsed":%[1]d}`+"\n", i)
	}
	var out bytes.Buffer
	r := &testRun{shell: &shell{out: &out}}
	r.report(strings.NewReader(events), false)
	r.notePageDurations("# Subtest: a walk\nok 1 - a walk\n  ---\n  duration_ms: 45000.5\n  ...\n")
	r.saySlowest()
	const first = "the slowest tests:\n    50.0s  a TestParallel\n    45.0s  www: a walk\n    40.0s  a TestSerial\n"
	if text := out.String(); !strings.HasPrefix(text, first) || !strings.HasSuffix(text, "13.0s  b Test13\n") {
		t.Error(text)
	}
}

func TestSummaryRepeatsWhyATestHasFailed(t *testing.T) {
	const output = "--- FAIL: TestX (1s)\n    x_test.go:7: got 1, want 2\n        more\n    y.go:9: no leader\n"
	if got := reasonsIn(output); len(got) != 2 || got[0] != "x_test.go:7: got 1, want 2" || got[1] != "y.go:9: no leader" {
		t.Errorf("%q", got)
	}
}
