package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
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
	if first { // a small build of www/dev/pack, without brotli and the manual, compiles sooner
		programs = append(programs, packTool)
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

// develop serves the site, while www/dev/pack rebuilds it after every change.
func develop(sh *shell) error {
	if err := sh.buildLive("build/run/", "./signaling/cmd/tabraft"); err != nil {
		return err
	}
	err := cmp.Or(sh.build(pageFiles...), sh.run("go", "build", "-o", toolPath("pack"), packTool))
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
	return sh.run("go", append([]string{"run", packTool}, sh.packArguments(later, "-fast")...)...)
}

// A milestone is a set of artifacts that completes some pages. Its chains are built concurrently, because each leaves a
// core idle while it links, or compiles a package that all others need. Chains must not share packages, which would be
// compiled twice.
type milestone struct {
	chains [][]*artifact
	ready  string
}

// milestones are in the order in which `make run` reaches them. The remaining pageFiles follow.
var milestones = []milestone{
	{[][]*artifact{{stageProgram}}, "the lessons and the manual are ready"},
	{[][]*artifact{{labFiles, labCompiler}, {labPackages}}, "the lab is ready"},
}

// buildRest builds the artifacts in later, and reports which pages are ready.
func (sh *shell) buildRest(later []*artifact) {
	if len(later) > 0 {
		sh.say("tabraft: the other pages are being built; the first time, the lab takes some minutes")
	}
	err := sh.reachMilestones(later)
	if err == nil {
		err = sh.inBackground(func(sh *shell) error { return sh.build(sh.anySite()) })
	}
	switch why := whyNoLab(); {
	case sh.ctx.Err() != nil:
	case err != nil:
		sh.say("%v\ntabraft: some pages could not be built", err)
	case why != "":
		sh.say("%s", why)
	case len(later) > 0:
		sh.say("tabraft: all pages are ready")
	}
}

// reachMilestones builds the milestones that have an artifact in later, and repacks the site after each.
func (sh *shell) reachMilestones(later []*artifact) error {
	for _, m := range milestones {
		own, before := slices.Concat(m.chains...), len(later)
		later = slices.DeleteFunc(slices.Clone(later), func(a *artifact) bool { return slices.Contains(own, a) })
		if len(later) == before {
			continue
		}
		var jobs []func() error
		for _, chain := range m.chains {
			jobs = append(jobs, func() error {
				return sh.inBackground(func(sh *shell) error { return sh.build(chain...) })
			})
		}
		if err := runConcurrently(jobs...); err != nil || len(later) == 0 {
			return err
		}
		if err := sh.inBackground(func(sh *shell) error { return sh.packWithout(later) }); err != nil {
			return err
		}
		if !slices.Contains(own, labPackages) || whyNoLab() == "" {
			sh.say("tabraft: %s", m.ready)
		}
	}
	return nil
}

// inBackground runs a step at low priority. Its output appears only in its error.
func (sh shell) inBackground(step func(*shell) error) error {
	var log bytes.Buffer
	sh.out, sh.err, sh.nice = &log, &log, true
	if err := step(&sh); err != nil {
		return fmt.Errorf("%s%w", log.String(), err)
	}
	return nil
}

// whyNoLab returns the reason that raft/lab/tool/compiler writes in place of the lab's files if it does not support
// this Go version, or "".
func whyNoLab() string {
	lab, _ := os.ReadFile("build/lab.json")
	if bytes.HasPrefix(lab, []byte("{")) {
		return ""
	}
	return string(lab)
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
