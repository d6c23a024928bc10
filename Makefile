# Everything a contributor or a machine runs. Bare make prints this list.

GO      ?= go
VERSION ?=
TIME    ?= 20s
LIMIT   ?= 25m
ROUNDS  ?= 500
SEED    ?= 1
ENGINE  ?= podman
IMAGE   ?= gemello
PGO     ?= deploy/packaging/gemello.pgo
SYSTEMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64

LDFLAGS = -s -w $(if $(VERSION),-X main.version=$(VERSION))

# Test binaries check invariants, unless they are linked with this flag.
NO_INVARIANTS = -ldflags '-X github.com/gemello/gemello/internal/invariants.mode=off'

# Go's own installer puts it here, and leaves PATH to the user.
export PATH := $(PATH):/usr/local/go/bin

# The linker strips the debug information from the binary and from the tests, so the compiler need not
# write any. All targets and their scripts get the flag, so that they share compiled packages.
export GOFLAGS := $(shell PATH='$(PATH)' $(GO) env GOFLAGS) -gcflags=all=-dwarf=false

.DEFAULT_GOAL := help
.PHONY: help build release run test test-all test-go test-sdk test-console test-docs test-clients test-image test-modules test-swupdate test-release soak lives verify torture fuzz bench report profile console-bench kafka lint lint-go lint-js lint-workflows format docs check cross package image clean

help: ## list the targets
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/\1|\2/p' $(MAKEFILE_LIST) | while IFS='|' read -r t d; do printf '  %-14s %s\n' "$$t" "$$d"; done

# By default, the compiler spends a quarter of its time on garbage collection. Most packages compile
# within this memory limit without a single collection.
BUILD = GOGC=off GOMEMLIMIT=768MiB CGO_ENABLED=0 internal/dev/buildscripts/progress.sh $(GO) ./cmd/gemello bin/gemello -trimpath -ldflags '$(LDFLAGS)'

build: ## bin/gemello, static
	$(BUILD)

# The profile makes the compiler optimize all packages again, which takes several minutes. So the
# profile is not cmd/gemello/default.pgo, which every build would use.
release: ## bin/gemello, optimized with the CPU profile PGO; PGO=off for none
	$(BUILD) -pgo '$(PGO)'

run: build ## build, then a demonstration node on loopback
	bin/gemello serve --demo

test: ## the quick suite, which needs only Go: every package, without the slow tests
	CGO_ENABLED=0 $(GO) run -trimpath ./internal/dev/suite -quick -timeout $(LIMIT) $(PACKAGES)

# The build comes first, or else the Go tests that need the binary would compile it side by side.
test-all: build ## all tests: test-go, test-sdk, test-console and test-docs; with STRICT=1 a missing tool or an unlisted skip fails
	test/all.sh

test-go: ## all Go tests, under the race detector where there are goroutines; PACKAGES=./hub for some
	test/go.sh -timeout $(LIMIT) $(PACKAGES)

test-sdk: build ## Azure's unmodified SDKs against bin/gemello (needs node and npm; Python and Maven for theirs)
	test/sdk/run.sh

test-console: build ## the console's pages in headless Chromium against a node (needs node, npm and chromium)
	EMBEDDED=1 test/console/run.sh

test-docs: build ## run the README, tutorial, guides and examples as printed, and every feature on Apache Kafka (needs Python, node, npm, Maven, a JDK, mosquitto, kcat, PostgreSQL, swupdate, cpio and jq); PAGES=docs/tutorial.md for some
	test/docs/run.sh $(PAGES)

test-clients: build ## kcat, Python and Java tools against bin/gemello log, az iot hub and Spark against a node, our blob tests against Azurite, those that are installed
	test/clients/run.sh
	test/clients/hub.sh
	test/clients/azurite.sh
	test/clients/spark.sh

test-image: release ## build the container image and run it with Podman and runc; rootless unless you are root
	test/deploy/image.sh

test-modules: build ## run an edge gateway's modules in containers with Podman and runc; rootless unless you are root
	test/deploy/edge/run.sh

test-swupdate: build ## update devices that run the real SWUpdate and the example program (needs swupdate, cpio, jq and Python); CASES=resume for some
	test/swupdate/run.sh $(CASES)

test-release: release ## the Go tests, SDKs and manual on the optimized build, without invariant checks and race detector
	PROGRAM_UNDER_TEST='$(CURDIR)/bin/gemello' GOFLAGS="$$GOFLAGS '-pgo=$(or $(filter off,$(PGO)),$(abspath $(PGO)))'" test/go.sh -release -timeout $(LIMIT) $(PACKAGES)
	test/sdk/run.sh
	test/docs/run.sh

soak: ## like test-go, but randomized tests try all of their seeds; PACKAGES=./windows/... for some
	SOAK=1 test/go.sh -timeout 4h $(PACKAGES)

lives: ## whole hubs in virtual time: the fixed seeds and all stories, or SEEDS=1-100, FRESH=100, NODES=3, STORY=FILE
	GO='$(GO)' test/lives/run.sh

verify: build ## kill nodes at random, then check that nothing is lost or repeated
	bin/gemello verify

