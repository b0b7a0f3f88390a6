package e2e

import (
	"fmt"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// surroundings declares what the manual's excerpts leave to the reader.
const surroundings = `import type { Definition, Tabraft } from "tabraft"
	declare global {
		let cluster: Tabraft
		const signal: string, assert: { equal(a: unknown, b: unknown): void }
		const definition: Definition<{ price: number }, { price: number }>
		const notice: HTMLElement, continueButton: HTMLElement, newGameButton: HTMLElement
		function print(job: Response, fence: number): Promise<void>
		function poll(signal: AbortSignal): Promise<void>
	}`

// errorCodes matches on the code of each error that the API hands out.
const errorCodes = `import { useCluster, useMachine } from "tabraft/react"
	const machine = cluster.machine("auction", definition)
	const codes: (string | undefined)[] = [
		machine.error?.code, useCluster("")[2]?.code, useMachine("auction", definition)[2]?.code]
	machine.subscribe(() => {}, (error) => codes.push(error.code))
	machine.subscribe(() => {}, (error: Error) => codes.push(error.message))
	// @ts-expect-error: a misspelled code
	codes.push(machine.error?.code === "outdatet" ? "" : "")`

// annotations are those that machines.md asks for, and one that React's own types need.
var annotations = strings.NewReplacer(
	"const definition =", `const definition: import("tabraft").Definition<any, any> =`,
	"const rules =", `const rules: import("tabraft").Definition<any, any> =`,
	"const options =", `const options: import("tabraft").Options =`,
	`querySelector("main")`, `querySelector("main")!`,
)

// Older projects use the resolution "node", which ignores the package's "exports".
func TestTypesResolveAsInOlderProjects(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	p := projectWith(t, archive(t), "typescript", "@types")
	p.write("main.ts", `export { join } from "tabraft"
		export { useMachine } from "tabraft/react"
		export { createRoom } from "tabraft/testing"`)
	p.run("node", "node_modules/typescript/bin/tsc", "--noEmit", "--strict", "--target", "es2022", "--types", "react",
		"--moduleResolution", "node", "main.ts")
}

func TestManualCompilesInANewTypeScriptProject(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	compileManual(t, "../node_modules/typescript")
}

func TestManualCompilesInTypeScript7(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	compileManual(t, "../../build/frameworks/node_modules/typescript7")
}

// compileManual compiles each script of the guides that uses tabraft, with the TypeScript in a folder. Only the guides
// for frameworks define functions and components of their own, whose parameters the reader annotates.
func compileManual(t *testing.T, typescript string) {
	p := projectWith(t, archive(t), "@types")
	p.write("surroundings.d.ts", surroundings)
	p.write("codes.ts", errorCodes)
	for i, b := range doctest.All(t) {
		isScript := slices.Contains([]string{"js", "jsx", "ts"}, b.Language)
		isOfGuide := b.File == "README.md" || path.Dir(b.File) == "www/docs/build"
		if !isScript || !isOfGuide || !regexp.MustCompile(`"tabraft|cluster\.`).MatchString(b.Code) {
			continue
		}
		name := fmt.Sprint(strings.TrimSuffix(path.Base(b.File), ".md"), i, ".ts")
		switch {
		case strings.Contains(b.Code, "export const Room ="): // other blocks import these two
			name = "Room.tsx"
		case strings.HasPrefix(b.Code, "// lists.js"):
			name = "lists.tsx"
		case b.Language == "jsx" || path.Base(b.File) == "routers.md":
			name += "x"
		}
		p.write(name, annotations.Replace(b.Code))
	}
	for _, example := range []string{"recovery.jsx", "vue/open-list.js"} {
		p.write(path.Base(example)+".tsx", annotations.Replace(doctest.Read(t, "www/examples/"+example)))
	}
	tsc, err := filepath.Abs(typescript + "/bin/tsc")
	must.Succeed(t, err)
	p.run("node", tsc, "--init")
	compile := exec.Command("node", tsc, "--noEmit")
	compile.Dir = p.folder
	out, err := compile.CombinedOutput()
	implicitAny := regexp.MustCompile(`(?m)^\S+\.tsx\(.*: error TS70\d\d: .* implicitly has .*\n`)
	if rest := implicitAny.ReplaceAll(out, nil); len(rest) > 0 || !implicitAny.Match(out) && err != nil {
		t.Errorf("tsc: %v\n%s", err, rest)
	}
}
