// Package lab implements `tabraft lab`. lab.go has `lab new`, and the files run*.go, serve.go and grade*.go have the
// commands of those names.
package lab

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/harness/shell"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/grade/sandbox"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/www/internal/command"
)

// labCommands are the subcommands of `tabraft lab`.
var labCommands = []command.Command{
	{Name: "new", Summary: "create a Go module for your own Raft", Run: labNew},
	{Name: "run", Summary: "test your Raft or key/value service", Run: labRun},
	{Name: "serve", Summary: "serve a page that runs the tests, and your Raft across tabs", Run: labServe},
	{Name: "grade", Summary: "grade a folder of submissions", Run: labGrade},
}

// Run is `tabraft lab`.
func Run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	return command.Dispatch(ctx, "tabraft lab", labCommands, labUsage, args, stdout, stderr)
}

// RunSandbox is the subprocess in which package grade runs untrusted code.
func RunSandbox(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	if err := sandbox.Main(ctx, args, os.Stdin, stdout); err != nil {
		fmt.Fprintln(stderr, err)
		return command.ExitFailed
	}
	return command.ExitOK
}

func labUsage(w io.Writer) {
	fmt.Fprint(w, "The Raft lab of MIT 6.824 (now 6.5840) and Princeton COS-418: bring your own Raft.\n\n"+
		"Usage: tabraft lab COMMAND [FLAGS] FOLDER\n\n")
	for _, c := range labCommands {
		fmt.Fprintf(w, "  %-5s %s\n", c.Name, c.Summary)
	}
	fmt.Fprint(w, "\nRun tabraft lab COMMAND -h for details.\n")
}

const labNewAbout = `Create a Go module for your own Raft in a new folder. It starts from a skeleton or, with
-from, from the Raft in a course's checkout of any year. -from also imports a key/value service together with its Raft,
and a saved myraft.txtar with all of its parts.`

// labNew is `tabraft lab new`.
func labNew(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	flags := command.NewFlags("lab new", labNewAbout)
	from := flags.String("from", "",
		"`folder` of a Raft in a course's checkout, such as ~/6.5840/src/raft1, or an archive or link")
	dir := ""
	if status, ok := command.ParseFlags(flags, args, &dir, stdout, stderr); !ok {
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
		return command.ExitFailed
	}
	if err := toolchain.Check(ctx); err != nil {
		fmt.Fprintln(stderr, err)
	}
	isService := submission.ServiceIn(os.DirFS(dir), ".") != ""
	if work == nil {
		fmt.Fprintf(stdout, "%s is ready. Write your Raft in %s.\n", dir, filepath.Join(dir, "raft.go"))
	} else {
		what := "Raft"
		if isService {
			what = "service"
		}
		fmt.Fprintf(stdout, "Imported the %s from %s into %s.\n", what, shell.Line(*from), dir)
		printImportNotes(stdout, work)
		for _, folder := range work.Services {
			fmt.Fprintf(stdout, "Its service %s is in the folder of that name, with its tests.\n", folder)
		}
	}
	printFirstCommands(stdout, dir, isService, toolchain.GoTestWorks(ctx))
	return command.ExitOK
}

// printFirstCommands says how to test a new module. The commands are meant to be pasted one after another.
func printFirstCommands(w io.Writer, dir string, isService, goTestWorks bool) {
	test, folder := "go test", ""
	if !goTestWorks {
		test, folder = "tabraft lab run", " ." // it selects a release of Go, and ignores the user's settings
	}
	fmt.Fprintf(w, "To test it:\n\n  %s\n", shell.Line("cd", dir))
	if isService {
		fmt.Fprintf(w, "  %s%s\n\nTo run each test twenty times on all cores:\n\n  tabraft lab run -count 20 .\n",
			test, folder)
		return
	}
	fmt.Fprintf(w, `  %s -run 3A%s

That runs part A of the tests, and 3B, 3C, 3D run the others (2A to 2D, as the parts were called
until 2023, work as well). To run all of them a hundred times on all cores:

  tabraft lab run -count 100 .
`, test, folder)
}

// discloseFlag adds the flag -disclose, which limits the details that students see.
func discloseFlag(flags *flag.FlagSet, plan *disclosure.Plan) {
	flags.Func("disclose", "the `level` of detail that students see: result, seed, diagram, rule or everything, each "+
		"including those before it; a level can start on a date: result,diagram:2027-02-10,everything:2027-02-17",
		func(text string) (err error) {
			*plan, err = disclosure.Parse(text, time.Local)
			return err
		})
}

// printImportNotes prints the files that an import left out, and the changes that the student must make by hand.
func printImportNotes(w io.Writer, work *submission.Work) {
	if len(work.Omitted) > 0 {
		fmt.Fprintf(w, "Left out, since the lab has its own: %s.\n", strings.Join(work.Omitted, ", "))
	}
	for _, text := range work.Advice {
		fmt.Fprintln(w, "Note:", text)
	}
}
