package stage

import (
	"slices"

	"tabraft/raft"
)

// extensions.go: switching the core's extensions of the paper while a scenario runs.

// extensions are the names for the command "extension", and their descriptions.
var extensions = [...]toggle{
	{"prevote", "Pre-vote: ask before campaigning"},
	{"checkquorum", "CheckQuorum: step down when cut off"},
	{"stickiness", "Stickiness: stay with a working leader"},
}

// extensionsIn returns whether each of the extensions is on.
func extensionsIn(cfg *raft.Config) [len(extensions)]bool {
	return [...]bool{!cfg.DisablePreVote, !cfg.DisableCheckQuorum, !cfg.DisableStickiness}
}

func (w *World) extension(a args) {
	i := slices.IndexFunc(extensions[:], func(t toggle) bool { return t.name == a.word(0) })
	if i < 0 {
		panic(usagef("there is no extension %q: there are prevote, checkquorum and stickiness", a.word(0)))
	}
	if w.cfg.LeaseReads {
		panic(usageError("with lease=on, the extensions cannot be switched"))
	}
	w.beginInput(0)
	on := extensionsIn(&w.cfg)
	on[i] = !a.has("off")
	configure := func(cfg *raft.Config) {
		cfg.DisablePreVote, cfg.DisableCheckQuorum, cfg.DisableStickiness = !on[0], !on[1], !on[2]
	}
	configure(&w.cfg)
	for _, h := range w.hosts {
		configure(&h.cfg)
		if h.core != nil {
			_ = h.core.SetRefinements(on[0], on[1], on[2]) // it fails only with leases
		}
	}
	w.printf("ok")
}
