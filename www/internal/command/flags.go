package command

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// NewFlags returns a flag set that prints nothing itself, because ParseFlags prints the errors and the help.
func NewFlags(name, about string) *flag.FlagSet {
	flags := flag.NewFlagSet(name, flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.Usage = func() { fmt.Fprintf(flags.Output(), "%s\n\n", about) }
	return flags
}

// printHelp prints what a command does, and its flags. folder is as for ParseFlags.
func printHelp(w io.Writer, flags *flag.FlagSet, folder *string) {
	flags.SetOutput(w)
	flags.Usage()
	operands := "[FLAGS]"
	if folder != nil && *folder == "" {
		operands += " FOLDER"
	} else if folder != nil {
		operands += " [FOLDER]"
	}
	fmt.Fprintf(w, "Usage: tabraft %s %s\n\n", flags.Name(), operands)
	flags.PrintDefaults()
	example := ""
	flags.VisitAll(func(f *flag.Flag) { example = cmp.Or(example, f.Name) })
	if example != "" {
		fmt.Fprintf(w, "\nEach flag can also be set in the environment, such as %s for -%s.\n",
			envName(example), example)
	}
}

// ParseFlags parses a command line. If folder is not nil, it gets the one folder that the command line names, before or
// after the flags. That is optional if *folder has a default. If ok is false, help or a usage error has been printed,
// and the command should exit with the given status.
func ParseFlags(flags *flag.FlagSet, args []string, folder *string, stdout, stderr io.Writer) (status int, ok bool) {
	var others []string
	err := parse(flags, args)
	for err == nil && flags.NArg() > 0 {
		others = append(others, flags.Arg(0))
		err = parse(flags, flags.Args()[1:])
	}
	switch {
	case errors.Is(err, flag.ErrHelp):
		printHelp(stdout, flags, folder)
		return ExitOK, false
	case err != nil:
	case folder == nil && len(others) > 0:
		err = fmt.Errorf("unexpected argument %q", others[0])
	case len(others) > 1, len(others) == 0 && folder != nil && *folder == "":
		err = fmt.Errorf("it takes one folder, %d were named", len(others))
	default:
		err = fromEnvironment(flags)
	}
	if err != nil {
		fmt.Fprintf(stderr, "tabraft %s: %v; tabraft help %[1]s lists the flags\n", flags.Name(), err)
		return ExitUsage, false
	}
	flags.VisitAll(expandTilde)
	if len(others) == 1 {
		*folder = others[0]
	}
	return ExitOK, true
}

// expandTilde replaces the ~ at the beginning of a flag's path by the home folder, which a shell does not do in
// -data=~/log. A path that exists as it is written stays, because it may hold a server's log.
func expandTilde(f *flag.Flag) {
	kind, _ := flag.UnquoteUsage(f)
	rest, hasTilde := strings.CutPrefix(filepath.ToSlash(f.Value.String()), "~/")
	if !hasTilde || !slices.Contains([]string{"file", "folder", "directory"}, kind) {
		return
	}
	home, err := os.UserHomeDir()
	if _, missing := os.Stat(f.Value.String()); err == nil && missing != nil {
		_ = f.Value.Set(filepath.Join(home, rest)) // these flags accept any text
	}
}

// ListVar defines a flag that takes a comma-separated list.
func ListVar[T any](flags *flag.FlagSet, to *[]T, name string, read func(string) (T, error), usage string) {
	flags.Func(name, usage, func(text string) error {
		for part := range strings.SplitSeq(text, ",") {
			value, err := read(strings.TrimSpace(part))
			if err != nil {
				return err
			}
			*to = append(*to, value)
		}
		return nil
	})
}

// envName returns the environment variable for a flag: TABRAFT_TLS_CERT for tls-cert.
func envName(flag string) string {
	return "TABRAFT_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// fromEnvironment reads the flags that the command line did not set from environment variables. PORT, which many
// hosting services set, is used for -addr if TABRAFT_ADDR is not set.
func fromEnvironment(flags *flag.FlagSet) error {
	given := make(map[string]bool)
	flags.Visit(func(f *flag.Flag) { given[f.Name] = true })
	var err error
	flags.VisitAll(func(f *flag.Flag) {
		name := envName(f.Name)
		value := strings.TrimSpace(os.Getenv(name))
		if value == "" && f.Name == "addr" {
			name, value = "PORT", strings.TrimSpace(os.Getenv("PORT"))
		}
		if value == "" || given[f.Name] || err != nil {
			return
		}
		if bad := (lenientValue{f.Value}).Set(value); bad != nil {
			err = fmt.Errorf("%s=%q in the environment: %w", name, value, bad)
		}
	})
	return err
}

// parse parses the flags at the start of a command line, and accepts their values in the forms of lenientValue.
func parse(flags *flag.FlagSet, args []string) error {
	values := map[*flag.Flag]flag.Value{}
	flags.VisitAll(func(f *flag.Flag) { values[f], f.Value = f.Value, lenientValue{f.Value} })
	err := flags.Parse(normalizeArgs(flags, args))
	for f, value := range values { // restore the values, whose types appear in the help
		f.Value = value
	}
	return err
}

// normalizeArgs rewrites a command line for package flag. Word processors and web pages turn a flag's hyphen into a
// dash, and a boolean flag may be followed by its value: -v yes.
func normalizeArgs(flags *flag.FlagSet, args []string) []string {
	args = slices.Clone(args)
	for i := 0; i < len(args); i++ {
		for _, dash := range []string{"–", "—", "−"} {
			if rest, ok := strings.CutPrefix(args[i], dash); ok {
				args[i] = "-" + rest
			}
		}
		name, _, hasValue := strings.Cut(strings.TrimLeft(args[i], "-"), "=")
		f := flags.Lookup(name)
		if !strings.HasPrefix(args[i], "-") || f == nil {
			break // package flag stops or reports an error here
		}
		if hasValue || i+1 == len(args) {
			continue
		}
		if !(lenientValue{f.Value}).IsBoolFlag() {
			i++ // skip the flag's value
		} else if _, ok := boolWords[strings.ToLower(args[i+1])]; ok {
			args[i] += "=" + args[i+1]
			args = slices.Delete(args, i+1, i+2)
		}
	}
	return args
}

// boolWords maps the accepted words to boolean values.
var boolWords = map[string]string{"yes": "true", "on": "true", "true": "true", "no": "false", "off": "false",
	"false": "false"}

// lenientValue is a flag.Value that also accepts surrounding spaces or quotes, yes and no, and durations without a
// unit.
type lenientValue struct{ flag.Value }

// IsBoolFlag tells package flag that the flag needs no value.
func (t lenientValue) IsBoolFlag() bool {
	b, ok := t.Value.(interface{ IsBoolFlag() bool })
	return ok && b.IsBoolFlag()
}

// Set parses a value. Its errors say what to write instead.
func (t lenientValue) Set(text string) error {
	text = unquote(strings.TrimSpace(text))
	getter, ok := t.Value.(flag.Getter)
	if !ok {
		return t.Value.Set(text) // this package's flag types already return helpful errors
	}
	advice := ""
	switch getter.Get().(type) {
	case bool:
		advice = "write yes or no"
		text = cmp.Or(boolWords[strings.ToLower(text)], text)
	case int, uint64:
		advice = "write a whole number, such as 100"
	case time.Duration:
		advice = "write a duration, such as 90s or 5m, or 0"
		text = normalizeDuration(text)
	}
	err := t.Value.Set(text)
	if err != nil && advice != "" {
		return errors.New(advice)
	}
	return err
}

// unquote removes quotes around a value, which some shells and .env files keep.
func unquote(text string) string {
	const quotes = "\"'“”„‘’‚«»"
	if strings.TrimLeft(text, quotes) != text && strings.TrimRight(text, quotes) != text {
		return strings.Trim(text, quotes)
	}
	return text
}

var units = strings.NewReplacer(" ", "", "hours", "h", "hour", "h", "minutes", "m", "minute", "m", "min", "m",
	"seconds", "s", "second", "s", "sec", "s")

// normalizeDuration rewrites a duration for time.ParseDuration. A bare number means seconds, as in the page's
// console.
func normalizeDuration(text string) string {
	if _, err := strconv.ParseFloat(text, 64); err == nil {
		return text + "s"
	}
	if text = strings.ToLower(text); text == "off" || text == "never" {
		return "0"
	}
	return units.Replace(text)
}
