# tabraft: Raft in browser tabs. `make help` lists what can be made.
#
# Go and make are all that `make run` needs. Tests of the page's plain functions
# and of the pure packages under GOOS=js also use Node where it is present;
# tests in a browser need Chromium and Xvfb, some also Firefox or WebKit; `make e2e`
# installs them on Debian when it runs as root.

ADDR ?= :8080
# What the tests in a browser run: a pattern for go test's -run.
RUN  ?= .
# More tests in browsers among faults, for which make test has no time: make
# e2e-faults. Most of what they do, make test's short soak or a native test does, too.
FAULTS := TestChurn|TestSuspended|TestStoppedLeaders|TestRepeatedLeaderChanges|TestLeaderWithBusyPage|TestHiddenInFlight
FAULTS := $(FAULTS)|TestTenTabs|TestPlainHTTPTen|TestPlainHTTPStopped|TestManyDuplicates|TestLateTab|TestBackButton
FAULTS := $(FAULTS)|TestRestoredSession|TestStorageIsBusy|TestCopiedProfile|TestCrashAndReopen|TestDataDeleted
FAULTS := $(FAULTS)|TestFarNetworkFlaps|TestFarNetworkSlow|TestFarAddress|TestTabAddressChanges|TestLinkOneWay
FAULTS := $(FAULTS)|TestSignalingKilled|TestSiteOnBroker|TestStaticSiteAndProxied|TestGoOnWithoutTheSite
FAULTS := $(FAULTS)|TestFlightMode|TestWithoutWebRTC
FAULTS := $(FAULTS)|TestStrangerAttacks|TestStrangerFloods|TestLabRoomOfFive|TestLabSeatTakenTwice
FAULTS := $(FAULTS)|TestFirefox|TestLinkedRaftHasNoStorageOrNetwork/Firefox|TestMixedClusterUnder|TestNativePeer
# Tests of servers in different networks, far from one another: make e2e-far. make test has a short one.
FAR := TestFarApart|TestFarNewMember|TestFarJoin
# Tests of what people install: make test-packages. make test has the one with Vite.
PACKAGES := TestPackageInOtherBundlers|TestPackageFromGit|TestRelease$$
# Where make site writes, the signaling server that its pages use, if any, and how it
# compresses: PACK=-fast for a try.
DIR    ?= public
SIGNAL ?=
PACK   ?=
# How long make soak lasts, and the seed of its choices, else one of the time.
MINUTES ?= 10
SEED    ?=
# How many worlds make sim runs, how many events each has, and its first seed.
SEEDS ?= 2000
STEPS ?= 20000
FIRST ?= 1

# Settings for other projects, also those of `go env -w`, change nothing here: raft/lab/suite/golang does the same for
# the lab. GOOS and GOARCH say for which machine `make build` makes its program.
TARGET   := $(if $(GOOS),GOOS=$(GOOS)) $(if $(GOARCH),GOARCH=$(GOARCH))
GO_ENV   := $(shell GO111MODULE=on go env GOHOSTOS GOHOSTARCH GOROOT GOVERSION)
SETTINGS := GO111MODULE=on GOWORK=off GOOS=$(word 1,$(GO_ENV)) GOARCH=$(word 2,$(GO_ENV))
$(foreach setting,$(SETTINGS),$(eval override $(setting)))
export GO111MODULE GOWORK GOOS GOARCH
NO_TABLES      := -gcflags=all=-dwarf=false
export GOFLAGS := -buildvcs=false $(filter -trimpath -modcacherw $(NO_TABLES),$(GOFLAGS))
# The lab compiles with these flags. Lint and all tests use them too, so Go compiles less.
lint test: export GOFLAGS := $(GOFLAGS) -trimpath $(NO_TABLES)

# All programs depend on this file, which names the version of Go. So another version compiles them again. A new file
# gets an old date: nothing is wrong with what was compiled before it.
GO_VERSION := build/go-version
$(shell mkdir -p build; [ -e $(GO_VERSION) ] || { echo "$(GO_ENV)" >$(GO_VERSION); touch -t 200001010000 $(GO_VERSION); }; \
	[ "$(GO_ENV)" = "$$(cat $(GO_VERSION))" ] || echo "$(GO_ENV)" >$(GO_VERSION))

