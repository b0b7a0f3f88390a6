package docs

import (
	"fmt"
	"go/constant"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
)

// limitsPage fills in the template reference/limits.tmpl, in which a placeholder such as {bytes raft/kv MaxKey} stands
// for the value of a constant. Values are read from the source code, because most limits are unexported or in
// TypeScript.
func limitsPage(t *testing.T) string {
	reference := regexp.MustCompile(`\{(bytes|count|time) (\S+) (\w+)\}`)
	page := strings.Replace(doctest.Read(t, "www/docs/reference/limits.tmpl"), "\n", "\n\n"+generatedMark+"\n", 1)
	return reference.ReplaceAllStringFunc(page, func(text string) string {
		m := reference.FindStringSubmatch(text)
		return format(m[1], constantIn(t, m[2], m[3]))
	})
}

var durations = strings.NewReplacer("time.Millisecond", "1e6", "time.Second", "1e9", "time.Minute", "60e9",
	"time.Hour", "3600e9")

// constantIn returns the value of the named constant in a folder's source files. It fails the test unless the name has
// exactly one definition.
func constantIn(t *testing.T, folder, name string) int64 {
	files, err := filepath.Glob(filepath.Join(doctest.Root(t), folder, "*.[gt][os]"))
	must.Succeed(t, err)
	assignment := regexp.MustCompile(`(?m)^\s*(?:export )?(?:const |c\.|set\(&c\.)?` + name + `\s*[=:,] +([^;,)/\r\n]+)`)
	var values []int64
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") || strings.HasSuffix(file, ".test.ts") {
			continue
		}
		source, err := os.ReadFile(file)
		must.Succeed(t, err)
		for _, m := range assignment.FindAllSubmatch(source, -1) {
			result, err := types.Eval(token.NewFileSet(), nil, token.NoPos, durations.Replace(string(m[1])))
			if err == nil && result.Value != nil {
				value, _ := constant.Int64Val(constant.ToInt(result.Value))
				values = append(values, value)
			}
		}
	}
	if len(values) != 1 {
		t.Fatalf("%s has %d constants named %s; correct www/docs/reference/limits.tmpl, then run: go generate ./www/docs",
			folder, len(values), name)
	}
	return values[0]
}

func format(kind string, n int64) string {
	type unit struct {
		size int64
		name string
	}
	units := map[string][]unit{
		"count": {{1, ""}},
		"bytes": {{1 << 30, " GiB"}, {1 << 20, " MiB"}, {1 << 10, " KiB"}, {1, " bytes"}},
		"time":  {{int64(time.Minute), " min"}, {int64(time.Second), " s"}, {int64(time.Millisecond), " ms"}},
	}
	for _, u := range units[kind] {
		if n%u.size == 0 {
			digits := strconv.FormatInt(n/u.size, 10)
			for i := len(digits) - 3; i > 0; i -= 3 {
				digits = digits[:i] + "," + digits[i:]
			}
			return digits + u.name
		}
	}
	return fmt.Sprint(time.Duration(n))
}
