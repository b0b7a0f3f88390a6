package submission

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// raftAt and serviceAt return a small package in txtar form, which imports the given packages.
func raftAt(folder string, imports ...string) string {
	return packageText(folder+"/raft.go", "raft", imports) + "type Raft int\n\nfunc Make() {}\n"
}

func serviceAt(folder string, imports ...string) string {
	return packageText(folder+"/server.go", "kvraft", imports) +
		"func (*KVServer) Get(args, reply *int) { *reply = 1 }\n\n" +
		"func MakeClerk() {}\n\nfunc StartKVServer(me int) {}\n"
}

func packageText(file, name string, imports []string) string {
	text := fmt.Sprintf("-- %s --\npackage %s\n\n", strings.TrimPrefix(file, "./"), name)
	for _, at := range imports {
		text += fmt.Sprintf("import %q\n", at)
	}
	return text
}

func TestPackagesHaveTheirRootsAndRafts(t *testing.T) {
	const labrpc = "-- src/labrpc/labrpc.go --\npackage labrpc\n"
	for name, c := range map[string]struct{ files, want string }{
		"the page": {
			raftAt(".") + serviceAt("kvraft", "myraft"),
			"Raft . in .; kvraft kvraft in . on .",
		},
		"the page, in another module": {
			"-- go.mod --\nmodule notes\n" + raftAt("week/10") + serviceAt("week/10/kvraft", "myraft"),
			"Raft week/10 in .; kvraft week/10/kvraft in week/10 on week/10",
		},
		"lab new -from a service": {
			"-- go.mod --\nmodule mine\n" + raftAt("raft") + serviceAt(".", "mine/raft"),
			"kvraft . in . on raft; Raft raft in .",
		},
		"two folders of a checkout": {
			raftAt("raft", "6.5840/labrpc") + serviceAt("kvraft", "6.5840/labrpc", "6.5840/raft"),
			"kvraft kvraft in . on raft; Raft raft in raft",
		},
		"a second Raft that the service imports": {
			labrpc + raftAt("src/raft") + raftAt("src/raft2") + serviceAt("src/kvraft", "../labrpc", "../raft2"),
			"kvraft src/kvraft in src on src/raft2; Raft src/raft in src; Raft src/raft2 in src",
		},
		"a module per package": {
			labrpc + "-- src/raft/go.mod --\nmodule raft\nrequire labrpc v0.0.0\nreplace labrpc => ../labrpc\n" +
				raftAt("src/raft", "labrpc"),
			"Raft src/raft in src",
		},
		"a module of lab new inside such a checkout": {
			labrpc + "-- src/labrpc/go.mod --\nmodule labrpc\n-- src/mine/go.mod --\nmodule mine\n" +
				raftAt("src/mine", "tabraft/raft/lab/labrpc"),
			"Raft src/mine in src/mine",
		},
		"a folder that is named like a standard or a required package": {
			"-- go.mod --\nmodule mine\nrequire example.org/raft v1.0.0\n" + raftAt("rand") + raftAt("raft") +
				serviceAt("kvraft", "math/rand", "example.org/raft"),
			"kvraft kvraft in . on ; Raft raft in .; Raft rand in .",
		},
		"a service whose first function lacks its brace": {
			raftAt(".") + strings.Replace(serviceAt("kvraft", "myraft"), "= 1 }", "= 1", 1),
			"Raft . in .; kvraft kvraft in . on .",
		},
	} {
		var got []string
		for _, p := range Packages(unpack(t, c.files)) {
			if p.Kind == "" {
				got = append(got, fmt.Sprintf("Raft %s in %s", p.Folder, p.Root))
			} else {
				got = append(got, fmt.Sprintf("%s %s in %s on %s", p.Kind, p.Folder, p.Root, p.Raft))
			}
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%s: %q\nwant %s", name, got, c.want)
		}
	}
}

func TestImportNamesEachPartThatItLeavesOut(t *testing.T) {
	starter := strings.Replace(serviceAt("src/untouched", "../raft"), "{ *reply = 1 }", "{}", 1)
	files := unpack(t, "-- src/labrpc/labrpc.go --\npackage labrpc\n"+raftAt("src/raft", "../labrpc")+starter+
		serviceAt("src/earlier", "../raft")+serviceAt("src/kvraft", "../raft")+
		strings.Replace(serviceAt("src/kvsrv"), "me int", "", 1))
	found, err := Find(files, ".")
	must.Succeed(t, err)
	forPage, err := found.ImportForPage()
	must.Succeed(t, err)
	forEditor, err := found.ImportForEditor("mine")
	must.Succeed(t, err)
	for want, w := range map[string]*Work{
		"src/earlier src/kvsrv": forPage, "src/earlier src/kvraft src/kvsrv": forEditor,
	} {
		named := slices.DeleteFunc(strings.Fields(strings.Join(w.Advice, " ")), func(word string) bool {
			return !strings.HasPrefix(word, "src/")
		})
		if strings.Join(named, " ") != want || len(w.Advice) != 1 {
			t.Errorf("%q, want one note about %s", w.Advice, want)
		}
	}
	if forPage.Folders["kvraft"] != "src/kvraft" {
		t.Errorf("the page gets %v", forPage.Folders)
	}
}

func TestStandardFoldersAreComplete(t *testing.T) {
	tier.Lab(t)
	list := exec.CommandContext(t.Context(), "go", "list", "std")
	list.Stderr = os.Stderr
	all, err := list.Output()
	must.Succeed(t, err)
	for _, at := range strings.Fields(string(all)) {
		if first, _, _ := strings.Cut(at, "/"); first != "internal" && first != "vendor" &&
			!slices.Contains(standardFolders, first) {
			t.Errorf("standardFolders lacks %s", first)
		}
	}
}
