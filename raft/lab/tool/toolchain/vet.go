package toolchain

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Vet runs go vet on the packages that the overlay changes, which must all be in GOROOT. It skips their tests, because
// those are Go's own and have many more dependencies. s must not be used afterward.
func (s *Source) Vet(ctx context.Context, flags ...string) error {
	// vet runs in each package's folder, so it needs a GOROOT in which the folders of added packages exist.
	root := filepath.Join(s.temp, "vet")
	overlay, packages := map[string]string{}, map[string]bool{}
	for file, replacement := range s.Replace {
		name := strings.TrimPrefix(file, s.root+string(filepath.Separator))
		overlay[filepath.Join(root, name)] = replacement
		packages[strings.TrimPrefix(filepath.ToSlash(filepath.Dir(name)), "src/")] = true
	}
	for name := range packages {
		dir := filepath.Join(root, "src", name)
		entries, err := os.ReadDir(s.Path(name))
		if err != nil {
			if err := os.MkdirAll(dir, 0o755); err != nil {
				return err
			}
		}
		for _, entry := range entries {
			if strings.HasSuffix(entry.Name(), "_test.go") {
				overlay[filepath.Join(dir, entry.Name())] = ""
			}
		}
	}
	if err := mirror(s.root, root); err != nil {
		return err
	}
	s.Replace = overlay
	s.useGOROOT(root)
	_, err := Output(ctx, s.Command(ctx, "vet", slices.Concat(flags, slices.Sorted(maps.Keys(packages)))...))
	return err
}

// mirror makes the contents of the path from appear at the path to. It copies files, and links each folder that does
// not exist at the destination yet.
func mirror(from, to string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		content, err := os.ReadFile(from)
		if err != nil {
			return err
		}
		return os.WriteFile(to, content, 0o644)
	}
	if _, err := os.Stat(to); err != nil {
		return linkFolder(from, to)
	}
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if err := mirror(filepath.Join(from, entry.Name()), filepath.Join(to, entry.Name())); err != nil {
			return err
		}
	}
	return nil
}
