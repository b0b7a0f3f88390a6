//go:build race

package suite

// hasGosDetector is set in a program that was built with -race.
const hasGosDetector = true
