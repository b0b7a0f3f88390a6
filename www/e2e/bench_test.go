package e2e

import (
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft/util/tier"

	"github.com/chromedp/chromedp"
)

const (
	benchStarts   = 3  // fresh browsers in which three tabs are opened
	benchReloads  = 5  // reloads of a tab with a warm cache
	benchFails    = 10 // failovers of each kind
	benchCommands = 500
	benchSeconds  = 4                     // duration of a throughput measurement
	benchCalm     = 20 * time.Millisecond // interval between commands at a low rate
	benchTimeout  = time.Minute
)

// TestBench measures the latencies that users notice, and prints a table from a single run. Results vary by machine and
// over time, so each figure is shown with a baseline: the same work without our programs, measured just before. Times
// in a page use the page's clock. To run one part: -run TestBench/failover.
func TestBench(t *testing.T) {
	tier.Manual(t, os.Getenv("TABRAFT_BENCH") != "", "make bench")
	table := &table{}
	t.Run("size", func(t *testing.T) {
		raw, gzip, brotli := tabProgram(t, startServer(t))
		table.add("tab.wasm raw, gzip, brotli", fmt.Sprintf("%.2f MB, %.2f MB, %.2f MB", raw, gzip, brotli), "brotli at most 1.19 MB")
	})
	t.Run("start", func(t *testing.T) { benchStart(t, startServer(t), table) })
	t.Run("join", func(t *testing.T) { benchJoin(t, startServer(t), table) })
	t.Run("commands", func(t *testing.T) {
		r := startRoom(t, browserOptions{})
		table.name(r.browser)
		raw := benchRaw(t, r.browser, table)
		tabs := r.openTabs(3)
		benchLatency(r, tabs, "new tabs", raw, table)
		benchThroughput(r, tabs, raw, table)
		benchLatency(r, tabs, "the same tabs, optimised by now", raw, table)
		benchHidden(r, tabs, raw, table)
		benchTwo(r, tabs, table)
	})
	t.Run("map", func(t *testing.T) { benchMap(t, table) })
	t.Run("machine", func(t *testing.T) { benchMachine(t, table) })
	t.Run("screen", func(t *testing.T) { benchScreen(t, table) })
	t.Run("failover", func(t *testing.T) { benchFailovers(t, table) })
	t.Run("phones", func(t *testing.T) { benchPhones(t, table) })
	t.Run("room", func(t *testing.T) { benchRoom(t, table) })
	t.Run("lesson", func(t *testing.T) { benchLesson(t, table) })
	t.Run("lab", func(t *testing.T) { benchLab(t, table) })
	if weakPart > 0 {
		t.Run("together", func(t *testing.T) { benchTogether(t, table) })
	}
	t.Run("clone", func(t *testing.T) { benchClone(t, table) })
	fmt.Println(table)
}

// A table has the results of measurements. String returns it as Markdown.
type table struct {
	title string
	rows  [][4]string
}

// name gives the table a title with the browser and the computer.
func (tb *table) name(b *browser) {
	tb.title = fmt.Sprintf("Three tabs in one %s, headless, %s/%s, %d cores", chromiumVersion(b), runtime.GOOS, runtime.GOARCH, runtime.NumCPU())
}

// add adds a row. bound is the figure's baseline, if one was measured.
func (tb *table) add(what, measured, goal string, bound ...string) {
	tb.rows = append(tb.rows, [4]string{what, measured, goal, strings.Join(bound, " ")})
}

func (tb *table) String() string {
	var out strings.Builder
	if weakPart > 0 {
		fmt.Fprintf(&out, "Browsers had %d %% of a core. ", weakPart)
	}
	fmt.Fprintf(&out, "%s\n\n| what | measured | goal | what bounds it |\n|---|---|---|---|\n", tb.title)
	for _, row := range tb.rows {
		fmt.Fprintf(&out, "| %s |\n", strings.Join(row[:], " | "))
	}
	return out.String()
}

func chromiumVersion(b *browser) string {
	tb := b.open(blank)
	defer tb.close()
	var version string
	tb.eval(`navigator.userAgent.match(/Chrome\/(\d+)/)[1]`, &version)
	return "Chromium " + version
}

