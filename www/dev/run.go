package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
)

// run serves the first page as soon as it can, and builds the other pages meanwhile. The server is built with the tag
// live, so it rereads www/dist each time the site is repacked.
func run(sh *shell) error {
	first := !exists(quickSite.stamp())
	programs := []string{"./signaling/cmd/tabraft"}
	if first { // a small build of www/cmd/pack, without brotli and the manual, compiles sooner
		programs = append(programs, "./www/cmd/pack")
	}
	if err := sh.buildLive("build/run/", programs...); err != nil {
		return err
	}
	later := slices.DeleteFunc(slices.Clone(pageFiles), sh.upToDate)
	var err error
	switch {
	case first:
		err = sh.run(executable("build/run/pack", runtime.GOOS), sh.packArguments(later, "-fast")...)
	case len(later) > 0:
		err = sh.packWithout(later)
	default:
		err = sh.build(sh.anySite())
	}
	if err != nil {
		return err
	}

	background := *sh
	var stop context.CancelFunc
	background.ctx, stop = context.WithCancel(sh.ctx)
	return runConcurrently(func() error {
		defer stop()
		return sh.serveLive()
	}, func() error {
		background.buildRest(later)
		return nil
	})
}

// develop serves the site, while www/cmd/pack rebuilds it after every change.
func develop(sh *shell) error {
	if err := sh.buildLive("build/run/", "./signaling/cmd/tabraft"); err != nil {
		return err
	}
	err := cmp.Or(sh.build(pageFiles...), sh.run("go", "build", "-o", toolPath("pack"), "./www/cmd/pack"))
	// Other targets must not take these pages, which reload themselves, for the finished site.
	if err := cmp.Or(err, writeFile(quickSite.stamp(), "incomplete\n")); err != nil {
		return err
	}
	watch := sh.command(toolPath("pack"), sh.packArguments(nil, "-watch")...)
	watch.Stdout = nil
	pipe, err := watch.StdoutPipe()
	if err := cmp.Or(err, watch.Start()); err != nil {
		return err
	}
	defer watch.Wait()
	defer watch.Process.Kill()
	reports := bufio.NewReader(pipe)
	if _, err := reports.ReadString('\n'); err != nil { // wait for the first build
		return errReported
	}
	go reports.WriteTo(sh.out)
	return sh.serveLive()
}

func (sh *shell) serveLive() error {
	return sh.serve(executable("build/run/tabraft", runtime.GOOS), "serve", "-addr", setting("ADDR", ":8080"))
}

// buildLive builds what the first page needs: tab.wasm, and the given programs. The programs are built with the tag
// live and written to folder.
func (sh *shell) buildLive(folder string, programs ...string) error {
	tags := "live"
	if os.Getenv("TABRAFT_BUS") != "" {
		tags += ",bus"
	}
	if exists(folder) {
		sh.say("building the server")
	} else {
		sh.say("building the server (up to a minute the first time)")
	}
	return runConcurrently(func() error { return sh.build(tabProgram) }, func() error {
		return sh.run("go", append([]string{"build", "-tags", tags, "-ldflags=-s -w", "-o", folder}, programs...)...)
	})
}

// packWithout packs the site without the artifacts in later. Pages that need those artifacts get a placeholder.
func (sh *shell) packWithout(later []*artifact) error {
	if err := writeFile(quickSite.stamp(), "incomplete\n"); err != nil {
		return err
	}
	return sh.run("go", append([]string{"run", "./www/cmd/pack"}, sh.packArguments(later, "-fast")...)...)
}

// buildRest builds the remaining artifacts at low priority. After each one it repacks the site and reports what is
// ready.
func (sh *shell) buildRest(later []*artifact) {
	var log bytes.Buffer
	quiet := *sh
	quiet.out, quiet.err, quiet.nice = &log, &log, true
	if len(later) > 0 {
		sh.say("tabraft: the other pages are being built; the first time, the lab takes some minutes")
	}
	var err error
	for i, a := range later {
		if err = quiet.build(a); err == nil && i+1 < len(later) {
			err = quiet.packWithout(later[i+1:])
		}
		if err != nil {
			break
		}
		if a == stageProgram {
			sh.say("tabraft: the lessons and the manual are ready")
		}
	}
	if err == nil {
		err = quiet.build(sh.anySite())
	}
	// If the lab does not support this Go version, raft/lab/tool/compiler writes the reason in place of the lab's
	// files.
	lab, _ := os.ReadFile("build/lab.json")
	switch {
	case sh.ctx.Err() != nil:
	case err != nil:
		sh.say("%s%v\ntabraft: some pages could not be built", log.String(), err)
	case !strings.HasPrefix(string(lab), "{"):
		sh.say("%s", lab)
	case len(later) > 0:
		sh.say("tabraft: the lab is ready, and so are all other pages")
	}
}

// serve runs a server until it ends or this program is interrupted.
func (sh *shell) serve(server string, args ...string) error {
	c := sh.command(server, args...)
	// Ctrl-C reaches the server directly, and a second signal would cut its graceful shutdown short. Only a SIGTERM,
	// which was sent to this program alone, is passed on.
	c.Cancel = func() error {
		if strings.Contains(context.Cause(sh.ctx).Error(), os.Interrupt.String()) {
			return nil
		}
		return c.Process.Signal(syscall.SIGTERM)
	}
	err := c.Run()
	switch exit := (*exec.ExitError)(nil); {
	case sh.ctx.Err() != nil:
		return nil
	case errors.As(err, &exit):
		return errReported
	}
	return err
}
