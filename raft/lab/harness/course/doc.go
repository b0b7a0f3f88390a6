// Package course describes the courses that these labs come from: their years (year.go) and their kinds of service
// (kind.go). It does not import the tests, so a page that only reads a student's files stays small.
//
// This package is no API for other modules.
package course
