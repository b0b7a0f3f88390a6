package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// noticesFile is the name of the file with the third-party licenses, which every distribution includes.
const noticesFile = "THIRD-PARTY-NOTICES.txt"

// notices maps each component's name to its license text.
type notices map[string]string

// writeNpmNotices writes the notices for the npm package, whose only program is tab.wasm.
func (sh *shell) writeNpmNotices(folder string) error {
	n := notices{}
	return cmp.Or(n.addWasm(sh, "./wasm/cmd/tab"), n.write(folder))
}

// writeSiteNotices writes the notices for the site, and for the program tabraft on the given systems.
func (sh *shell) writeSiteNotices(folder string, systems ...string) error {
	n := notices{}
	err := cmp.Or(n.addWasm(sh, "./wasm/cmd/...", "./raft/lab/harness/..."), n.addVendored("www/vendor"))
	for _, goos := range systems {
		err = cmp.Or(err, n.addModules(sh.with("GOOS="+goos, "GOARCH=amd64"), "./signaling/cmd/tabraft"))
	}
	return cmp.Or(err, n.write(folder))
}

func (n notices) addWasm(sh *shell, packages ...string) error {
	js, err := sh.forBrowser()
	if err != nil {
		return err
	}
	return n.addModules(js, packages...)
}

// addModules adds the licenses of Go and of the modules that the given packages depend on. Replaced modules are
// skipped, because they are our own stubs.
func (n notices) addModules(sh *shell, packages ...string) error {
	goLicense, err := os.ReadFile("www/vendor/go-licence.txt") // some installations of Go have none in GOROOT
	if err != nil {
		return err
	}
	n["Go"] = string(goLicense)
	const format = "{{with .Module}}{{if not (or .Main .Replace)}}" +
		"{{.Path}} {{.Version}}\t{{.Dir}}\t{{$.Dir}}{{end}}{{end}}"
	listed, err := sh.output("go", append([]string{"list", "-deps", "-f", format}, packages...)...)
	if err != nil {
		return err
	}
	for line := range strings.Lines(listed) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		if err := n.addPackage(fields[0], fields[1], fields[2]); err != nil {
			return err
		}
	}
	return nil
}

var licenseFile = regexp.MustCompile(`(?i)^((un)?licen[cs]e|copying|notice)([-_.]\w+)?(\.txt|\.md)?$`)

// addPackage adds the license files in a package's folder and in its parent folders, up to the module's root.
// Subfolders matter because code that a module has copied from elsewhere keeps its own license file.
func (n notices) addPackage(module, root, folder string) error {
	found := false
	for ; strings.HasPrefix(folder, root); folder = filepath.Dir(folder) {
		entries, err := os.ReadDir(folder)
		if err != nil {
			return err
		}
		for _, entry := range entries {
			if entry.IsDir() || !licenseFile.MatchString(entry.Name()) || strings.HasSuffix(entry.Name(), ".go") {
				continue
			}
			file := filepath.Join(folder, entry.Name())
			text, err := os.ReadFile(file)
			if err != nil {
				return err
			}
			n[module+": "+filepath.ToSlash(file[len(root)+1:])], found = string(text), true
		}
	}
	if !found {
		return fmt.Errorf("%s has no license file, so it may not be distributed", module)
	}
	return nil
}

// addVendored adds the licenses of the JavaScript libraries in a folder. Each library has its license in its first
// comment.
func (n notices) addVendored(folder string) error {
	files, err := filepath.Glob(folder + "/*.mjs")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		comment, _, _ := strings.Cut(string(text), "*/")
		license, ok := strings.CutPrefix(comment, "/*!")
		if !ok {
			return fmt.Errorf("%s does not begin with its license in a /*! comment", file)
		}
		n[filepath.Base(file)] = license
	}
	return err
}

func (n notices) write(folder string) error {
	var out strings.Builder
	out.WriteString("tabraft contains the following software of others, under these licenses.\n")
	for _, name := range slices.Sorted(maps.Keys(n)) {
		fmt.Fprintf(&out, "\n%s\n%s\n\n%s\n", strings.Repeat("=", 80), name, strings.Trim(n[name], "\r\n"))
	}
	return writeFile(filepath.Join(folder, noticesFile), out.String())
}
