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
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
)

// labCommands are the subcommands of `tabraft lab`.
var labCommands = []command{
	{"new", "create a Go module for your own Raft", labNew},
	{"run", "test your Raft or key/value service", labRun},
	{"serve", "serve a page that runs the tests, and your Raft across tabs", labServe},
	{"grade", "grade a folder of submissions", labGrade},
}

// runLab is `tabraft lab`.
func runLab(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	return runSubcommand(ctx, "tabraft lab", labCommands, labUsage, args, stdout, stderr)
}

func labUsage(w io.Writer) {
	fmt.Fprint(w, "The Raft lab of MIT 6.824 (now 6.5840) and Princeton COS-418: bring your own Raft.\n\n"+
		"Usage: tabraft lab COMMAND [FLAGS] FOLDER\n\n")
	for _, c := range labCommands {
		fmt.Fprintf(w, "  %-5s %s\n", c.name, c.summary)
	}
	fmt.Fprint(w, "\nRun tabraft lab COMMAND -h for details.\n")
}

const labNewAbout = `Create a Go module for your own Raft in a new folder. It starts from a skeleton or, with
-from, from the Raft in a course's checkout of any year. -from also imports a key/value service together with its Raft,
and a saved myraft.txtar with all of its parts.`

// labNew is `tabraft lab new`.
func labNew(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	flags := newFlags("lab new", labNewAbout)
	from := flags.String("from", "",
		"`folder` of a Raft in a course's checkout, such as ~/6.5840/src/raft1, or an archive or link")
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
	if err := toolchain.Check(ctx); err != nil {
		fmt.Fprintln(stderr, err)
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
		fmt.Fprintf(stdout, "Imported the %s from %s into %s.\n", what, shellWord(*from), dir)
		printImportNotes(stdout, work)
		for _, folder := range work.Services {
			fmt.Fprintf(stdout, "Its service %s is in the folder of that name, where go test runs its tests.\n", folder)
		}
		if service {
			fmt.Fprintf(stdout, "\n  cd %[1]s && %[2]s\n\nruns its tests. From here,\n\n  tabraft lab run -count 20 %[1]s\n\n"+
				"runs each of them twenty times on all cores.\n", shellWord(dir), goTest)
			return exitOK
		}
		fmt.Fprintln(stdout, "To test it:")
	}
	fmt.Fprintf(stdout, `
  cd %[1]s && %[2]s -run 3A

runs part A of the tests, and 3B, 3C, 3D the others (2A to 2D, as the parts were called until
2023, work as well). From here,

  tabraft lab run -count 100 %[1]s

runs all of them a hundred times on all cores.
`, shellWord(dir), goTest)
	return exitOK
}

// discloseFlag adds the flag -disclose, which limits the details that students see.
func discloseFlag(flags *flag.FlagSet, plan *disclosure.Plan) {
	flags.Func("disclose", "the `level` of detail that students see: result, seed, diagram, rule or everything, each "+
		"including those before it; a level can start on a date: result,diagram:2027-02-10,everything:2027-02-17",
		func(text string) (err error) {
			*plan, err = disclosure.Parse(text, time.Local)
			return err
		})
	deprecatedAlias(flags, "tells", "disclose")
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

// shellWord quotes an argument for a shell. A very long argument, which is a link with a Raft's source code in it, is
// replaced with a placeholder.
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
