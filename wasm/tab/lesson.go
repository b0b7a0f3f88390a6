package tab

import (
	"fmt"

	"tabraft/wasm/tab/view"
)

// lesson is a version of the room's teaching settings, as sent in digests. It is immutable once shared.
type lesson struct {
	Version uint64 `json:"version"` // incremented with each change
	view.Teaching
}

// newer reports whether a supersedes b. Ties are broken deterministically, so concurrent changes converge.
func (a *lesson) newer(b *lesson) bool {
	if a.Version != b.Version {
		return a.Version > b.Version
	}
	return fmt.Sprint(*a) > fmt.Sprint(*b)
}
