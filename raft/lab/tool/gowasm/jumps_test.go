package gowasm

import (
	"bytes"
	"context"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// Additional WebAssembly opcodes for this test's programs.
const (
	typeSection   = 1
	exportSection = 7

	opI64Const = 0x42
	opI32Add   = 0x6a
	opI32And   = 0x71
	opI64Add   = 0x7c
	opI64Mul   = 0x7e
	opI64ShrU  = 0x88
	opI32Wrap  = 0xa7
)

// A randomFunction builds a function with the structure of compiled Go code, and with random jumps. The function hashes
// the path that it takes into global 0, partly by way of its locals. It returns when global 1 has counted down to 0.
type randomFunction struct {
	*rand.Rand
	code   []byte
	places int // the number of jump targets
	depth  int // the number of open blocks inside Go's dispatch loop
}

// locals is the number of a random function's i64 locals. They start at index 2, after the parameter and one f64 local.
const locals = 3

func (f *randomFunction) add(code ...byte) { f.code = append(f.code, code...) }

func (f *randomFunction) make() []byte {
	blocks := 1 + f.IntN(6)
	var table []byte // several targets can lead to one block
	for block := range blocks {
		for range 1 + f.IntN(2) {
			table = append(table, byte(block))
		}
	}
	f.places, f.depth = len(table), blocks
	f.add(2, 1, typeF64, locals, typeI64, opLoop, noResult)
	f.add(bytes.Repeat([]byte{opBlock, noResult}, blocks)...)
	f.add(opLocalGet, 0, opBrTable, byte(len(table)-1))
	f.add(table...)
	for range blocks {
		f.add(opEnd)
		f.depth--
		f.statements(3)
	}
	f.add(opEnd, opUnreachable, opEnd)
	return f.code
}

func (f *randomFunction) statements(most int) {
	f.add(opGlobalGet, 0, opI64Const, 31, opI64Mul, opI64Const, byte(f.IntN(64)), opI64Add, opGlobalSet, 0)
	for range f.IntN(3) {
		if local := byte(2 + f.IntN(locals)); f.IntN(2) == 0 {
			f.add(opGlobalGet, 0, opLocalSet, local)
		} else {
			f.add(opGlobalGet, 0, opLocalGet, local, opI64Add, opGlobalSet, 0)
		}
	}
	f.add(opGlobalGet, 1, opI32Const, 0x7f, opI32Add, opGlobalSet, 1, opGlobalGet, 1, opI32Eqz, opIf, noResult, opI32Const,
		byte(f.IntN(2)), opReturn, opEnd)
	for range f.IntN(most + 1) {
		switch f.IntN(5) {
		case 0:
			f.jump()
		case 1:
			f.add(opBlock, noResult)
			f.inside(most)
		default:
			f.add(opGlobalGet, 0, opI64Const, byte(f.IntN(40)), opI64ShrU, opI32Wrap, opI32Const, 1, opI32And, opIf, noResult)
			f.inside(most)
		}
	}
}

// inside emits random contents for a block that was just opened, and then the block's end.
func (f *randomFunction) inside(most int) {
	f.depth++
	if f.IntN(3) == 0 {
		f.statements(most - 1)
	}
	if f.IntN(4) > 0 {
		f.jump()
	}
	f.depth--
	f.add(opEnd)
}

func (f *randomFunction) jump() {
	f.add(opI32Const, byte(f.IntN(f.places)), opLocalSet, 0, opBr, byte(f.depth))
}

// walk runs a program's function from the jump target start. It returns the function's result (2 if it reached
// "unreachable") and the final values of both globals.
func walk(t *testing.T, machine wazero.Runtime, sections []section, start uint64) [3]uint64 {
	t.Helper()
	program := []byte(Magic)
	for _, s := range sections {
		program = appendSized(append(program, s.id), s.content)
	}
	ctx := t.Context()
	m, err := machine.InstantiateWithConfig(ctx, program, wazero.NewModuleConfig().WithName(""))
	if err != nil {
		t.Fatalf("%v: %x", err, program)
	}
	defer m.Close(ctx)
	got, err := m.ExportedFunction("f").Call(ctx, api.EncodeI32(int32(start)))
	if err != nil && !bytes.Contains([]byte(err.Error()), []byte("unreachable")) {
		t.Fatalf("%v: %x", err, program)
	}
	return [3]uint64{append(got, 2)[0], m.ExportedGlobal("a").Get(), m.ExportedGlobal("b").Get()}
}

// alone returns a program with globals 0 and 1 and a single function, which takes a jump target.
func alone(function []byte) []section {
	return []section{
		{typeSection, []byte("\x01\x60\x01\x7f\x01\x7f")},
		{functionSection, []byte{1, 0}},
		{globalSection, []byte("\x02\x7e\x01\x42\x07\x0b\x7f\x01\x41\xff\x00\x0b")}, // initially 7 and 127
		{exportSection, []byte("\x03\x01f\x00\x00\x01a\x03\x00\x01b\x03\x01")},
		{codeSection, appendSized([]byte{1}, function)},
	}
}

// A function takes the same path before and after its jumps become branches.
func TestBranchesOfRandomFunctions(t *testing.T) {
	machine := wazero.NewRuntimeWithConfig(t.Context(), wazero.NewRuntimeConfigInterpreter())
	defer machine.Close(context.Background())
	shorter := 0
	for seed := range uint64(2000) {
		f := randomFunction{Rand: rand.New(rand.NewPCG(seed, 0))}
		function := f.make()
		rewritten, err := rewriteJumps(function, seed%2 == 1)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if len(rewritten) < len(function)+5*int(seed%2) { // directEntry adds five bytes
			shorter++
		}
		start := uint64(f.IntN(f.places))
		want, got := walk(t, machine, alone(function), start), walk(t, machine, alone(rewritten), start)
		if got != want {
			t.Fatalf("seed %d: %d instead of %d\n%x\n%x", seed, got, want, function, rewritten)
		}
	}
	if shorter < 1000 {
		t.Errorf("only %d functions have plain branches", shorter)
	}
}

// A function that is split into parts takes the same path, and keeps its locals.
func TestPartsOfRandomFunctions(t *testing.T) {
	machine := wazero.NewRuntimeWithConfig(t.Context(), wazero.NewRuntimeConfigInterpreter())
	defer machine.Close(context.Background())
	taken := 0
	for seed := range uint64(2000) {
		f := randomFunction{Rand: rand.New(rand.NewPCG(seed, 1))}
		function := f.make()
		parts := alone(function)
		if err := splitLargeFunctions(parts, 1+f.IntN(100)); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		code := &parts[len(parts)-1]
		if code.content[0] > 1 {
			taken++
		}
		var err error
		if code.content, err = rewriteAllJumps(code.content, false); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		start := uint64(f.IntN(f.places))
		if want, got := walk(t, machine, alone(function), start), walk(t, machine, parts, start); got != want {
			t.Fatalf("seed %d: %d instead of %d\n%x\n%x", seed, got, want, function, code.content)
		}
	}
	if taken < 1000 {
		t.Errorf("only %d functions were taken apart", taken)
	}
}

// The Raft core still passes its transcript tests after ForBrowser has split its large functions and rewritten its
// jumps.
func TestCoreInParts(t *testing.T) {
	tier.Lab(t)
	node, err := exec.LookPath("node")
	if err != nil {
		tier.Missing(t, "Node")
	}
	ctx, program := t.Context(), filepath.Join(t.TempDir(), "raft.wasm")
	build := toolchain.Command(ctx, "../../..", "test", "-c", "-vet=off", "-trimpath",
		"-gcflags=all=-dwarf=false", "-o", program)
	build.Env = append(build.Env, "GOOS=js", "GOARCH=wasm")
	if _, err := toolchain.Output(ctx, build); err != nil {
		t.Fatal(err)
	}
	linked, err := os.ReadFile(program)
	must.Succeed(t, err)
	rewritten, err := ForBrowser(linked, true)
	must.Succeed(t, err)
	must.Succeed(t, os.WriteFile(program, rewritten, 0o644))
	goroot, err := toolchain.Output(ctx, toolchain.Command(ctx, ".", "env", "GOROOT"))
	must.Succeed(t, err)
	tests := exec.CommandContext(ctx, node, "--stack-size=8192",
		filepath.Join(strings.TrimSpace(string(goroot)), "lib", "wasm", "wasm_exec_node.js"),
		program, "-test.run=^TestTranscripts$", "-test.v")
	// Pass only PATH, because Go's WebAssembly loader cannot handle a large environment.
	tests.Dir, tests.Env = "../../..", []string{"PATH=" + os.Getenv("PATH")}
	if said, err := tests.CombinedOutput(); err != nil || !bytes.Contains(said, []byte("--- PASS: TestTranscripts")) {
		t.Errorf("%v\n%s", err, said)
	}
}