// watchStart is injected before the page's scripts. It records when the program is up, when it has a role in a cluster,
// and when it sees a leader and three voters, in milliseconds since the navigation began.
const watchStart = `addEventListener("tabraft", () => {
	window.e2eTimes = {up: performance.now()};
	const timer = setInterval(() => {
		const s = tabraft.state();
		if (s.leader && ["leader", "follower"].includes(s.role)) e2eTimes.member ??= performance.now();
		if (e2eTimes.member && s.members.filter((m) => m.voter).length === 3) {
			e2eTimes.three = performance.now();
			clearInterval(timer);
		}
	}, 5);
}, {once: true})`

type startTimes struct{ Up, Member, Three float64 }

// times waits for the times of watchStart. It waits for the time of three voters only if three is
// set.
func (tb *tab) times(three bool) startTimes {
	tb.browser.t.Helper()
	var times startTimes
	waitFor(tb.browser.t, "a tab to start", gatherTimeout, func() error {
		if err := tb.tryEval("window.e2eTimes ?? {}", &times); err != nil {
			return err
		}
		if times.Member == 0 || three && times.Three == 0 {
			return fmt.Errorf("so far %+v", times)
		}
		return nil
	})
	return times
}

// programAlone is a baseline page that loads tab.wasm, compiles it and starts it in a Worker, where it exits for lack
// of a client. No tab can start faster.
const programAlone = `<!doctype html><title>program</title><script type="module">
	const program = WebAssembly.compileStreaming(fetch(%q));
	const worker = new Worker(URL.createObjectURL(new Blob([await (await fetch(%q)).text(), "onmessage = async ({data}) => {" +
		"const go = new Go(); go.exit = () => {}; await go.run(await WebAssembly.instantiate(data, go.importObject)); postMessage(0); }"])));
	worker.onmessage = () => { window.ended = performance.now(); };
	worker.postMessage(await program);
</script>`

// serveAlone serves programAlone with the assets of s, and returns its address.
func serveAlone(t *testing.T, s *server) string {
	t.Helper()
	answer, err := http.Get(s.url)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	index, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	asset := func(name string) string {
		found := regexp.MustCompile(`name="tabraft-` + name + `" content="([^"]+)"`).FindSubmatch(index)
		if found == nil {
			t.Fatalf("the page does not name %s", name)
		}
		return string(found[1])
	}
	site, err := url.Parse(s.url)
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/", httputil.NewSingleHostReverseProxy(site))
	mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprintf(w, programAlone, asset("wasm"), asset("exec"))
	})
	alone := httptest.NewServer(mux)
	t.Cleanup(alone.Close)
	return alone.URL
}

// benchAlone measures how soon programAlone has started the program, in fresh browsers and with a warm
// cache.
func benchAlone(t *testing.T, s *server) (cold, warm string) {
	address := serveAlone(t, s)
	var first, later []float64
	for range benchStarts {
		b := startBrowser(t, browserOptions{})
		tb := b.open(address)
		for i := range 1 + benchReloads {
			var took float64
			waitFor(t, "the program to end", gatherTimeout, func() error {
				if err := tb.tryEval("window.ended ?? 0", &took); err != nil || took > 0 {
					return err
				}
				return errors.New("it runs")
			})
			if i == 0 {
				first = append(first, took)
			} else {
				later = append(later, took)
			}
			tb.reload()
		}
		b.kill()
	}
	const what = " to load, compile and start the program alone"
	return millis(median(first)) + what, millis(median(later)) + what
}

// benchStart opens three tabs in fresh browsers, and reloads one.
func benchStart(t *testing.T, s *server, table *table) {
	coldBound, warmBound := benchAlone(t, s)
	var cold, third, warm, warmMember, coldUse, warmUse []float64
	for range benchStarts {
		b := startBrowser(t, browserOptions{})
		open := func() *tab { return b.openWith(s.url, openOptions{inject: watchStart}) }
		coldUse = append(coldUse, b.processorTime(func() { cold = append(cold, open().times(false).Up) }).Seconds())
		open().times(false)
		last := open()
		third = append(third, last.times(true).Three)
		for range benchReloads {
			warmUse = append(warmUse, b.processorTime(func() {
				last.reload()
				warm = append(warm, last.times(false).Up)
			}).Seconds())
			warmMember = append(warmMember, last.times(true).Member)
		}
		b.kill()
	}
	bound := func(alone string, used []float64) string {
		return fmt.Sprintf("%s; %.1f s of processor time until the tab is a member", alone, median(used))
	}
	table.add("navigation to interactive, cold cache", millis(median(cold)), "0.8 s", bound(coldBound, coldUse))
	table.add("navigation to interactive, warm cache", millis(median(warm)), "0.4 s", bound(warmBound, warmUse))
	table.add("reload to member of the cluster again, warm cache", millis(median(warmMember)), "")
	table.add("third tab's navigation to a leader and three voters", fmt.Sprintf("%s (slowest %s)", millis(median(third)), millis(slices.Max(third))), "under 3 s")
}

