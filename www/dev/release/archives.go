package main

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// checksums is the name of the file that lists the SHA-256 of every release file, for sha256sum --check.
const checksums = "checksums.txt"

// writeFiles writes the release's downloads to o.out. tree is the checkout of the release commit.
func (o options) writeFiles(tree string) error {
	if err := os.MkdirAll(o.out, 0o755); err != nil {
		return err
	}
	if err := run(tree, nil, "npm", "pack", "--pack-destination", o.out); err != nil {
		return err
	}
	if o.site != "" {
		if err := writeArchive(filepath.Join(o.out, "tabraft-"+o.tag+"-site.zip"), o.site, writeZip); err != nil {
			return err
		}
	}
	for _, platform := range o.platforms {
		system, processor, _ := strings.Cut(platform, "/")
		folder := filepath.Join(filepath.Dir(tree), system+"-"+processor)
		program, pack, ending := "tabraft", writeTar, ".tar.gz"
		if system == "windows" {
			program, pack, ending = "tabraft.exe", writeZip, ".zip"
		}
		fmt.Println("compiling for", platform)
		err := run(tree, []string{"CGO_ENABLED=0", "GOOS=" + system, "GOARCH=" + processor},
			"go", "build", "-trimpath", "-ldflags=-s -w", "-buildvcs=true", "-o", filepath.Join(folder, program),
			"./signaling/cmd/tabraft")
		if err != nil {
			return err
		}
		err = errors.Join(copyFile(filepath.Join(folder, "LICENSE.txt"), filepath.Join(tree, "LICENSE")),
			copyFile(filepath.Join(folder, noticesFile), o.notices),
			os.WriteFile(filepath.Join(folder, "README.txt"), []byte(o.readme(system)), 0o644))
		if err != nil {
			return err
		}
		if err := writeArchive(filepath.Join(o.out, fmt.Sprintf("tabraft-%s-%s-%s%s", o.tag, system, processor, ending)),
			folder, pack); err != nil {
			return err
		}
		if err := os.RemoveAll(folder); err != nil {
			return err
		}
	}
	return o.writeChecksums()
}

// starts holds, for each operating system, the command that starts the program and the warning that the system shows
// for an unsigned program.
var starts = map[string][2]string{
	"windows": {"tabraft serve", `Open a terminal here: click the folder's address, write cmd, and press Enter. If Windows says that it
protected your PC, choose "More info", then "Run anyway".`},
	"darwin": {"./tabraft serve", `If macOS does not open it, allow it once: xattr -d com.apple.quarantine tabraft`},
	"linux":  {"./tabraft serve", ""},
}

// readme returns the README for the archive of one operating system.
func (o options) readme(system string) string {
	return strings.TrimSpace(fmt.Sprintf(`tabraft %s: Raft in browser tabs

Write in a terminal, in this folder:

    %s

Then open http://localhost:8080 in three tabs. Never heard of Raft? Begin at http://localhost:8080/learn/
The manual is at http://localhost:8080/docs/

%s`, o.tag, starts[system][0], starts[system][1])) + "\n"
}

// writeArchive writes a folder's files into an archive.
func writeArchive(name, folder string, pack func(w io.Writer, folder string) error) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(pack(file, folder), file.Close())
}

func writeTar(w io.Writer, folder string) error {
	packed := gzip.NewWriter(w)
	files := tar.NewWriter(packed)
	return errors.Join(files.AddFS(os.DirFS(folder)), files.Close(), packed.Close())
}

func writeZip(w io.Writer, folder string) error {
	files := zip.NewWriter(w)
	return errors.Join(files.AddFS(os.DirFS(folder)), files.Close())
}

// writeChecksums writes the checksums of all files in the folder.
func (o options) writeChecksums() error {
	entries, err := os.ReadDir(o.out)
	if err != nil {
		return err
	}
	var lines strings.Builder
	for _, entry := range entries {
		if entry.Name() == checksums {
			continue
		}
		file, err := os.Open(filepath.Join(o.out, entry.Name()))
		if err != nil {
			return err
		}
		sum := sha256.New()
		_, err = io.Copy(sum, file)
		if err = errors.Join(err, file.Close()); err != nil {
			return err
		}
		fmt.Fprintf(&lines, "%x  %s\n", sum.Sum(nil), entry.Name())
	}
	return os.WriteFile(filepath.Join(o.out, checksums), []byte(lines.String()), 0o644)
}
