package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"

	"github.com/evanw/esbuild/pkg/api"
)

// "The module" here means the JavaScript library, which the site serves as tabraft.js and the npm package contains. The
// Worker's script is inlined as a string, so the library loads only one other file, tab.wasm.
const (
	moduleSource  = "client/tabraft.module.ts"
	moduleTypes   = "tabraft.d.ts"
	moduleProgram = "tab.wasm"
)

// moduleWorker lists the files that are joined into the script of the library's Worker.
var moduleWorker = []string{"wasm_exec.js", "client/server.worker.ts"}

// addModule adds the module and its types. signal is the address of the signaling server relative to
// the module, or empty.
func (a *assets) addModule(src, signal string) error {
	types, err := os.ReadFile(filepath.Join(src, "client/api.ts")) // api.ts serves as the declaration file
	if err != nil {
		return err
	}
	worker := ""
	for _, name := range moduleWorker {
		worker += string(a.pieces[name].raw) + "\n"
	}
	define := make(map[string]string)
	for name, text := range map[string]string{"PROGRAM": "./" + a.pieces[moduleProgram].target, "WORKER": worker,
		"SIGNAL": signal} {
		quoted, err := json.Marshal(text)
		if err != nil {
			return err
		}
		define[name] = string(quoted)
	}
	a.names = append(a.names, moduleSource, moduleTypes)
	a.pieces[moduleTypes] = &siteFile{source: moduleTypes, target: moduleTypes, raw: types}
	return a.bundle(src, []string{moduleSource}, api.BuildOptions{Format: api.FormatESModule, Define: define})
}

// runPackage writes the files of the npm package.
func runPackage(o options) error {
	a, err := readAssets(o, nil)
	if err != nil {
		return err
	}
	a.pieces[moduleProgram].target = moduleProgram
	if err := a.addModule(o.src, ""); err != nil {
		return err
	}
	pieces := []*siteFile{a.pieces[moduleSource], a.pieces[moduleTypes], a.pieces[moduleProgram]}
	react, err := a.reactModule(o.src)
	if err != nil {
		return err
	}
	testing, err := a.testingModule(o.src)
	if err != nil {
		return err
	}
	return write(o.out, slices.Concat(pieces, react, testing), true)
}

// reactModule returns the files of tabraft/react.
func (a *assets) reactModule(src string) ([]*siteFile, error) {
	const source = "client/react/hooks.ts"
	options := api.BuildOptions{Format: api.FormatESModule, External: []string{"react", "tabraft"},
		Define: map[string]string{"PROGRAM": `"./` + moduleProgram + `"`}}
	if err := a.bundle(src, []string{source}, options); err != nil {
		return nil, err
	}
	types, err := os.ReadFile(filepath.Join(src, "client/react/generated.d.ts"))
	return []*siteFile{
		{source: source, target: "react.js", raw: a.pieces[source].raw},
		{source: "react.d.ts", target: "react.d.ts", raw: types},
	}, err
}

// testingModule returns the files of tabraft/testing, which runs the program in Node.
func (a *assets) testingModule(src string) ([]*siteFile, error) {
	const source = "client/testing.ts"
	runtime, err := json.Marshal(string(a.pieces["wasm_exec.js"].raw))
	if err != nil {
		return nil, err
	}
	options := api.BuildOptions{Format: api.FormatESModule, Platform: api.PlatformNode,
		Define: map[string]string{"RUNTIME": string(runtime)}}
	if err := a.bundle(src, []string{source}, options); err != nil {
		return nil, err
	}
	types, err := os.ReadFile(filepath.Join(src, "client/testing-api.ts"))
	types = bytes.Replace(types, []byte(`"./api"`), []byte(`"./tabraft.js"`), 1)
	return []*siteFile{
		{source: source, target: "testing.js", raw: a.pieces[source].raw},
		{source: "testing.d.ts", target: "testing.d.ts", raw: types},
	}, err
}
