package builder

import (
	"context"
	"go/version"
	"os"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/lab/tool/toolchain/gorelease"
)

// goline.go: a go.mod can make the go command switch to a release that the lab cannot patch. `go mod init` and `go get`
// name the installed one, which the code rarely needs.

// GoLine returns the version for the go line in a copy of a module: the one that mod names if the lab can use it, and
// otherwise the language of the lab's own release. Code without a go.mod is usually old, and Go 1.28 rejects some of
// that, such as string(i) for an int. So it gets no newer language than in the grader.
func GoLine(ctx context.Context, mod *modfile.File) (string, error) {
	release, err := LabRelease(ctx)
	if err != nil {
		return "", err
	}
	if mod != nil && mod.Go != nil {
		if named := mod.Go.Version; version.Compare("go"+named, release) <= 0 || toolchain.CanHonor(ctx, named) {
			return named, nil
		}
	} else if gorelease.IsNewerThanPorted(release) {
		release = gorelease.NewestPorted()
	}
	return strings.TrimPrefix(version.Lang(release), "go"), nil
}

// LabRelease returns the release that the lab's go commands use, such as go1.27.4.
func LabRelease(ctx context.Context) (string, error) {
	out, err := toolchain.Output(ctx, toolchain.Command(ctx, os.TempDir(), "env", "GOVERSION"))
	release, _, _ := strings.Cut(strings.TrimSpace(string(out)), " ")
	return release, err
}

// libraryGoLine is the version that the lab's packages need.
const libraryGoLine = "1.26"

// importedGoLine returns the version for the go line of a module that has the lab's packages and the code of mod. That
// is the language that mod names, as far as the lab's release knows it, so that a submission causes no download.
func importedGoLine(ctx context.Context, mod *modfile.File) (string, error) {
	if mod == nil || mod.Go == nil || version.Compare("go"+mod.Go.Version, "go"+libraryGoLine) <= 0 {
		return libraryGoLine, nil
	}
	release, err := LabRelease(ctx)
	if err != nil || version.Compare(release, "go"+libraryGoLine) <= 0 {
		return libraryGoLine, err
	}
	older := slices.MinFunc([]string{"go" + mod.Go.Version, release}, version.Compare)
	return strings.TrimPrefix(version.Lang(older), "go"), nil
}

// namesOtherGo reports whether a module must be copied, because its go.mod would select an unsuitable release.
func namesOtherGo(ctx context.Context, mod *modfile.File) bool {
	if mod == nil || mod.Go == nil {
		return false
	}
	if mod.Toolchain != nil {
		return true
	}
	line, err := GoLine(ctx, mod)
	return err == nil && line != mod.Go.Version
}
