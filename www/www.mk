# The site: pages, manual, and what runs in them. Included by the Makefile at the top,
# and run from there. www/pack tells how a page is made.
#
#   www-dist       the site in www/dist, for the program to embed
#   www-dist-fast  the same with quick compression, for work on the page
#   www-dist-first   the first pages, for the first `make run`; the others say how far the work is
#   www-dist-so-far  all pages whose programs are up to date
#   www-dist-later   makes the other programs, and packs after each, while the process SERVER serves
#   npm-files      what is in the npm package besides its description, in build/npm
#   www-test       tests of the page's plain functions; needs Node
#   www-lint       type check and linter of the pages; needs npm

# Files that pages name and that are made elsewhere. The Makefile compiles programs.
WWW_GOROOT  := $(word 3,$(GO_ENV))
WWW_BUILT   := build/tab.wasm build/stage.wasm build/labroom.wasm build/labfiles.wasm $(WWW_GOROOT)/lib/wasm/wasm_exec.js \
               build/go.wasm build/packages.wasm build/base.wasm build/first.wasm build/lab.json build/shards.wasm build/shardkv1.wasm \
               build/bugs.json build/exam.json raft/lab/suite/seeded/seeded.js

WWW_SOURCES := $(shell find www/src www/docs www/examples www/vendor -type f ! -name '*.test.ts') $(wildcard www/pack/*.go www/site/*.go) www/www.mk go.mod
WWW_TESTS    = $(shell find www/src -type f -name '*.test.ts')

.PHONY: www-dist www-dist-fast www-dist-first www-dist-so-far www-dist-later npm-files www-test www-lint

www-dist: build/www/packed
www-dist-fast: build/www/packed-fast

# A well packed site also serves where a quickly packed one is enough, but not the other
# way round.
build/www/packed: $(WWW_SOURCES) $(WWW_BUILT)
	@echo "packing the site (compressing well takes a minute the first time)"
	@mkdir -p $(@D)
	@go run ./www/pack $(WWW_BUILT)
	@touch $@ $@-fast

build/www/packed-fast: $(WWW_SOURCES) $(WWW_BUILT)
	@echo "packing the site"
	@mkdir -p $(@D)
	@go run ./www/pack -fast $(WWW_BUILT)
	@rm -f build/www/packed
	@touch $@

# What `make run` serves while the rest is made. The first time, a small build of pack does it:
# www/pack/live.go. Later there can be files that a change has made stale.
FIRST_BUILD := $(if $(wildcard build/www/packed*),,yes)
STALE  = $$(for file in $(WWW_BUILT); do $(MAKE) -qs $$file || echo $$file; done)

www-dist-first:
	@build/run/pack -fast -later '$(filter-out $(wildcard $(WWW_BUILT)),$(WWW_BUILT))' $(WWW_BUILT)

www-dist-so-far:
	@$(MAKE) -qs www-dist-fast || go run ./www/pack -fast -later "$(STALE)" $(WWW_BUILT)

www-dist-later:
	@mkdir -p build
	@$(if $(FIRST_BUILD),echo "tabraft: the lessons and the manual come next; the lab takes some minutes" ;)\
	stale="$(STALE)"; \
	while [ -n "$$stale" ]; do \
		set -- $$stale; file=$$1; shift; stale="$$*"; \
		kill -0 $(SERVER) && $(MAKE) $$file && go run ./www/pack -fast -later "$$stale" $(WWW_BUILT) || exit; \
		case $$file in build/stage.wasm) echo "tabraft: the lessons and the manual are ready" >&3 ;; esac; \
	done 3>&1 >build/later.log 2>&1 && $(MAKE) www-dist-fast >>build/later.log 2>&1 || \
		{ kill -0 $(SERVER) 2>/dev/null && cat build/later.log && echo "Some pages are not complete."; }
	@grep -a "^tabraft's lab does not know your Go" build/lab.json || :

npm-files: build/npm/tabraft.js

build/npm/tabraft.js: build/tab.wasm $(WWW_SOURCES)
	@echo "packing the module for npm"
	@go run ./www/pack -package -out $(@D) build/tab.wasm $(WWW_GOROOT)/lib/wasm/wasm_exec.js
	@touch $@

# The package has built files, so nothing has to run when it is installed. npm warns of scripts.
build/packages/tabraft.tgz: build/npm/tabraft.js package.json README.md LICENSE
	@command -v npm >/dev/null || { echo "npm makes the package. It comes with Node."; exit 1; }
	@rm -rf $(@D)/staged && mkdir -p $(@D)/staged/build
	@cp package.json README.md LICENSE $(@D)/staged && cp -r build/npm $(@D)/staged/build
	@cd $(@D)/staged && npm pkg delete scripts && mv "$$(npm pack --silent)" ../$(@F)

# A project of somebody who uses the package, before it is installed there: for the tests.
WWW_PROJECT := vite@8.4.4 vite7@npm:vite@7.3.8 webpack@5.114.1 webpack-cli@7.3.3 react@19.3.1 react-dom@19.3.1 yjs@13.6.33

build/project/package-lock.json: www/www.mk
	@mkdir -p $(@D)
	@echo '{"name": "mine", "private": true, "type": "module"}' >$(@D)/package.json
	@npm install --no-audit --no-fund --silent --save-exact --prefix $(@D) $(WWW_PROJECT)

# What installs packages, in the versions that people have: for the tests.
WWW_MANAGERS := npm10@npm:npm@10.9.11 npm11@npm:npm@11.21.3 npm12@npm:npm@12.2.3 pnpm@12.30.1

build/managers/package-lock.json: www/www.mk
	@mkdir -p $(@D)
	@echo '{"name": "managers", "private": true}' >$(@D)/package.json
	@npm install --no-audit --no-fund --silent --save-exact --prefix $(@D) $(WWW_MANAGERS)

# What the lab's page compiles with: Go's own compiler, once for each version of Go, and the
# packages that a Raft may import.
build/go.wasm: www/compiler/main.go www/compiler/overlay.go $(wildcard www/compiler/linker/*) raft/lab/suite/golang/source.go $(GO_VERSION)
	@echo "compiling Go's compiler for the lab's page (about a minute, once)"
	@mkdir -p $(@D)
	@go run ./www/compiler program $@

build/lab.json: $(shell find raft/lab -name '*.go' ! -name '*_test.go') $(wildcard www/compiler/*.go www/compiler/linker/*) $(GO_VERSION)
	@mkdir -p $(@D)
	@go run ./www/compiler packages $(@D)

build/packages.wasm build/base.wasm build/first.wasm build/shards.wasm build/shardkv1.wasm: build/lab.json ;

# The runs in which to find a bug.
build/bugs.json: build/lab.json
	@go run ./www/compiler bugs $@

# Questions for people without a Raft of their own.
build/exam.json: build/lab.json
	@go run ./www/compiler exam $@

# These tests need no certificates. Node would load the extra ones for each file, which takes longer than the tests.
# `go run` uses the esbuild that was compiled for www/pack. `go tool` would compile it again, without GOFLAGS.
www-test: export NODE_EXTRA_CA_CERTS :=
www-test:
	@rm -rf build/www-test
	@go run github.com/evanw/esbuild/cmd/esbuild --bundle --charset=utf8 --target=es2022 --log-level=warning \
		--platform=node --format=esm --out-extension:.js=.mjs --outdir=build/www-test $(WWW_TESTS)
	@node --test $$(find build/www-test -name '*.mjs')

WWW_LINTERS := typescript@5.9.3 eslint@10.17.0 typescript-eslint@8.76.0

www-lint: build/lint/installed
	build/lint/node_modules/.bin/tsc --project www/tsconfig.json
	cd www && NODE_PATH="$(CURDIR)/build/lint/node_modules" ../build/lint/node_modules/.bin/eslint src

build/lint/installed: www/www.mk
	@mkdir -p $(@D)
	@npm install --no-save --no-audit --no-fund --silent --prefix $(@D) $(WWW_LINTERS)
	@touch $@
