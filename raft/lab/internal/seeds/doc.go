// Package seeds tests what the manual promises about a seed: its run repeats in a terminal, the terminal, the page and
// the grader have the same run, and that run is the same as in earlier releases.
package seeds