# A real Kafka in place of our log: TORTURE='-start "kafka-start.sh ..." -addr HOST:PORT -pid-file FILE'.
torture: build ## kill the log ROUNDS times (500) under transactions, then compare with what clients know
	$(GO) test -v -count=1 -timeout 2h -run Promises ./bench/verify/torture -rounds $(ROUNDS) -seed $(SEED) -binary $(CURDIR)/bin/gemello $(TORTURE)

# Left to itself, Go spends up to a minute on shrinking each input that reaches new code.
fuzz: ## every fuzz target for TIME (20s)
	@for pkg in $$($(GO) list ./...); do \
	  listed=$$($(GO) test -list '^Fuzz' $$pkg) || exit 1; \
	  for target in $$(echo "$$listed" | grep '^Fuzz' || true); do \
	    echo "$$pkg $$target"; \
	    $(GO) test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(TIME) -fuzzminimizetime 1s $$pkg || exit 1; \
	  done; \
	done

bench: ## all Go benchmarks, lines for benchstat
	$(GO) test -run '^$$' $(NO_INVARIANTS) -bench . -benchmem ./...

report: release ## measure the tables of docs/performance.md, in about an hour (needs mosquitto, a JDK, Maven and Python's duckdb); ONLY=mqtt for some
	CGO_ENABLED=0 $(GO) run -trimpath ./bench/report $(ONLY)

profile: build ## renew the CPU profile that guides release builds
	CGO_ENABLED=0 $(GO) run -trimpath ./bench/report -profile '$(PGO)'

console-bench: build ## what the console promises, in Chromium: ONLY=tail,list for parts of test/console/bench.js
	test/console/run.sh --bench $(ONLY)

kafka: ## log tests against a real Kafka: GEMELLO_KAFKA=host:port
	@test -n "$(GEMELLO_KAFKA)" || { echo "set GEMELLO_KAFKA=host:port"; exit 2; }
	GEMELLO_KAFKA=$(GEMELLO_KAFKA) $(GO) test -count=1 ./persistence/eventlog/... ./actors/... ./test/conformance

lint: lint-go lint-js lint-workflows ## all linters, and the layout rules that make test also checks
	CGO_ENABLED=0 $(GO) test -trimpath -vet=off ./internal/dev/lint

lint-go: ## gofmt, go mod tidy, golangci-lint with vet (the first run builds it)
	@out=$$(gofmt -l $$($(GO) list -f '{{.Dir}}/*.go' ./...)); test -z "$$out" || { echo "gofmt:"; echo "$$out"; exit 1; }
	$(GO) mod tidy -diff
	CGO_ENABLED=0 GOFLAGS="$$($(GO) env GOFLAGS) -trimpath '-toolexec=\"$(CURDIR)/internal/dev/buildscripts/toolexec.sh\"'" $(GO) tool -modfile=.ci/lint/go.mod golangci-lint run

lint-js: ## tsc on the console's source; ESLint and Prettier on the files that .prettierignore does not list
	.ci/lint/javascript.sh

# actionlint silently skips the workflows' scripts if shellcheck is missing.
lint-workflows: ## actionlint and shellcheck on the GitHub workflows
	@for tool in actionlint shellcheck; do command -v $$tool >/dev/null || { echo "$$tool is missing: install it, for example from conda-forge"; exit 2; }; done
	actionlint .github/workflows/*.yml

format: ## rewrite Go and JavaScript files as the linters want them
	gofmt -w $$($(GO) list -f '{{.Dir}}/*.go' ./...)
	.ci/lint/javascript.sh --write

docs: ## regenerate the reference pages for commands, configuration, metrics and admin routes, and the console's API types
	CGO_ENABLED=0 $(GO) test -count=1 -trimpath -vet=off -run '^TestReferencePage' ./internal/dev/refdocs ./hub/config ./cmd/gemello/root -update
	.ci/lint/javascript.sh --api-types

cross: ## compile for each supported system without cgo
	@for p in $(SYSTEMS); do \
	  echo "$$p"; CGO_ENABLED=0 GOOS=$${p%/*} GOARCH=$${p#*/} $(GO) build -trimpath -o /dev/null ./cmd/gemello || exit 1; \
	done

package: ## archives, .deb, .rpm, checksums and module lists in bin/packages; SYSTEMS=linux/amd64 for one alone
	$(GO) run ./deploy/packaging -version '$(VERSION)' -pgo '$(PGO)' -ldflags '$(LDFLAGS)' $(SYSTEMS)

# The image gets this machine's public CA certificates, from the first of these files that exists.
CA_BUNDLE ?= $(firstword $(wildcard /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/cert.pem))

image: export GOOS = linux
image: release ## the container image IMAGE (gemello) from the optimized build, without a base image; ENGINE=docker for Docker, GOARCH=arm64 for another architecture
	@test -n '$(CA_BUNDLE)' || { echo "cannot find the public CA certificates; set CA_BUNDLE to a PEM file"; exit 2; }
	install -m 644 '$(CA_BUNDLE)' bin/ca-certificates.crt
	$(ENGINE) build -f Containerfile --target local $(if $(GOARCH),--platform linux/$(GOARCH)) -t '$(IMAGE)' .

check: lint test-all cross ## what a change must pass; fails when it leaves the tree dirty
	@test -z "$$(git status --porcelain)" || { git status --short; exit 1; }

clean: ## remove what make builds
	rm -rf bin