# Packages that the race detector watches: in all others one thing happens at a time, or they run
# these. It makes tests up to ten times slower.
RACE := $(addprefix tabraft/,raft/node raft/node/tlsnet raft/node/wal raft/lab/labrpc raft/lab/room raft/lab/textbook wasm/browser wasm/labroom)
# Long tests, such as long times and large rooms in virtual networks. They run once, without the race detector: shorter
# tests run the same code with it.
LONG := ^Test(ReliableChurn2C|IdleCluster|LeadershipComesNearer|.*FarApart|RemovalOnlyIfFewerServersAreNeeded)$$
LONG := $(LONG)|^Test(FoundAnewFromAStandbyBehindAHub|ConnectionsGrowWithTheServers|RunTakesNamesOfEveryYear)$$
# Many rounds of random faults in virtual time. All run without the race detector, and the first ones (-short) with it.
ROUNDS := ^Test(.*(Under|After)Faults|FramesArriveWholeAndOnce)$$
# Searches for mistakes. Natively they and the long tests find what they would find under GOOS=js.
SEARCHES := ^TestModel|^Test(Short|Random(Inputs|Answers|Members)|LogAgainstList|TallyExhaustively|ExactlyOnce)$$
SEARCHES := $(SEARCHES)|^Test(LockHasOneHolder|SameSessionsExpireAfterRestore|SnapshotsStayWithinTheirLimit)$$
SEARCHES := $(SEARCHES)|^Test(ChangedLog|AnyCommands|Flaws)$$

# Packages that run under GOOS=js without a browser, and those with files for GOOS=js alone.
PURE_PACKAGES := ./raft ./raft/kv ./raft/node ./raft/sim ./raft/stage ./raft/wire \
                 ./raft/lab/labgob ./raft/lab/labrpc ./raft/lab/tester
JS_PACKAGES   := ./raft/lab/runner ./signaling/client ./wasm/...

# The benchmark of the core is several modules, so that the product depends on none of its rivals.
# lint leaves out the rivals' own, which use nothing of ours: it would compile all that they need.
BENCH_MODULES := $(addprefix raft/bench/,. load)

