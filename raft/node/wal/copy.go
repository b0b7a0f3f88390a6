package wal

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// copy.go: a Dir notices that it was replaced by a copy, which may be old. It has two kinds of evidence:
//
//   - Its fingerprint, which copying to new files cannot preserve: the time at which the file "origin" was created, and
//     the inode number of "length". The file "length" records the fingerprint. On Linux, overwriting "origin" also
//     changes the fingerprint: see seal.
//   - An empty marker file, which gets a new name whenever the directory is opened or closed. A copy that is written
//     over the existing files brings back a marker with an earlier name, unless the server has run ever since.
//
// Both are only hints. A snapshot of a whole file system leaves neither, and neither does a tool that overwrites only
// the changed files and deletes the others.

const (
	originName   = "origin"
	markerPrefix = "marker-"
)

// identity tells a directory from its copies.
type identity struct {
	path string
	// fingerprints has the current fingerprint, followed by the alternatives that are also accepted: the one from
	// before renew was called, and the one that older versions computed.
	fingerprints []uint64
	markers      []string
}

// identify creates the file "origin" in a directory if necessary, and returns the directory's identity.
func identify(path string, length *os.File) (identity, error) {
	id, name := identity{path: path}, filepath.Join(path, originName)
	if err := touch(name); err != nil {
		return id, err
	}
	origin, originErr := os.Stat(name)
	info, lengthErr := length.Stat()
	entries, err := os.ReadDir(path)
	if err := errors.Join(originErr, lengthErr, err); err != nil {
		return id, err
	}
	id.fingerprints = fingerprints(name, origin, info)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), markerPrefix) {
			id.markers = append(id.markers, filepath.Join(path, e.Name()))
		}
	}
	return id, nil
}

// isCopy reports whether the directory is a copy, given the fingerprint that was recorded in it.
func (id *identity) isCopy(recorded uint64) bool {
	return !slices.Contains(id.fingerprints, recorded) || len(id.markers) > 1
}

// renew makes the current files count as the original. It is called after any evidence of a copy has been stored in the
// log.
func (id *identity) renew(length *os.File) error {
	origin, err := os.OpenFile(filepath.Join(id.path, originName), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	seal(origin)
	if err := errors.Join(origin.Sync(), origin.Close(), id.renewMarker()); err != nil {
		return err
	}
	*id, err = identify(id.path, length)
	return err
}

// renewMarker replaces all marker files with a single one that has a new name. A rename is atomic, so a crash never
// adds a marker.
func (id *identity) renewMarker() error {
	name := filepath.Join(id.path, markerPrefix+strings.ToLower(rand.Text()[:12]))
	old := id.markers
	id.markers = []string{name}
	if len(old) == 0 {
		return touch(name)
	}
	err := os.Rename(old[0], name)
	for _, other := range old[1:] {
		err = errors.Join(err, os.Remove(other))
	}
	return err
}

// touch creates a file durably unless it exists.
func touch(name string) error {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
