package submission

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/course"
)

// page.go: imports a Raft together with its services. The lab's page has the Raft at the top, and each service in a
// folder that is named after its kind.

// pageKinds lists the services for which the page has tests.
var pageKinds = []course.Kind{course.KVRaft, course.KVRaft1, course.Shards}

// OpensInPage reports whether the lab's page can test the package.
func (p Package) OpensInPage() bool { return p.Kind == "" || slices.Contains(pageKinds, p.Kind) }

// ImportForPage imports the package in the page's layout, with only the packages that it needs.
func (p Package) ImportForPage() (*Work, error) { return p.importOnRaft(nil) }

// importOnRaft imports the package's Raft with the given services on it, and the package itself if it is a service.
func (p Package) importOnRaft(services []Package) (*Work, error) {
	switch {
	case p.Kind == "":
		return p.Import(Module, services...)
	case !p.OpensInPage():
		return nil, errors.New("it is a service for which the page has no tests: use tabraft lab run")
	case p.Raft == "":
		return nil, errors.New("the Raft that this service imports is not among its files")
	}
	return Package{Files: p.Files, Folder: p.Raft, Root: p.Root}.Import(Module, append(services, p)...)
}

// ImportForPage imports all of the student's work that the page can test. If the user has named a Raft, that includes
// the services beside it. The Work's Advice names the parts that are left out.
func (f Found) ImportForPage() (*Work, error) {
	others := f.Others()
	if f.Kind == "" && f.Named == f.Folder && f.Root != f.Folder {
		x := newIndex(f.Files)
		for _, folder := range append(x.subfolders(path.Dir(f.Folder)), path.Dir(f.Folder)) {
			others = append(others, slices.DeleteFunc(x.packagesIn(folder), func(p Package) bool {
				return p.Raft != f.Folder || p.IsStarter()
			})...)
		}
	}
	w, err := f.importOnRaft(f.servicesAmong(others))
	if err == nil {
		f.adviseOfOmitted(w, others)
	}
	return w, err
}

// ImportForEditor is like Import, but also takes the services that a Raft has in its own folder, as the page's files
// do. The Work's Advice names the parts that are left out.
func (f Found) ImportForEditor(module string) (*Work, error) {
	others := f.Others()
	var services []Package
	if f.Kind == "" {
		isOutside := func(p Package) bool { return !isInside(p.Folder, f.Folder) }
		services = f.servicesAmong(slices.DeleteFunc(slices.Clone(others), isOutside))
	}
	w, err := f.Import(module, services...)
	if err == nil {
		f.adviseOfOmitted(w, others)
	}
	return w, err
}

// servicesAmong returns the services on the package's Raft that fit into the page's layout, which has one of each kind.
func (f Found) servicesAmong(others []Package) []Package {
	raft := f.Raft
	if f.Kind == "" {
		raft = f.Folder
	}
	byKind := map[course.Kind]Package{}
	for _, p := range others {
		_, isTaken := byKind[p.Kind]
		hasCourseName := path.Base(p.Folder) == string(p.Kind)
		if p.Raft == raft && p.Kind != f.Kind && p.OpensInPage() && (!isTaken || hasCourseName) {
			byKind[p.Kind] = p
		}
	}
	return slices.Collect(maps.Values(byKind))
}

// adviseOfOmitted adds a note about the packages that the Work does not have.
func (f Found) adviseOfOmitted(w *Work, others []Package) {
	var omitted []string
	for _, p := range others {
		if !slices.Contains(slices.Collect(maps.Values(w.Folders)), p.Folder) {
			omitted = append(omitted, f.PathTo(p))
		}
	}
	note := "The service in %s was not imported. Give that folder to tabraft lab run or to tabraft lab new -from."
	if len(omitted) > 1 {
		note = "The services in %s were not imported. Give such a folder to tabraft lab run or to tabraft lab new -from."
	}
	if len(omitted) > 0 {
		w.Advice = append(w.Advice, fmt.Sprintf(note, strings.Join(omitted, " and ")))
	}
}
