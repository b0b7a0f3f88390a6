//go:build !live

package cli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/harness/toolchain"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/submission"
)

// labCommands are the subcommands of `tabraft lab`.
var labCommands = []command{
	{"new", "make a module for your own Raft", labNew},
	{"run", "run the tests of the lab on your Raft", labRun},
	{"serve", "serve a page that runs the tests, and your Raft across tabs", labServe},
	{"grade", "grade a folder of submissions", labGrade},
}

// runLab is `tabraft lab`.
func runLab(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	return choose(ctx, "tabraft lab", labCommands, labUsage, args, stdout, stderr)
}

func labUsage(w io.Writer) {
	fmt.Fprint(w, "The Raft lab of MIT 6.824 (now 6.5840) and Princeton COS-418: bring your own Raft.\n\nUsage: tabraft lab COMMAND [FLAGS] FOLDER\n\n")
	for _, c := range labCommands {
		fmt.Fprintf(w, "  %-5s %s\n", c.name, c.summary)
	}
	fmt.Fprint(w, "\ntabraft lab new -h, and so on, tell more.\n")
}

const labNewAbout = `Make a Go module for your own Raft in a new folder: with the beginnings of one, or, by
-from, with the one that you wrote for the course, in whichever year's checkout it is. -from also takes a
key/value service, with the Raft below it.`

// labNew is `tabraft lab new`.
func labNew(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	flags := newFlags("lab new", labNewAbout)
	from := flags.String("from", "", "`folder` of a Raft in the course's checkout, as ~/6.5840/src/raft1, or a file or link that lab run takes, too")
	dir := ""
	if status, ok := parseFlags(flags, args, &dir, stdout, stderr); !ok {
		return status
	}
	var work *submission.Work
	var err error
	if *from == "" {
		err = builder.New(dir)
	} else {
		work, err = builder.NewFrom(ctx, dir, *from)
	}
	if err != nil {
		fmt.Fprintf(stderr, "tabraft lab new: %v\n", err)
		if errors.Is(err, builder.ErrNotEmpty) {
			fmt.Fprintln(stderr, "Name a folder that does not exist yet, or is empty.")
		}
		return exitFailed
	}
	goTest := toolchain.Before(ctx) + "go test"
	if work == nil {
		fmt.Fprintf(stdout, "%[1]s is ready. Write your Raft in %[1]s/raft.go; then\n", dir)
	} else {
		what := "Raft"
		service := submission.ServiceIn(os.DirFS(dir), ".") != ""
		if service {
			what = "service"
		}
		fmt.Fprintf(stdout, "%s has the %s of %s now.\n", dir, what, shellWord(*from))
		tellWork(stdout, work)
		if service {
			fmt.Fprintf(stdout, "\n  cd %[1]s && %[2]s\n\nruns its tests. From here,\n\n  tabraft lab run -count 20 %[1]s\n\n"+
				"runs each of them twenty times over all cores.\n", shellWord(dir), goTest)
			return exitOK
		}
		fmt.Fprintln(stdout, "Now")
	}
	fmt.Fprintf(stdout, `
  cd %[1]s && %[2]s -run 3A

runs part A of the tests, and 3B, 3C, 3D the others (2A to 2D, as the parts were called until
2023, work as well). From here,

  tabraft lab run -count 100 %[1]s

runs all of them a hundred times over all cores.
`, shellWord(dir), goTest)
	return exitOK
}

// tellsFlag adds the flag that says how much students see.
func tellsFlag(flags *flag.FlagSet, plan *disclosure.Plan) {
	flags.Func("tells", "how much students see: result, seed, diagram, rule or everything, each with all before it. More "+
		"can open on a `day`: result,diagram:2027-02-10,everything:2027-02-17", func(text string) (err error) {
		*plan, err = disclosure.Parse(text, time.Local)
		return err
	})
}

// tellWork prints which files of an imported Raft were left out, and what the student has to change
// by hand.
func tellWork(w io.Writer, work *submission.Work) {
	if len(work.Omitted) > 0 {
		fmt.Fprintf(w, "Left out, since the lab has its own: %s.\n", strings.Join(work.Omitted, ", "))
	}
	for _, text := range work.Advice {
		fmt.Fprintln(w, "Note:", text)
	}
}

// shellWord returns an argument as people can write it again in a shell. A link with a whole Raft is
// too long for that.
func shellWord(arg string) string {
	const longest = 500
	switch {
	case len(arg) > longest:
		return "LINK"
	case strings.ContainsAny(arg, " \t&#;|<>()$`*?[]!'\"\\"):
		return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
	}
	return arg
}
