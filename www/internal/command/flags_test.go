package command

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// Flags accept the forms that people type, and those that Windows, Docker and web pages produce.
func TestFlagsAcceptLenientValues(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"addr", "127.0.0.1:8340 ", "127.0.0.1:8340"},
		{"addr", `"127.0.0.1:8340"`, "127.0.0.1:8340"},
		{"addr", "the teachers'", "the teachers'"},
		{"addr", "“my raft”", "my raft"},
		{"v", "yes", "true"},
		{"v", "On", "true"},
		{"v", "TRUE ", "true"},
		{"v", "1", "true"},
		{"v", "no", "false"},
		{"v", "off", "false"},
		{"v", "perhaps", "write yes or no"},
		{"count", " 100", "100"},
		{"count", "many", "write a whole number, such as 100"},
		{"after", "60", "1m0s"},
		{"after", "90s", "1m30s"},
		{"after", "5 min", "5m0s"},
		{"after", "1 hour 30 minutes", "1h30m0s"},
		{"after", "0", "0s"},
		{"after", "off", "0s"},
		{"after", "soon", "write a duration, such as 90s or 5m, or 0"},
	} {
		for _, args := range [][]string{nil, {"-" + c.name + "=" + c.text}, {"--" + c.name, c.text}, {"–" + c.name, c.text}} {
			if len(args) == 2 && (c.text == "1" || c.text == "perhaps") {
				continue // as separate arguments, these are not read as the value of -v
			}
			t.Setenv(envName(c.name), c.text)
			if args != nil {
				t.Setenv(envName(c.name), "")
			}
			flags := NewFlags("test", "")
			flags.String("addr", "", "")
			flags.Bool("v", false, "")
			flags.Int("count", 5, "")
			flags.Duration("after", time.Hour, "")
			var out, problem strings.Builder
			ParseFlags(flags, args, nil, &out, &problem)
			if got := flags.Lookup(c.name).Value.String(); got != c.want && !strings.Contains(problem.String(), c.want) {
				t.Errorf("%s=%q, %q: %s, %s", envName(c.name), c.text, args, got, problem.String())
			}
		}
	}
}

func TestTildeInAPathIsTheHomeFolder(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("USERPROFILE", home)
	t.Chdir(t.TempDir())
	must.Succeed(t, os.MkdirAll(filepath.Join("~", "old"), 0o777))
	flags := NewFlags("test", "")
	out, data := flags.String("o", "", "a `folder`"), flags.String("data", "", "a `directory`")
	secret := flags.String("secret", "", "a `secret`")
	ParseFlags(flags, []string{"-o=~/new/", "-data=~/old", "-secret=~/new"}, nil, io.Discard, io.Discard)
	if *out != filepath.Join(home, "new") || *data != "~/old" || *secret != "~/new" {
		t.Errorf("the values are %q, %q and %q", *out, *data, *secret)
	}
}