// firstCommit joins a room in a page without tabraft, and resolves with the time until the first command
// is committed, in milliseconds.
const firstCommit = `import("../tabraft.js").then(async ({ join }) => {
	const begun = performance.now();
	await (await join()).put("colour", "green");
	return performance.now() - begun;
})`

// benchJoin measures the time until an application's page can write.
func benchJoin(t *testing.T, s *server, table *table) {
	var cold, warm []float64
	for range benchStarts {
		b := startBrowser(t, browserOptions{})
		for _, times := range []*[]float64{&cold, &warm} {
			tb := b.open(s.url + "docs/")
			waitText(t, tb, "h1", "manual", loadTimeout)
			var took float64
			tb.eval(firstCommit, &took)
			*times = append(*times, took)
			tb.close()
		}
		b.kill()
	}
	table.add("join() to the first commit, cold cache", millis(median(cold)), "")
	table.add("join() to the first commit, warm cache", millis(median(warm)), "")
}

// rawTimes are the browser's baseline times. No server in a tab can be faster.
type rawTimes struct {
	trip      float64       // round trip over a data channel, in milliseconds
	one       putTimes      // sequential writes without Raft: see limit
	calm      putTimes      // one every benchCalm
	many      putTimes      // 1,024 in flight
	large     float64       // MB/s of large values from a follower
	largeCost time.Duration // CPU time per MB of large values
}

func (r rawTimes) write() string {
	return millis(r.one.P50) + ", " + millis(r.one.P99) + " without Raft"
}

// benchRaw measures the browser in plain JavaScript.
func benchRaw(t *testing.T, b *browser, table *table) rawTimes {
	url := blankPage(t)
	answerer, offerer := b.open(url), b.open(url)
	for _, tb := range []*tab{answerer, offerer} {
		tb.eval(rawLink, nil)
	}
	answerer.eval("window.opened = link(false).then(() => channel.onmessage = (e) => channel.send(e.data)), true", nil)
	var trips []float64
	err := offerer.evalWithin(benchTimeout, fmt.Sprintf(`link(true).then(async () => {
		const times = [], data = new Uint8Array(100);
		for (let i = 0; i < %d; i++) {
			const start = performance.now();
			await new Promise((done) => { channel.onmessage = done; channel.send(data); });
			times.push(performance.now() - start);
		}
		return times;
	})`, benchCommands), &trips)
	if err != nil {
		t.Fatal(err)
	}
	answerer.close()
	offerer.close()
	limit := startLimit(t, b)
	limit.put(1, benchCommands, 0) // warms up
	one := limit.put(1, benchCommands, 0)
	calm := limit.putCalmly()
	limit.put(1024, 0, 1)
	many := limit.put(1024, 0, benchSeconds)
	large, largeCost := limit.putLarge()
	limit.close()
	table.add("raw data-channel round trip, 100 bytes, p50 and p99", spread(trips), "")
	return rawTimes{median(trips), one, calm, many, large, largeCost}
}

// benchMany defines window.many, which runs a command repeatedly with a given number in flight. It runs for the given
// seconds or, if that is 0, for the given count. With a pause, commands start at least that many milliseconds apart.
const benchMany = `window.many = async (command, outstanding, commands, seconds, pause = 0) => {
	const times = [], failed = {}, began = performance.now();
	let next = 0, done = 0;
	const more = () => seconds ? performance.now() - began < seconds * 1000 : next < commands;
	await Promise.all(Array.from({length: outstanding}, async () => {
		while (more()) {
			const start = performance.now();
			try {
				await command(next++);
				done++;
				times.push(performance.now() - start);
			} catch (e) { failed[e.code] = (failed[e.code] ?? 0) + 1; }
			if (pause > 0) await new Promise((next) => setTimeout(next, start + pause - performance.now()));
		}
	}));
	times.sort((a, b) => a - b);
	const at = (share) => times[Math.min(times.length - 1, Math.floor(times.length * share))] ?? 0;
	return {done, persecond: done / (performance.now() - began) * 1000, p50: at(.5), p99: at(.99), failed};
}, true`

