package main

// The lines of offered.txt for the output that scripts and monitoring read.

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/www/cli"
)

// metricNames returns the metrics of Go servers and of `tabraft serve`. It reads the sources, because a server omits
// some metrics in some states. The tests of those packages request them from running servers.
func metricNames(t *testing.T) (lines []string) {
	metric := regexp.MustCompile(`(?:write\("|# TYPE )((?:tabraft|go)_\w+)`)
	for owner, dir := range map[string]string{"raft/server": "raft/server", "serve": "www/cli"} {
		names, err := filepath.Glob(filepath.Join("../../..", dir, "*.go"))
		must.Succeed(t, err)
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			text, err := os.ReadFile(name)
			must.Succeed(t, err)
			for _, m := range metric.FindAllStringSubmatch(string(text), -1) {
				lines = append(lines, "metric "+owner+": "+m[1])
			}
		}
	}
	return lines
}

// exitStatuses runs command lines that succeed, that fail and that are wrong, and returns their exit statuses.
func exitStatuses(t *testing.T) (lines []string) {
	missing := filepath.Join(t.TempDir(), "missing")
	for _, line := range []string{
		"help", "version", "sim -seeds 1 -steps 100",
		"sim -replay MISSING", "lab run MISSING", "lab grade MISSING",
		"unknown", "serve -unknown", "peer -room @MISSING", "lab run -unknown",
	} {
		args := strings.Fields(line)
		for i := range args {
			args[i] = strings.Replace(args[i], "MISSING", missing, 1)
		}
		status := cli.Run(t.Context(), args, io.Discard, io.Discard)
		lines = append(lines, fmt.Sprintf("exit %d: tabraft %s", status, line))
	}
	return lines
}

// addJSONFields adds a line for each field in the JSON of a struct, at any depth. A line names the field after the
// key of its object, which is parent, so that Go's types can be renamed.
func addJSONFields(lines map[string]bool, output, parent string, object reflect.Type) {
	for _, field := range reflect.VisibleFields(object) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		// `lab run -json` makes no recording; only the lab's page gets one.
		if !field.IsExported() || field.Anonymous && name == "" || name == "-" || name == "recording" {
			continue
		}
		name = cmp.Or(name, field.Name)
		kind, element := jsonKind(field.Type)
		if line := fmt.Sprintf("json %s: %s.%s %s", output, parent, name, kind); !lines[line] {
			lines[line] = true
			if element != nil {
				addJSONFields(lines, output, name, element)
			}
		}
	}
}

// jsonKind describes the JSON of a type, such as "array of number". It also returns the struct in it, if there is one.
func jsonKind(of reflect.Type) (kind string, element reflect.Type) {
	if of.Implements(reflect.TypeFor[json.Marshaler]()) {
		return "custom", nil
	}
	switch of.Kind() {
	case reflect.Pointer:
		return jsonKind(of.Elem())
	case reflect.Slice, reflect.Array:
		kind, element = jsonKind(of.Elem())
		return "array of " + kind, element
	case reflect.Map:
		kind, element = jsonKind(of.Elem())
		return "map of " + kind, element
	case reflect.Struct:
		return "object", of
	case reflect.String, reflect.Bool, reflect.Interface:
		return of.Kind().String(), nil
	}
	return "number", nil
}
