package main

import (
	"context"
	"errors"
	"os"

	"tabraft/raft/lab/tool/toolchain"
)

// vetPatches vets each set of patches for the platform on which it is used. It uses the same flags as the real builds,
// in order to share their build cache.
func vetPatches(ctx context.Context) error {
	check := func(open func(context.Context, string, string) (*toolchain.Source, error), target string,
		flags ...string) error {
		temp, err := os.MkdirTemp("", "tabraft-vet-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(temp)
		source, err := open(ctx, ".", temp)
		if err == nil {
			err = source.SetTarget(target)
		}
		if err != nil {
			return err
		}
		return source.Vet(ctx, flags...)
	}
	return errors.Join(
		check(toolchain.ForCourses, ""),
		check(toolchain.ForRafts, toolchain.SandboxTarget),
		check(toolchain.ForRafts, "js/wasm"),
		check(openCompiler, "js/wasm", noPGO, noInlining))
}
