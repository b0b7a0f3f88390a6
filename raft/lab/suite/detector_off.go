//go:build !race

package suite

const hasGosDetector = false
