// Package docs holds the manual, whose table of contents is README.md. Its tests check the length, the links and the
// code blocks of all documentation, and generate the reference of commands and limits from the code.
//
// This package is no API for other modules.
package docs

//go:generate go test -run TestReferenceIsCurrent -update
