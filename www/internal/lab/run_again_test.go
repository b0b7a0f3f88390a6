package lab

import (
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

func TestOnlyThePassOfARepeatedSeedAsksForManySeeds(t *testing.T) {
	tier.Lab(t)
	dir := sample.Checkout(t, "../../..", "").Write(t)
	for flags, asks := range map[string]bool{
		"-run TestInitialElection1A -seed 3000001": true,
		"-run TestInitialElection1A":               false,
		"-run Initial|Agree -seed 3000001":         false,
	} {
		status, out, errs := lab(t, append(strings.Fields("run "+flags), dir)...)
		if status != command.ExitOK || strings.Contains(out, "one pass does not show a fix") != asks ||
			strings.Contains(out, "-count") != asks {
			t.Errorf("%s: %s%s", flags, out, errs)
		}
	}
}
