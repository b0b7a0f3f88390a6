//go:build !js && !wasip1

package runner

import "tabraft/raft/lab/suite"

// served returns false, since there is no host with orders around the program.
func served(any, []suite.Lab) bool { return false }
