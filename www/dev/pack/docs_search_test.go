//go:build !live

package main

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/evanw/esbuild/pkg/api"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// questions are queries as readers type them. If an edit of the manual displaces an answer, use the reader's word in
// the section that answers, or in its heading.
var questions = []struct {
	query  string
	answer string // a section's address below docs/, or a page's if any of its sections will do
	within int    // the worst acceptable position; Enter opens the first result
}{
	{"how do I build figure 8", "learn/lessons/#the-playground", 1},
	{"how do I rewind", "learn/lessons/#pause-and-rewind", 1},
	{"does it work offline", "learn/lessons/#work-offline", 1},
	{"reset my progress", "learn/lessons/#your-progress", 1},
	{"split brain", "learn/glossary/#split-brain", 1},
	{"RaftScope", "learn/lessons/#the-playground", 1},
	{"what do the colors mean", "learn/lessons/#reading-the-pictures", 3},
	{"how do I drop a message", "learn/lessons/#the-playground", 1},
	{"what is a term", "learn/glossary/#term", 1},
	{"my test fails only sometimes", "labs/failures/#find-rare-bugs", 1},
	{"how do I submit my lab", "labs/start/#hand-in-your-work", 1},
	{"can I embed the simulator in my slides", "teach/lecture/#with-the-simulator", 1},
	{"how do students join my class", "teach/class/", 1},
	{"export grades to Canvas", "teach/platforms/", 3},
	{"detect plagiarism", "teach/grading/#check-authorship", 1},
	{"how do I back up a cluster", "operate/cluster/#back-up-and-restore", 1},
	{"does it work in Safari", "reference/platforms/#browsers", 3},
	{"running behind nginx", "operate/deployment/#behind-a-proxy", 1},
	{"host the site", "operate/hosting/", 1},
	{"how do I pause the simulation", "learn/lessons/#pause-and-rewind", 1},
	{"can I use my own editor", "labs/start/#in-your-own-editor", 1},
	{"how do I show a network partition in a lecture", "teach/lecture/", 1},
	{"how many weeks does the course take", "teach/course/#a-semester", 1},
	{"how do I run a quiz", "teach/class/#quizzes", 1},
	{"what student data is stored", "reference/class/#privacy", 1},
	{"how is this different from etcd", "build/comparison/", 1},
	{"prometheus metrics", "operate/deployment/#monitoring", 1},
	{"my disk is full", "operate/troubleshooting/#running", 3},
}

func TestSearchAnswersReadersQuestions(t *testing.T) {
	var queries []string
	for _, q := range questions {
		queries = append(queries, q.query)
	}
	results := searchManual(t, queries)
	for _, q := range questions {
		found := results[q.query]
		found = found[:min(q.within, len(found))]
		answers := func(address string) bool { return address == q.answer || strings.HasPrefix(address, q.answer+"#") }
		if !slices.ContainsFunc(found, answers) {
			t.Errorf("%q finds %v, but not %s", q.query, found, q.answer)
		}
	}
}

// searchManual runs the page's ranking in Node on the real manual. It returns each query's results, best first, as
// addresses below docs/.
func searchManual(t *testing.T, queries []string) (results map[string][]string) {
	t.Helper()
	if _, err := exec.LookPath("node"); err != nil {
		tier.Missing(t, "Node")
	}
	pages, err := findManual("../../docs")
	must.Succeed(t, err)
	index, err := pages[len(pages)-1].(searchIndex).render(templateContext{})
	must.Succeed(t, err)
	ranking := api.Build(api.BuildOptions{EntryPoints: []string{"../../src/manual/ranking.ts"}, Bundle: true,
		GlobalName: "ranking"})
	if len(ranking.Errors) > 0 {
		t.Fatal(ranking.Errors[0].Text)
	}
	node := exec.Command("node", append([]string{"-"}, queries...)...)
	node.Stdin = strings.NewReader(fmt.Sprintf(`%s
		const sections = %s;
		const find = (query) => ranking.rank(sections, ranking.patternsOf(query)).slice(0, 10)
			.map(({ address }) => address.replace("docs/", ""));
		console.log(JSON.stringify(Object.fromEntries(process.argv.slice(2).map((query) => [query, find(query)]))));`,
		ranking.OutputFiles[0].Contents, index))
	var stderr strings.Builder
	node.Stderr = &stderr
	output, err := node.Output()
	if err != nil {
		t.Fatalf("node: %v\n%s", err, &stderr)
	}
	must.Succeed(t, json.Unmarshal(output, &results))
	return results
}