// benchPuts makes window.putMany, which puts values of 100 bytes, and window.getMany.
const benchPuts = benchMany + `,
window.putMany = (...args) => many((i) => tabraft.put("bench-" + i % 1000, "v".repeat(100)), ...args),
window.getMany = (...args) => many((i) => tabraft.get("bench-" + i % 1000), ...args), true`

type putTimes struct {
	Done      int
	PerSecond float64 `json:"persecond"`
	P50, P99  float64
	Failed    map[string]int
	cost      time.Duration // the whole browser's CPU time per command; 0 if unknown
}

// processorTime returns the CPU time that the whole browser used while f ran, if /proc is available.
func (b *browser) processorTime(f func()) time.Duration {
	b.t.Helper()
	used := func() time.Duration {
		return treeTime(processTimes(b.t), chromedp.FromContext(b.ctx).Browser.Process().Pid)
	}
	before := used()
	f()
	return used() - before
}

func (p putTimes) String() string {
	return fmt.Sprintf("%.0f (latency p50 %s, p99 %s)", p.PerSecond, millis(p.P50), millis(p.P99))
}

func (r *room) putMany(tb *tab, outstanding, commands, seconds int) putTimes {
	r.t.Helper()
	return r.many("put", tb, outstanding, commands, seconds, 0)
}

// putCalmly puts a value every benchCalm.
func (r *room) putCalmly(tb *tab) putTimes {
	r.t.Helper()
	return r.many("put", tb, 1, benchCommands, 0, benchCalm)
}

func (r *room) getMany(tb *tab, outstanding, commands, seconds int) putTimes {
	r.t.Helper()
	return r.many("get", tb, outstanding, commands, seconds, 0)
}

func (r *room) many(what string, tb *tab, outstanding, commands, seconds int, pause time.Duration) putTimes {
	r.t.Helper()
	tb.eval(benchPuts, nil)
	var times putTimes
	expression := fmt.Sprintf("%sMany(%d, %d, %d, %d)", what, outstanding, commands, seconds, pause.Milliseconds())
	used := r.browser.processorTime(func() {
		if err := tb.evalWithin(benchTimeout, expression, &times); err != nil {
			r.t.Fatalf("%s: %v", expression, err)
		}
	})
	if len(times.Failed) > 0 {
		r.t.Errorf("%s: failed commands %v", expression, times.Failed)
	}
	times.cost = used / time.Duration(max(times.Done, 1))
	return times
}

// benchLatency measures sequential commands. The result depends on warm-up, because browsers optimize a program only
// after it has run for a while.
func benchLatency(r *room, tabs []*tab, which string, raw rawTimes, table *table) {
	leader := r.waitCluster(3, tabs...)
	for _, c := range []struct {
		who string
		tab *tab
	}{{"leader", leader}, {"follower", except(tabs, leader)[0]}} {
		c.tab.front()
		r.putMany(c.tab, 1, 0, benchSeconds) // warms up
		goal := ""
		if c.tab == leader {
			goal = commitGoal
		}
		table.commits(fmt.Sprintf("commit latency in the %s's tab, 1 outstanding, p50 and p99 (%s)", c.who, which), r.putMany(c.tab, 1, benchCommands, 0), goal, raw)
		if c.tab == leader {
			calm := r.putCalmly(c.tab)
			table.commits(fmt.Sprintf("the same, one every %v", benchCalm), calm, goal, rawTimes{one: raw.calm})
			table.add("processor time of the whole browser for each of these", fmt.Sprintf("%.1f ms", calm.cost.Seconds()*1000), "",
				fmt.Sprintf("%.1f ms without Raft", raw.calm.cost.Seconds()*1000))
		}
		r.getMany(c.tab, 1, 0, 1)
		times := r.getMany(c.tab, 1, benchCommands, 0)
		table.add(fmt.Sprintf("get in the %s's tab, 1 outstanding, p50 and p99 (%s)", c.who, which),
			fmt.Sprintf("%s, %s; %.2f times", millis(times.P50), millis(times.P99), times.P50/raw.trip), "", millis(raw.trip)+" for a round trip")
	}
}

const commitGoal = "1.6 times; p99 2 times"

// commits adds a row with the latency of sequential commands.
func (tb *table) commits(what string, times putTimes, goal string, raw rawTimes) {
	tb.add(what, fmt.Sprintf("%s, %s; %.2f and %.1f times", millis(times.P50), millis(times.P99), times.P50/raw.one.P50, times.P99/raw.one.P99), goal, raw.write())
}

