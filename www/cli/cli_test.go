package cli

import (
	"strings"
	"testing"

	"tabraft/www/internal/clitest"
)

func TestCommandLine(t *testing.T) {
	for line, want := range map[string]struct {
		status         int
		stdout, stderr string // expected substrings; empty if nothing may be printed
	}{
		"":                             {2, "", "Usage: tabraft COMMAND"},
		"help":                         {0, "serve", ""},
		"--help":                       {0, "serve", ""},
		"help help":                    {0, "serve", ""},
		"help serve":                   {0, "-addr", ""},
		"serve -h":                     {0, "turn:host:port", ""},
		"help peer":                    {0, "tabraft peer [FLAGS]\n", ""},
		"lab new -h":                   {0, "tabraft lab new [FLAGS] FOLDER\n", ""},
		"lab run -h":                   {0, "tabraft lab run [FLAGS] [FOLDER]\n", ""},
		"lab serve -h":                 {0, "tabraft lab serve [FLAGS] FOLDER\n", ""},
		"lab grade -h":                 {0, "tabraft lab grade [FLAGS] FOLDER\n", ""},
		"help sing":                    {2, "", `no command "sing"`},
		"version":                      {0, "tabraft ", ""},
		"sing":                         {2, "", `no command "sing"; tabraft help`},
		"serve now":                    {2, "", `unexpected argument "now"`},
		"serve -port 80":               {2, "", "-port"},
		"serve -log xml":               {2, "", "use text or json"},
		"serve -ice http://x":          {2, "", "stun"},
		"serve -ice turn:u:p@h":        {2, "", "omit the user and password"},
		"serve -ice turn:h":            {1, "", "-turn-secret"},
		"serve -turn -ice turn:h":      {1, "", "-turn-secret"},
		"serve -trusted-proxy nginx":   {2, "", "write for example 127.0.0.1"},
		"serve -ice stun:h:1,turn:":    {2, "", "host is missing"},
		"serve -origin raft.test":      {2, "", "write for example https://you.github.io"},
		"serve -origin http://a/b":     {2, "", "without a path"},
		"serve -tls-cert a.pem":        {1, "", "needs both -tls-cert and -tls-key"},
		"serve -tls-cert a -tls-key b": {1, "", clitest.NoSuchFile},
		"serve -addr localhost":        {1, "", "for example -addr :8081"},
		"serve -addr :http-alt-not":    {1, "", "cannot listen"},
		"serve -addr :99999":           {1, "", "cannot listen"},
		"serve -addr 127.0.0.1:0":      {0, "tabraft: open http://localhost:", "shutting down"},
		"serve -addr 127.0.0.1:0 -bus nats://127.0.0.1:1":                             {0, "tabraft: open http://localhost:", "no NATS server can be reached"},
		"serve -addr http://localhost:0/":                                             {0, "tabraft: open http://localhost:", "shutting down"},
		"serve -addr 0 -log json":                                                     {0, "tabraft: open http://localhost:", `"msg":"shutting down"`},
		"serve -addr 127.0.0.1:0 -ice turn:h:444 -turn-secret s":                      {0, "tabraft: open http://localhost:", "use 443, 80, 53"},
		"serve -addr 127.0.0.1:0 -ice stun:h:4,stun:i:2 -ice turn:h:3 -turn-secret s": {0, "tabraft: open http://localhost:", "shutting down"},
	} {
		got := clitest.RunOnce(Run, strings.Fields(line)...)
		if got.Status != want.status || !clitest.Occurs(want.stdout, got.Stdout) || !clitest.Occurs(want.stderr, got.Stderr) {
			t.Errorf("tabraft %s: status %d\nstdout: %s\nstderr: %s", line, got.Status, got.Stdout, got.Stderr)
		}
	}
}

// Each flag can be set in the environment. The command line takes precedence.
func TestFlagsFromTheEnvironment(t *testing.T) {
	const link = "http://localhost:8080/#room=a"
	for line, want := range map[string]string{
		"TABRAFT_ADDR=nonsense serve":                      `-addr "nonsense" is not host:port`,
		"PORT=99999 serve":                                 `cannot listen on -addr ":99999"`,
		"PORT=99999 TABRAFT_ADDR=127.0.0.1:0 serve":        "shutting down",
		"TABRAFT_ADDR=nonsense serve -addr 127.0.0.1:0":    "shutting down",
		"TABRAFT_TLS_CERT=a.pem serve":                     "needs both",
		"TABRAFT_TLS_KEY=a.pem serve":                      "needs both",
		"TABRAFT_ORIGIN=here serve":                        `TABRAFT_ORIGIN="here" in the environment: "here" is not an origin`,
		"TABRAFT_ICE=here serve":                           "stun",
		"TABRAFT_LOG=xml serve":                            "use text or json",
		"TABRAFT_V=perhaps serve":                          "TABRAFT_V",
		"TABRAFT_ORIGIN=here lab serve .":                  "is not an origin",
		"TABRAFT_ROOM=" + link + " peer":                   "the link has no key",
		"TABRAFT_REMOVE_AFTER=soon peer":                   "TABRAFT_REMOVE_AFTER",
		"TABRAFT_REMOVE_AFTER=soon peer -remove-after 10s": "-room is missing",
	} {
		t.Run(line, func(t *testing.T) {
			args := strings.Fields(line)
			for strings.Contains(args[0], "=") {
				name, value, _ := strings.Cut(args[0], "=")
				t.Setenv(name, value)
				args = args[1:]
			}
			if got := clitest.RunOnce(Run, args...); !strings.Contains(got.Stderr, want) {
				t.Errorf("status %d, %s%s", got.Status, got.Stdout, got.Stderr)
			}
		})
	}
}
