# tabraft: Raft in browser tabs. `make help` lists the targets.
#
# The logic is in www/dev, a Go program. Without make, run it directly: go run ./www/dev TARGET NAME=value

# The one set of Go flags for all targets; www/dev/shell.go has the same. Settings for other projects, also those of
# `go env -w`, change nothing here.
HOST  := $(shell GO111MODULE=off GOTOOLCHAIN=local go env GOHOSTOS GOHOSTARCH)
PLAIN := GOWORK=off CGO_ENABLED=0 GOOS=$(word 1,$(HOST)) GOARCH=$(word 2,$(HOST))
# Each target has its own copy of the build tools, because targets may start at the same time.
TOOLS  = build/make/$@
# Selects a release of Go that the lab knows, for the rest of the command line. selectgo.go explains the settings.
SELECT = mkdir -p $(TOOLS) && $(PLAIN) GO111MODULE=off GOPATH=/no-gopath GOTOOLCHAIN=local \
         GOFLAGS='-trimpath -gcflags=all=-dwarf=false' go build -o $(TOOLS)/ www/dev/selectgo.go && \
         GOTOOLCHAIN=$$($(TOOLS)/selectgo) && export GOTOOLCHAIN
GO     = $(SELECT) && $(PLAIN) GO111MODULE=on \
         GOFLAGS='-buildvcs=false -trimpath -gcflags=all=-dwarf=false $(filter -modcacherw,$(GOFLAGS))' go
DEV    = @$(GO) build -ldflags='-s -w' -o $(TOOLS)/ ./www/dev && exec $(TOOLS)/dev $@

.DEFAULT_GOAL := help
.PHONY: $(shell sed -n 's/^\([a-z-]*\):.*/\1/p' Makefile)

help:
	@awk -F ':.*## ' '/^## / { print "\n" substr($$0, 4) } /^[a-z-]+:.*## / { printf "  make %-18s %s\n", $$1, $$2 }' \
		Makefile

## Run and build
run: ## build everything and serve it; ADDR=:8081 for another port
	$(DEV)
dev: ## like run, but rebuild and reload the open pages whenever TypeScript, CSS, HTML or the manual is saved
	$(DEV)
lab: ## serve the lab with your Raft to this computer: RAFT=./myraft, otherwise the textbook's
	$(DEV)
build: ## build everything into build/tabraft, compressed well; GOOS and GOARCH name another system
	$(DEV)
build-linux: ## build build/tabraft-linux-amd64, which Gradescope's autograder needs
	$(DEV)
wasm: ## compile what runs in a tab, build/tab.wasm
	$(DEV)
site: ## write the static site to DIR=public; SIGNAL=https://host/ is a tabraft serve or an MQTT broker
	$(DEV)
npm-files: ## build only the JavaScript library, in build/npm
	$(DEV)
packages: ## make the npm package, build/packages/tabraft.tgz
	$(DEV)
release: ## release the current commit: TAG=v1.0.0 MODULE=github.com/NAME/tabraft; PLATFORMS=linux/amd64 picks one
	$(DEV)
node-modules: ## install the front end's libraries, linters and test tools into www/node_modules
	$(DEV)
vendor: ## generate the bundles in www/vendor from www/package-lock.json
	$(DEV)
clean: ## remove what was built
	$(DEV)

## Test. RUN=Name and PKG=./raft/node select tests, SEED=n sets the seed, VERBOSE=1 prints all output
test: ## the fast tier: native tests, the pages' unit tests, and a smoke test in a browser
	$(DEV)
test-pages: ## only the pages' types and unit tests; RUN selects the tests' files
	$(DEV)
test-long: ## native tests that take long or start real servers
	$(DEV)
test-lab: ## tests that call the Go compiler: the lab, grading, the page's compiler
	$(DEV)
test-race: ## the concurrent packages again, with the race detector
	$(DEV)
test-js: ## the packages that run in pages again, under GOOS=js in Node
	$(DEV)
test-browser: ## the complete site in Chromium, Firefox and WebKit
	$(DEV)
test-nightly: ## searches and slow tests; GROUP=browsers selects one of the groups in www/dev/nightly.go
	$(DEV)
lint: ## gofmt, go mod tidy, go vet (also for macOS and Windows), staticcheck, Prettier, TypeScript, ESLint and actionlint
	$(DEV)
format: ## format Go, TypeScript and CSS
	$(DEV)
lint-pages: ## only Prettier, TypeScript, ESLint, and whether www/vendor is up to date
	$(DEV)
install-test-deps: ## install the browsers and tools that all tiers need, on Debian and Ubuntu
	@.ci/install

## Search for bugs
sim: ## simulate the core under random faults, on all cores; SEEDS=2000 STEPS=20000 FIRST=1
	@$(GO) run ./signaling/cmd/tabraft sim -o build \
		-seeds $(or $(SEEDS),2000) -steps $(or $(STEPS),20000) -first $(or $(FIRST),1)
fuzz: ## run each fuzz target for FUZZTIME=45s; RUN and PKG select targets
	$(DEV)
model: ## explore every state of small clusters; takes minutes and 3 GB; RUN=name selects models
	$(DEV)
mutate: ## remove the checks that protect data one at a time, and see whether a test fails; RUN=pattern selects mutants
	@$(GO) run ./raft/internal/mutation -run '$(or $(RUN),.)'
lab-broken: ## test every Raft and service with a bug, and the correct ones; UPDATE=-update writes the table
	$(DEV)
soak: ## inject random faults into real browsers for MINUTES=10
	$(DEV)
test-deploy: ## run what the hosting guide says: TLS, nginx, Caddy, three machines with NATS; needs Linux
	$(DEV)

## Measure
bench: ## measure tabs in a real Chromium; RUN=start selects a part, BASE=commit compares, ROUNDS=7
	$(DEV)
bench-weak: ## measure lessons and the lab on half a core; needs root on Linux
	$(DEV)
bench-core: ## measure beside the Rafts of etcd and hashicorp, and the commits BASE=a,b; BENCH=-short for a rough run
	@$(GO) -C raft/bench run . -base '$(BASE)' $(BENCH)
bench-signaling: build node-modules ## open 10,000 tabs at our signaling server, peerjs's and y-webrtc's; needs Linux and npm
	@$(GO) build -o build/bench-signaling ./signaling/bench
	@ulimit -n $$(ulimit -Hn) && taskset -c 1 build/bench-signaling
screenshot: ## make the README's animation and the manual's pictures; RUN=failover selects one
	$(DEV)