// benchHidden measures the same as benchLatency while no tab is visible. The difference is what drawing
// costs.
func benchHidden(r *room, tabs []*tab, raw rawTimes, table *table) {
	leader := r.waitCluster(3, tabs...)
	cover := r.browser.open(blank)
	cover.front()
	r.putMany(leader, 1, 0, 1)
	table.commits("the same in the leader's tab while it is hidden, and draws nothing", r.putMany(leader, 1, benchCommands, 0), "", raw)
	cover.close()
}

// throughput adds a row for many concurrent commands.
func (tb *table) throughput(what string, times putTimes, goal string, raw rawTimes) {
	tb.add(what, fmt.Sprintf("%v; %.2f times", times, times.PerSecond/raw.many.PerSecond), goal, raw.many.String()+" without Raft")
}

// costs adds a row with the CPU time per command. That bounds the throughput, because the tabs, the browser and its
// network stack share the processors.
func (tb *table) costs(what string, one, many putTimes, raw rawTimes) {
	cost := func(one, many putTimes) string {
		return fmt.Sprintf("%.1f ms, %.3f ms", one.cost.Seconds()*1000, many.cost.Seconds()*1000)
	}
	tb.add(what, cost(one, many), "", cost(raw.one, raw.many)+" without Raft")
}

func benchThroughput(r *room, tabs []*tab, raw rawTimes, table *table) {
	leader := r.waitCluster(3, tabs...)
	leader.front()
	for _, outstanding := range []int{64, 1024} {
		r.putMany(leader, outstanding, 0, benchSeconds) // warms up
		times := r.putMany(leader, outstanding, 0, benchSeconds)
		what := fmt.Sprintf("commits a second, %d outstanding, 100-byte values", outstanding)
		if outstanding == 1024 {
			table.throughput(what, times, "0.75 times", raw)
			table.costs("processor time of the whole browser for a commit, 1 and 1024 outstanding", r.putMany(leader, 1, benchCommands, 0), times, raw)
		} else {
			table.add(what, times.String(), "")
		}
	}
	for _, tb := range []*tab{leader, except(tabs, leader)[0]} {
		tb.front()
		r.getMany(tb, 64, 0, 1)
		times := r.getMany(tb, 64, 0, benchSeconds)
		table.add(fmt.Sprintf("gets a second in the %s's tab, 64 outstanding", map[bool]string{true: "leader", false: "follower"}[tb == leader]),
			times.String(), "")
	}
	benchLarge(r, tabs, raw, table)
	r.waitCluster(3, tabs...)
}

// largeMB is the size of what benchLarge and limit.putLarge write, in MB.
const largeMB = 3 * 100 * 0.065

// benchLarge puts a hundred values of 64 KB at once from a follower's tab, three times.
func benchLarge(r *room, tabs []*tab, raw rawTimes, table *table) {
	leader := r.waitCluster(3, tabs...)
	follower, before := except(tabs, leader)[0], leader.state().Term
	follower.front()
	var failed []string
	began := time.Now()
	err := follower.evalWithin(benchTimeout, `(async () => {
		const failed = [];
		for (const value of ["a", "b", "c"]) {
			const puts = Array.from({length: 100}, (_, i) => tabraft.put("large " + i, value.repeat(65000)));
			failed.push(...(await Promise.allSettled(puts)).flatMap(({reason}) => reason?.code ?? []));
		}
		return failed;
	})()`, &failed)
	if err != nil {
		r.t.Fatal(err)
	}
	speed := largeMB / time.Since(began).Seconds()
	table.add("100 values of 64 KB at once, from a follower's tab", fmt.Sprintf("%.1f MB/s, %d failed, %d new terms", speed, len(failed), leader.state().Term-before),
		"10 MB/s, none failed, no new term",
		fmt.Sprintf("%.1f MB/s without Raft, where each MB takes %.2f s of processor time", raw.large, raw.largeCost.Seconds()))
}

func median(values []float64) float64 { return share(values, .5) }

// share returns a quantile of the values: share(values, .99) is p99.
func share(values []float64, of float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return sorted[min(len(sorted)-1, int(math.Floor(of*float64(len(sorted)))))]
}

func spread(values []float64) string {
	return millis(median(values)) + ", " + millis(share(values, .99))
}

func millis(ms float64) string {
	if ms >= 100 {
		return fmt.Sprintf("%.0f ms", ms)
	}
	return fmt.Sprintf("%.1f ms", ms)
}
