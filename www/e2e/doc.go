// Package e2e tests tabraft end to end: the real server and the real page in real browsers. Most tests run in Chromium,
// driven by its DevTools protocol. Some run in Firefox, driven by WebDriver BiDi, and some in both at once. One runs in
// WebKit, the engine of Safari, driven by WebDriver. The files without _test in their names are the harness:
//
//	network_linux.go  a private network for the whole run, when root
//	internet_linux.go a simulated internet: hosts in separate networks, with latency and loss
//	member_linux.go   `tabraft peer` on such a host, driven by the test
//	process.go        programs that the tests start
//	server.go         `tabraft serve` as a process that can be killed and restarted, and the tests' own sites
//	browser.go        a Chromium with its own profile
//	spare.go          a pool of running browsers that tests reuse
//	tab.go            a tab: evaluate, reload, close, kill its renderer
//	bidi.go           a session of WebDriver BiDi
//	firefox.go        a Firefox with its own profile
//	firefox_tab.go    a tab of a Firefox
//	webkit.go         a WebKit and its tabs
//	webdriver.go      the mouse and the keyboard in Firefox and WebKit
//	grace.go          keeps unplanned elections out of the tests
//	locator.go        the one way to find an element, wait for it and use it; locator.js is its script
//	any_page.go       further actions and checks for any page
//	room_page.go      the first page
//	learn_page.go     the lessons
//	lab_page.go       the lab; lab_editor.go, lab_runs.go and lab_room.go have its editor, its runs and its room
//	lab_student.go    a student's folder, and the command that serves it
//	class_page.go     the pages of a class
//	app_page.go       the applications of the guides and examples
//	api.go            window.tabraft as Go methods, for tabs of any browser
//	cluster.go        checks that tabs agree, and have every acknowledged write
//	room.go           a server, a browser and the tabs of one room
//	wait.go           waits for a condition, with a limit
//	history.go        a record of the clients' commands and their results
//	check.go          checks the history for linearizability and lost writes
//	load.go           clients that use a cluster during a test
//	availability.go   the clients' latencies, errors and outages
//	monitor.go        the roles and terms that every server reported during a test
//	fleet.go          several monitored browsers in one room, under load
//	soak.go           a long run of random faults; soak_faults.go defines them
//	renderer.go       the process of a tab
//	suspend.go        ways to suspend a tab and wake it
//	artifacts.go      logs and screenshots of a failed test, under traces/
//	display.go        a virtual screen, for a headed browser
//	picture.go        encodes small PNG and GIF files
//	peer.go           `tabraft peer` as a process
//	gotest.go         runs GOOS=js test binaries in a tab
//
// Tests call t.Parallel, and one runs for each core. A test that changes the network runs alone, and so does a
// benchmark. Only benchmarks assert timing, because the machine may be busy.
//
// Servers have a grace period, so a test has no election that it did not cause: by closing the leader, by
// cluster.cutOff, or by a call such as transfer(). The tests of failover, of hidden and suspended tabs and of faulty
// networks, the soak and the benchmarks have the real election timeout instead. On a busy machine, they must expect an
// election at any moment.
//
// Each test declares its tier (tabraft/raft/testkit/tier), except the smoke tests of `make test`. Tests need the built
// program, so run them from the repository's root:
//
//	make test-browser RUN=TestThreeTabs
//	make test-nightly RUN=TestChurn
//
// Environment:
//
//	TABRAFT_BIN       the program, if it is not ../../build/tabraft
//	TABRAFT_CHROMIUM  the Chromium, if it is not found in the usual places
//	TABRAFT_FIREFOX   the Firefox, likewise
//	TABRAFT_WEBKIT    the MiniBrowser of WebKitGTK, likewise
//	TABRAFT_E2E_NET   "host" makes the tests use the host's network, also as root
//	TABRAFT_BENCH     any value runs the measurements of bench_test.go
//	TABRAFT_LONG      any value runs the long forms of tests of suspension
//	                  and churn: a minute of sleep, 20 tabs
//	MINUTES           how long TestSoak lasts
//	TABRAFT_SHOT      any value runs TestScreenshot
//	TABRAFT_LOOK      any value keeps the pictures of TestLayout, under traces/
//
// TestRollingUpgrade also needs the programs of the previous release, which `make test-nightly` builds and names in
// further variables.
//
// As root on Linux the tests run in their own network namespace, so nothing leaves the machine.
// Otherwise, or where namespaces are refused, they use the host's network.
//
// Chromium has flags that keep background tabs running, such as --disable-background-timer-throttling. The tests do not
// set them, because users' browsers do not, and because the tests check that hidden tabs stay responsive.
package e2e
