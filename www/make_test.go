package www

import (
	"os"
	"regexp"
	"testing"

	"tabraft/raft/must"
)

// The Makefile includes www.mk, so both have the same variables. make sim once lost its first seed in this way.
func TestSettingsOfMakeAreNotOverwritten(t *testing.T) {
	makefile, err := os.ReadFile("../Makefile")
	must.Succeed(t, err)
	included, err := os.ReadFile("www.mk")
	must.Succeed(t, err)
	settings := regexp.MustCompile(`(?m)^(\w+) *\?=`).FindAllSubmatch(makefile, -1)
	if len(settings) == 0 {
		t.Fatal("the Makefile has no settings")
	}
	for _, setting := range settings {
		if regexp.MustCompile(`(?m)^` + string(setting[1]) + ` *:?=`).Match(included) {
			t.Errorf("www.mk sets %s, which is a setting of the Makefile", setting[1])
		}
	}
}
