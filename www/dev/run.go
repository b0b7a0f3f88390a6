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

// runFolder has the server and the site of `make run` and `make dev`. They must not write to www/dist, which a target
// in another terminal may be embedding.
const runFolder = "build/run/"

var runSite = site("run", runFolder+"site", "packing the site", liveFlags(runFolder)...)

// liveFlags returns the flags with which www/dev/pack writes the site for a server in a folder of buildLive.
func liveFlags(folder string) []string {
	return []string{"-fast", "-out", folder + "site", "-cache", folder + "cache"}
}

// run serves the first page as soon as it can, and builds the other pages meanwhile. The server is built with the tag
// live, so it rereads the site each time that is repacked.
func run(sh *shell) error {
	first := !exists(runSite.stamp())
	programs := []string{liveServer()}
	if first { // a small build of www/dev/pack, without brotli and the manual, compiles sooner
		programs = append(programs, packTool)
	}
	if err := sh.buildLive(runFolder, tabProgram, programs...); err != nil {
		return err
	}
	later := slices.DeleteFunc(slices.Clone(pageFiles), sh.upToDate)
	var err error
	switch {
	case first:
		err = sh.packFirstPage(runFolder, pageFiles, later)
	case len(later) > 0:
		err = sh.packWithout(later)
	default:
		err = sh.build(runSite)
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
	if err := sh.buildLive(runFolder, tabProgram, liveServer()); err != nil {
		return err
	}
	err := cmp.Or(sh.build(pageFiles...), sh.run("go", "build", "-o", toolPath("pack"), packTool))
	// `make run` must not take these pages, which reload themselves, for the finished site.
	if err := cmp.Or(err, writeFile(runSite.stamp(), "incomplete\n")); err != nil {
		return err
	}
	watch := sh.command(toolPath("pack"), sh.packArguments(pageFiles, nil, "-watch", "-out", runFolder+"site")...)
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
	return sh.serve(executable(runFolder+"tabraft", runtime.GOOS), "serve", "-addr", setting("ADDR", ":8080"))
}

// liveServer returns the smallest main package that can serve the pages with this environment's settings.
func liveServer() string {
	if os.Getenv("TABRAFT_BUS") != "" {
		return "./signaling/cmd/tabraft"
	}
	return "./www/dev/tabraft"
}

// buildLive builds what the first page needs: tab.wasm, and the given programs. The programs are built with the tag
// live and written to folder.
func (sh *shell) buildLive(folder string, tab *artifact, programs ...string) error {
	if exists(folder) {
		sh.say("building the server")
	} else {
		sh.say("building the server (up to a minute the first time)")
	}
	return runConcurrently(func() error { return sh.build(tab) }, func() error {
		return sh.run("go", append([]string{"build", "-tags", "live", "-ldflags=-s -w", "-o", folder}, programs...)...)
	})
}

// packFirstPage packs the site with the small www/dev/pack that buildLive has written to a folder.
func (sh *shell) packFirstPage(folder string, files, later []*artifact) error {
	return sh.run(executable(folder+"pack", runtime.GOOS), sh.packArguments(files, later, liveFlags(folder)...)...)
}

// packWithout packs the site without the artifacts in later. Pages that need those artifacts get a placeholder.
func (sh *shell) packWithout(later []*artifact) error {
	if err := writeFile(runSite.stamp(), "incomplete\n"); err != nil {
		return err
	}
	return sh.pack(later, liveFlags(runFolder)...)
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
		err = sh.inBackground(func(sh *shell) error { return sh.build(runSite) })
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
