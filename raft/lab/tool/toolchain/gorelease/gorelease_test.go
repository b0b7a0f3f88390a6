package gorelease

import "testing"

// TestAnyInstalledGo in www/internal/lab tests Select with real releases.
func TestKnownReleases(t *testing.T) {
	for release, want := range map[string]bool{
		"go1.26.0": true, "go1.26.8": true, "go1.27rc1": true, "go1.27.5 X:simd": true, "go1.26.8-X:nodwarf5": true,
		"": false, "go1.2": false, "go1.25.9": false, "go1.99.0": false, "devel go1.27-0123456 Mon Jan 4 2027": false,
	} {
		if AnyKnown.IsMetBy(release) != want || OnlyPorted.IsMetBy(release) != want {
			t.Errorf("%q: want %v", release, want)
		}
	}
}
