// Package course has what is known of the courses whose labs these are: their years, and the kinds of their services.
// It has no tests, so that a page which only reads a student's files need not load them.
package course
