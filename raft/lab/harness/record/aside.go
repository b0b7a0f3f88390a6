package record

import "time"

// Aside calls f outside the caller's synctest bubble, also without a recording. So f draws none of the run's random
// numbers, as it would by using a map. Virtual time stands still meanwhile, so f must not wait for a lock of the run.
func Aside(f func()) {
	if hooks.leave != nil {
		bubble, _, _, _ := hooks.leave()
		defer hooks.rejoin(bubble)
	}
	f()
}

// Since is like time.Since, but does not advance virtual time.
func Since(t time.Time) time.Duration {
	if hooks.leave != nil {
		bubble, now, _, _ := hooks.leave()
		hooks.rejoin(bubble)
		if bubble != nil {
			return time.Duration(now - t.UnixNano())
		}
	}
	return time.Since(t)
}