WASM_SOURCES := $(shell find raft/*.go raft/input raft/kv raft/node raft/wire signaling wasm -name '*.go' ! -name '*_test.go') build/browser.work
# All that is compiled for the browser shares one cache, and less of pion: see build/browser.work. The newer
# encoding/json of Go 1.27 would add a sixth to what a tab loads.
JS           := GOOS=js GOARCH=wasm GOEXPERIMENT=nojsonv2 GOWORK="$(CURDIR)/build/browser.work" GOFLAGS="-trimpath -buildvcs=false $(NO_TABLES)"
STATICCHECK  := "$(CURDIR)/build/staticcheck"
CC_PATH       = $(shell command -v "$$(go env CC)" 2>/dev/null)

.DEFAULT_GOAL := help
.DELETE_ON_ERROR:
.PHONY: help run first-programs live lab build site packages release wasm test test-go test-go-any test-go-timed test-js test-ready e2e e2e-ready e2e-far e2e-faults e2e-long test-packages soak bench bench-weak bench-network bench-core bench-signaling test-deploy sim lab-broken model mutate screenshot lint lint-go lint-pages clean browser-tools firefox

help: ## list what can be made
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' Makefile

include www/www.mk

# Only the first page waits for its program. The rest takes minutes the first time, and is made while that
# page is served.
#
# Without tables for debuggers and without C, Go compiles in five sixths of the time.
run: export GOFLAGS := $(GOFLAGS) $(NO_TABLES)
run: export CGO_ENABLED := 0
run: ## build everything and serve it; ADDR=:8081 for another port
	@$(MAKE) --no-print-directory -j2 first-programs
	@$(MAKE) --no-print-directory www-dist-$(if $(FIRST_BUILD),first,so-far)
	@nice -n 19 $(MAKE) --no-print-directory www-dist-later SERVER=$$$$ & exec build/run/tabraft serve -addr $(ADDR)

first-programs: live build/tab.wasm

live:
	@echo "building the server"
	@go build -tags 'live,$(if $(TABRAFT_BUS),bus)' -ldflags="-s -w" -o build/run/ $(if $(FIRST_BUILD),./www/pack) ./signaling/cmd/tabraft

lab: www-dist-fast ## serve the lab with your Raft to this computer: RAFT=./myraft, otherwise the textbook's
	$(build-program)
	@exec build/tabraft lab serve $(if $(filter-out file,$(origin ADDR)),-addr $(ADDR)) "$${RAFT:-raft/lab/textbook}"

build: www-dist ## build everything into build/tabraft, compressed well
	$(build-program)

site: $(WWW_BUILT) ## write plain files for any web server to DIR=public; SIGNAL=https://host/ is a tabraft serve that connects computers, or an MQTT broker
	@go run ./www/pack $(PACK) -plain -signal '$(SIGNAL)' -out '$(DIR)' $(WWW_BUILT)
	@echo "The site is in $(DIR): copy it to any web server, below any path."
	@$(if $(SIGNAL),,echo "Its clusters are made of the tabs of one browser. SIGNAL=https://host/ of a tabraft serve connects computers, and so does an MQTT broker.")

packages: build/packages/tabraft.tgz ## make the npm package, build/packages/tabraft.tgz

release: ## make a release of the current commit: TAG=v1.0.0 MODULE=github.com/NAME/tabraft; PLATFORMS=linux/amd64 picks one
	@go run ./www/release -check -tag '$(TAG)' -module '$(MODULE)'
	@$(MAKE) --no-print-directory www-dist packages
	@rm -rf build/release build/site
	@go run ./www/pack $(PACK) -plain -signal '' -out build/site $(WWW_BUILT) >/dev/null
	@go run ./www/release -tag '$(TAG)' -module '$(MODULE)' -site build/site $(if $(PLATFORMS),-platforms '$(PLATFORMS)')

wasm: build/tab.wasm ## compile what runs in a tab, build/tab.wasm

# Programs that run in pages. A new one needs a line here and one in www/www.mk.
build/tab.wasm: PACKAGE := ./wasm
build/stage.wasm: PACKAGE := ./wasm/stage
build/labroom.wasm: PACKAGE := ./wasm/labroom
build/labroom.wasm: $(wildcard raft/lab/room/*.go)
build/labfiles.wasm: PACKAGE := ./wasm/labfiles
build/labfiles.wasm: $(shell find raft/lab raft/input -name '*.go' ! -name '*_test.go')
build/stage.wasm: $(shell find raft/stage raft/testdata -maxdepth 2 -type f ! -name '*_test.go')
# Under make -j one of them compiles the standard library, and the others find it done.
build/stage.wasm build/labfiles.wasm build/go.wasm build/lab.json: | build/tab.wasm
build/%.wasm: $(WASM_SOURCES) $(GO_VERSION)
	@echo "compiling $(PACKAGE) for the browser (about a minute the first time)"
	@mkdir -p build
	@$(JS) go build -ldflags="-s -w" -o $@ $(PACKAGE)

# The modules with less of pion: wasm/pion/ice tells why.
build/browser.work: go.mod $(wildcard wasm/pion/*/go.mod)
	@mkdir -p build
	@{ grep -E '^(go|toolchain) ' go.mod; echo 'use ..'; \
	for dir in wasm/pion/*; do sed -n "s,^module \(.*\),replace \1 => ../$$dir,p" $$dir/go.mod; done; } >$@

# The program embeds the page, so the page comes first. Go knows better than
# make whether it is up to date. Without -trimpath it shares what it compiles with lint.
# `tabraft version` names the commit wherever git knows it, also if Go is set to leave it out.
define build-program
@echo "building the server"
@$(FOR) go build $(TRIMPATH) $(if $(shell git rev-parse HEAD 2>/dev/null),-buildvcs=true) -o build/tabraft ./signaling/cmd/tabraft
endef
build: TRIMPATH := -trimpath
build: FOR := $(TARGET)

# The tests in browsers often wait, and those in Node use one core. So the native ones run at the same time, with the
# lowest priority.
# make bench prints how long all took, from build/tested.
test: test-ready ## run the tests: native, GOOS=js, and in a browser
	@cat /proc/uptime >build/tested 2>/dev/null; \
	nice -n 19 $(MAKE) --no-print-directory test-go-any >build/beside.log 2>&1 & beside=$$!; \
	trap 'kill $$beside 2>/dev/null' EXIT INT TERM; \
	failed=; for part in e2e test-js; do $(MAKE) --no-print-directory $$part || failed="$$failed $$part"; done; \
	wait $$beside || failed="$$failed test-go-any"; cat build/beside.log; \
	$(MAKE) --no-print-directory test-go-timed || failed="$$failed test-go-timed"; \
	cat /proc/uptime >>build/tested 2>/dev/null; \
	[ -z "$$failed" ] || { echo "failed:$$failed"; exit 1; }

# Two at a time: installing waits for the network, and linking uses one core.
test-ready:
	@$(MAKE) --no-print-directory -j2 e2e-ready $(npm-ready)

test-go: test-go-any test-go-timed ## run the native tests, with the race detector where it can find something and there is a C compiler

# pion/webrtc 3.3.6 reads ICETransport.mux without its lock while it closes. Nothing comes of it, as
# TestClosedWhileConnecting shows, but the race detector would report it once in some hundred runs. So its tests have a
# copy in which that line uses what was read with the lock.
RACING = $(if $(CC_PATH),GOWORK="$(CURDIR)/build/race.work" go test -race,go test) -vet=off -short -skip '$(LONG)'
build/race.work: go.mod
	@rm -rf build/webrtc; mkdir -p build; go mod download github.com/pion/webrtc/v3
	@cp -R "$$(go list -m -f '{{.Dir}}' github.com/pion/webrtc/v3)" build/webrtc; chmod -R u+w build/webrtc
	@sed 's/if t\.mux != nil/if mux != nil/' build/webrtc/icetransport.go >build/webrtc/new; \
	mv build/webrtc/new build/webrtc/icetransport.go
	@{ grep -E '^(go|toolchain) ' go.mod; echo 'use ..'; \
	echo 'replace github.com/pion/webrtc/v3 => ./webrtc'; } >$@

# These tests use real connections and have time limits of some seconds. So nothing else runs
# at the same time. The longest come first.
TIMED := $(addprefix tabraft/,wasm/tab wasm/mesh www/command signaling signaling/client signaling/relay)
test-go-timed: build/race.work
	$(RACING) $(TIMED)

# On a new machine these tests compile much, beside the browsers and with the lowest priority. So Go's ten minutes
# are too few.
test-go-any: build/race.work
	@$(if $(CC_PATH),,echo "no C compiler: without the race detector")
	go test -vet=off -timeout 40m $(filter-out $(RACE) $(TIMED),$(shell $(SETTINGS) go list ./...)) \
		./raft/lab/textbook ./raft/node
	go test -vet=off -timeout 40m -run '$(ROUNDS)|$(LONG)' ./wasm/tab ./wasm/mesh
	$(RACING) -timeout 40m $(RACE)

test-js: build/browser.work ## run what needs no browser again in Node
	@if command -v node >/dev/null; then \
		echo "$(JS) go test $(PURE_PACKAGES)"; \
		$(JS) go test -vet=off -skip '$(SEARCHES)|$(LONG)' \
			-exec="$$(go env GOROOT)/lib/wasm/go_js_wasm_exec" $(PURE_PACKAGES) && \
		$(MAKE) --no-print-directory www-test; \
	else \
		echo "no node: the pure packages are not tested under GOOS=js"; \
	fi

# All that the tests in a browser need.
e2e-ready: browser-tools www-dist-fast
	$(build-program)

# What the tests of the npm package need besides. Without npm they are skipped.
npm-ready := $(if $(shell command -v npm),packages build/project/package-lock.json)

e2e: e2e-ready $(if $(filter .,$(RUN))$(findstring Package,$(RUN)),$(npm-ready)) ## run the tests in real browsers; RUN=Name picks some
	cd www/e2e && go test -vet=off -count=1 -v -timeout 40m -parallel 2 -run '$(RUN)' $(if $(filter .,$(RUN)),-skip '$(FAULTS)|$(PACKAGES)|$(FAR)') ./...

e2e-faults: firefox e2e-ready ## run more tests of faults, networks and Firefox, 10 to 17 minutes; RUN=Name picks some
	cd www/e2e && go test -count=1 -v -timeout 60m -parallel 2 -run '$(if $(filter .,$(RUN)),$(FAULTS),$(RUN))' ./...

e2e-far: e2e-ready ## test servers in different networks, up to 800 ms apart; needs root on Linux; RUN=Name picks some
	cd www/e2e && go test -count=1 -v -timeout 20m -run '$(if $(filter .,$(RUN)),$(FAR),$(RUN))' ./...

test-packages: e2e-ready $(npm-ready) build/managers/package-lock.json ## install the npm package from Git and with other bundlers, and a release with Go
	cd www/e2e && go test -count=1 -v -timeout 30m -parallel 1 -run '$(PACKAGES)' ./...

soak: e2e-ready ## test real browsers with random faults for MINUTES=10; SEED=n repeats the choices
	cd www/e2e && MINUTES=$(MINUTES) SEED=$(SEED) TABRAFT_LONG=1 go test -count=1 -v -timeout 24h -run '$(if $(filter .,$(RUN)),^TestSoak$$,$(RUN))' ./...

# TABRAFT_LONG=5 shortens what runs for an hour to 5 minutes.
e2e-long: firefox e2e-ready ## the long forms of tests: ten minutes hidden, a million commands; RUN=TestLong picks some
	cd www/e2e && TABRAFT_LONG="$${TABRAFT_LONG:-all}" go test -count=1 -v -timeout 4h -run '$(RUN)' ./...

bench: browser-tools build ## measure tabs in a real Chromium and print the table; RUN=room picks a part
	@cd www/e2e && TABRAFT_BENCH=1 go test -count=1 -v -timeout 30m -run '^TestBench$$/$(RUN)' ./...

bench-weak: browser-tools build ## measure waits and memory with Chromium held to a half and a quarter of a core; needs root on Linux; RUN=lab picks a part
	@for part in 50 25; do \
		(cd www/e2e && TABRAFT_PROCESSOR=$$part TABRAFT_BENCH=1 go test -count=1 -v -timeout 60m -run '^TestBench$$/^($(if $(filter .,$(RUN)),start|join|lesson|lab|together,$(RUN)))$$' ./...) || exit; \
	done

bench-network: browser-tools build ## measure how soon links and signaling are back; needs root on Linux
	@cd www/e2e && TABRAFT_BENCH=1 go test -count=1 -v -timeout 20m -run '^TestBenchNetwork$$' ./...

bench-core: ## measure the core beside the Rafts of etcd and hashicorp; BENCH=-short for a rough run
	@cd raft/bench && go run . $(BENCH)

bench-signaling: build ## open 10,000 tabs at the signaling server, and at those of peerjs and y-webrtc; needs Linux and npm
	@mkdir -p build/rivals
	@cd build/rivals && [ -d node_modules/y-webrtc ] || npm install --no-save --prefix . --silent peer@1.0.2 y-webrtc@10.3.0
	@go build -o build/bench-signaling ./signaling/bench
	@ulimit -n $$(ulimit -Hn) && taskset -c 1 build/bench-signaling

test-deploy: export CGO_ENABLED = 0
test-deploy: build ## run what www/docs/deploy.md says: TLS, nginx, Caddy, three machines with NATS; needs Linux, skips what is not installed
	cd signaling/e2e && go test -count=1 -v -timeout 5m ./...

sim: ## try to break the core with random faults, on all cores; SEEDS=2000 STEPS=20000 FIRST=1
	@mkdir -p build
	@go run ./signaling/cmd/tabraft sim -seeds $(SEEDS) -steps $(STEPS) -first $(FIRST) -o build

model: ## explore every state of small clusters; takes minutes and 3 GB; RUN=name picks some
	@go test -count=1 -v -timeout 3h -run '^TestModelWide$$' ./raft -args -model.wide -model.only '$(filter-out .,$(RUN))'

mutate: ## remove the checks of the core one at a time: does a test fail? RUN=pattern picks some
	@go run ./raft/mutation -run '$(RUN)'

lab-broken: ## test every Raft that has a bug, and compare with raft/lab/broken/table.md, which UPDATE=-update writes; then the correct ones, and the services
	go test ./raft/lab/broken -run '^TestAll$$' -count=1 -timeout 90m -v -all $(UPDATE)
	go test ./raft/lab/broken -run '^TestOneSeed$$' -count=1 -timeout 90m -v -one
	go test ./raft/lab/broken -run '^TestCorrect$$' -count=1 -timeout 90m -v -correct 5
	go test ./raft/lab/broken/services -count=1 -timeout 90m -v -all -seeds 5
	go test ./raft/lab/gaps -count=1 -timeout 90m -v -all -seeds 2

screenshot: browser-tools build ## make the README's picture, www/screenshot.png
	cd www/e2e && TABRAFT_SHOT="$(CURDIR)/www/screenshot.png" go test -count=1 -v -timeout 5m -run '^TestScreenshot$$' ./...

# What the shell's variable missing names is installed, or asked for.
define install-missing
[ -n "$$missing" ] || exit 0; \
	if [ "$$(id -u)" = 0 ] && command -v apt-get >/dev/null; then \
		echo "installing$$missing"; \
		apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends $$missing; \
	else \
		echo "the tests in a browser need these Debian packages:$$missing"; \
		echo "install them, for example: sudo apt-get install$$missing"; \
		echo "(TABRAFT_CHROMIUM=/path/to/chrome names another Chrome or Chromium, TABRAFT_FIREFOX=/path/to/firefox another Firefox, TABRAFT_WEBKIT=/path/to/MiniBrowser another WebKit)"; \
		exit 1; \
	fi
endef

want-firefox = [ -n "$$TABRAFT_FIREFOX" ] || command -v firefox-esr firefox >/dev/null || missing="$$missing firefox-esr"

# iproute2 makes the private network in which the tests run as root.
browser-tools:
	@missing=; \
	[ -n "$$TABRAFT_CHROMIUM" ] || command -v chromium chromium-browser google-chrome >/dev/null || missing="$$missing chromium fonts-dejavu-core"; \
	if [ "$$(uname)" = Linux ]; then \
		command -v Xvfb >/dev/null || missing="$$missing xvfb"; \
		if [ "$$(id -u)" = 0 ]; then \
			command -v ip >/dev/null || missing="$$missing iproute2"; \
			$(want-firefox); \
			command -v WebKitWebDriver >/dev/null || missing="$$missing webkit2gtk-driver"; \
		fi; \
	fi; \
	$(install-missing)

firefox:
	@missing=; \
	$(want-firefox); \
	$(install-missing)

lint: ## gofmt, go vet and staticcheck, native and for GOOS=js; type check and linter of the pages
	@$(MAKE) --no-print-directory -j2 lint-pages lint-go

lint-pages:
	@if command -v npm >/dev/null; then $(MAKE) --no-print-directory www-lint; else echo "no npm: the pages are not checked"; fi

lint-go: build/staticcheck build/browser.work
	@files=$$(gofmt -l raft signaling wasm www); \
	[ -z "$$files" ] || { echo "gofmt would change:"; echo "$$files"; exit 1; }
	go vet ./...
	go vet -tags live ./www ./www/pack
	$(JS) go vet $(JS_PACKAGES)
	$(STATICCHECK) ./...
	$(JS) $(STATICCHECK) $(JS_PACKAGES)
	cd www/e2e && go vet ./... && $(STATICCHECK) ./...
	cd signaling/e2e && go vet ./... && $(STATICCHECK) ./...
	@for dir in $(BENCH_MODULES); do \
		echo "cd $$dir && go vet ./..."; \
		(cd $$dir && go vet ./...) || exit 1; \
	done

# Built for this machine: `go tool` under GOOS=js would build it for js.
build/staticcheck: go.mod $(GO_VERSION)
	@mkdir -p build
	go build -o $@ honnef.co/go/tools/cmd/staticcheck

clean: ## remove what was built
	rm -rf build www/e2e/traces
	find www/dist -mindepth 1 ! -name .gitkeep -delete
