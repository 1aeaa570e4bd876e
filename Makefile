# Run `make` without arguments to list the targets.
SHELL       := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

CACHE := $(if $(XDG_CACHE_HOME),$(XDG_CACHE_HOME),$(HOME)/.cache)/muster

# A tool's file is named after the digest of its go.mod, because modification times differ in every clone.
tool   = $(CACHE)/tools/$(1)-$(firstword $(shell cksum tools/build/$(1)/go.mod))
LINT  := $(call tool,golangci-lint)
TESTS := $(call tool,gotestsum)

# All builds use the same flags, so that they share the build cache, also across images and checkouts. The comment
# of gobuild.Flags explains them.
export GOFLAGS     ?= $(strip $(shell cat internal/dev/localcluster/gobuild/flags.txt))
export CGO_ENABLED ?= 0
export MUSTER_LOCAL := $(CURDIR)/bin/muster-local

# Less frequent garbage collection saves compilers, linters and clusters a fifth of their CPU time. GOMEMLIMIT bounds
# the memory of each process.
export GOGC       ?= 400
export GOMEMLIMIT ?= 8GiB

# The embedded Kubernetes components read their version, which determines their feature gates, from these variables.
KUBE    := $(shell awk '$$1 == "k8s.io/kubernetes" { print $$2; exit }' go.mod)
MINOR   := $(word 2,$(subst ., ,$(KUBE)))
LDFLAGS := -s -w $(foreach p,k8s.io/client-go/pkg/version k8s.io/component-base/version,-X $(p).gitVersion=$(KUBE) -X $(p).gitMajor=1 -X $(p).gitMinor=$(MINOR) -X $(p).gitTreeState=clean)

# The seed of all random tests. 0 chooses new seeds.
SEED ?= 1
export RAPID_SEED       := $(SEED)
export MUSTER_TEST_SEED ?= $(SEED)

# When make ends, the supervisor stops the processes of a command and deletes its temporary files. One supervisor is enough.
SUPERVISE = $(if $(SUPERVISED),,hack/go-run ./hack/supervise $$PPID)

# hack/ci skips the checks that have passed on the same files, unless FRESH is set. With STRICT, an unexpected skip fails.
enabled = $(filter-out 0 false,$(1))
CI_TOOL = hack/go-run ./hack/ci --cache "$(CACHE)" --gotestsum "$(TESTS)" $(if $(call enabled,$(FRESH))$(filter 0,$(SEED)),--fresh) $(if $(call enabled,$(STRICT)),--strict)
RUNNER  = $(SUPERVISE) $(CI_TOOL)

.PHONY: help demo demo-binaries demo-spark check test test-all suite suites test-versions test-oldest-node test-upgrade test-numa test-colocation test-sriov guest-kernel soak histories guarantees mutations seeded-bugs conformance bench bench-quick build test-binaries console console-types generate check-generated image push-image load-image vm-image package lint lint-go lint-prose lint-console lint-python setup clean unit race test-packages test-e2e rooms stories

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

demo: ## run real Spark applications as gangs on a local cluster (compare with SCHEDULER=default-scheduler)
	@# Install packages and build the Spark image while Go compiles.
	@$(MAKE) --no-print-directory -j 2 demo-spark demo-binaries
	MUSTER_LOCAL="$(CURDIR)/bin/.demo/muster-local" bin/.demo/demo --scheduler $(or $(SCHEDULER),muster)

demo-binaries:
	@hack/go-build -tags demo -ldflags "$(LDFLAGS)" -o bin/.demo/ ./demo ./cmd/muster-local

# Only real nodes run Spark, and they need root. A failure is ignored here: the demo builds the image again if it needs it.
demo-spark:
	@hack/install-debian.sh demo
	@[ "$$(id -u)" != 0 ] || go run ./demo/sparkimage internal/demo/app || true

# The end-to-end tests, which run on clusters, and the tests of the benchmark harness. The slowest packages come first.
E2E_PACKAGES := ./test/release/install ./test/jobs/spark ./demo ./test/jobs/sparkoperator ./test/scheduler/restarts ./test/jobs/tensorflow ./test/scheduler/objects ./charts/... ./internal/dev/localcluster/... ./test/... ./benchmarks/...

# The package tests that run with the race detector: none, concurrent or all. It needs a second build of Kubernetes, so
# only CI uses it by default. It cannot see into the separate processes of end-to-end tests.
RACE ?= none

# The slowest package tests take three minutes, so a test that hangs fails long before the limit of the end-to-end tests.
PACKAGE_TEST = $(RUNNER) test --timeout 15m

check: ## lint and test the changed packages, and name their suites (BASE=origin/main)
	@packages=$$($(RUNNER) changed --base "$(BASE)"); \
	echo "changed packages: $${packages:-none}"; \
	$(SUPERVISE) $(MAKE) --no-print-directory --silent setup build $(LINT) $(TESTS) lint-prose; \
	if [[ $$packages == *./notebooks-api/console* ]]; then $(SUPERVISE) $(MAKE) --no-print-directory lint-console; fi; \
	if [ "$$packages" ]; then \
		echo "linting and testing the changed packages"; \
		$(LINT_GO) $$packages; \
		$(PACKAGE_TEST) $(addprefix --except ,$(filter-out ./charts/... ./benchmarks/...,$(E2E_PACKAGES))) $$packages; \
	fi
	@$(RUNNER) changed --base "$(BASE)" --suites

test: ## run the unit, property, cluster and end-to-end tests (FRESH=1 ignores cached results)
	@# The errors of the first half come last, where the second half cannot hide them.
	@$(SUPERVISE) bash -c 'trap : INT TERM; errors=$$(mktemp); "$$@" PACKAGE_ERRORS=$$errors; code=$$?; cat $$errors >&2; exit $$code' \
		test $(MAKE) --no-print-directory -k -j 1 test-packages test-e2e

test-packages: test-binaries ## run the tests of each package
	@$(PACKAGE_TEST) --race $(RACE) $(addprefix --except ,$(E2E_PACKAGES)) ./... $(addprefix 2>,$(PACKAGE_ERRORS))

test-e2e: PACKAGES = $(E2E_PACKAGES)
test-e2e: test-binaries ## run the end-to-end tests on local clusters (PACKAGES=./test/jobs/spark selects packages)
	@$(RUNNER) test $(PACKAGES)

race: build $(TESTS) ## run the tests of each package with the race detector
	@$(RUNNER) test --race all $(addprefix --except ,$(E2E_PACKAGES)) ./...

unit: $(TESTS) ## run the tests that start no cluster, with few random histories
	@$(RUNNER) test --race all ./... -- -short

# Most test clusters run a build of muster-local without Muster, next to Muster's own binaries. A change to one
# component then repeats only the tests that start it. Once that binary exists, "make build" keeps it current.
NOMUSTER       := bin/muster-local-nomuster
BUILD_NOMUSTER := hack/go-build -tags nomuster -ldflags "$(LDFLAGS)" -o $(NOMUSTER) ./cmd/muster-local

test-binaries: setup build demo-spark $(TESTS)
	@$(RUNNER) tools
	@[ -e $(NOMUSTER) ] || $(BUILD_NOMUSTER)

suites: ## list the suites of slow tests
	@$(RUNNER) suite --list

# Without "export", make stops passing the STRICT of its environment to any recipe.
suite: export STRICT ?= 1
suite: ## run suites of slow tests (NAME=spark, NAME="spark jobs" or NAME=all)
	@$(RUNNER) suite --list $(NAME)
	@[ "$(NAME)" ] || { echo "NAME is not set: use one of the commands above" >&2; exit 2; }
	@$(SUPERVISE) $(MAKE) --no-print-directory test-binaries
	@$(RUNNER) suite $(NAME)

test-all: ## run "make test" and every suite, which takes hours
	@$(SUPERVISE) $(MAKE) --no-print-directory -k -j 1 test suite NAME=all STRICT=$(STRICT)

# Aliases for suites and for former names.
test-oldest-node test-upgrade test-numa test-colocation test-sriov: test-binaries
	@$(RUNNER) suite $(@:test-%=%)
seeded-bugs: $(TESTS)
	@$(RUNNER) suite $@
rooms: test-packages
stories: test-e2e

test-versions: build $(TESTS) ## run the core gang tests on older Kubernetes (VERSIONS="1.34 1.35 1.36"), and the suite oldest-node with 1.34
	@GOTESTSUM=$(TESTS) $(SUPERVISE) hack/test-versions $(or $(VERSIONS),1.34 1.35 1.36)

# The guest kernel is unpacked from a Debian package. It is not installed.
guest-kernel: $(CACHE)/guest-kernel-6.12

$(CACHE)/guest-kernel-6.12:
	@hack/install-debian.sh emulation
	@hack/fetch-guest-kernel $@

# The number of random cases that each property test runs in "make soak" and "make histories".
HISTORIES ?= 10000
share = $$(($(HISTORIES) / $(1)))

soak: $(TESTS) ## run the property tests with new seeds, and the scheduler's with many cases (HISTORIES=10000)
	@$(SUPERVISE) hack/soak $(HISTORIES) $(TESTS) $(CI_TOOL)

# The kubelet's model uses only one core, so it runs first, while CI's other stages use the rest. A test also runs on one
# core, so the longest test is split by seed.
histories: ## run the scheduler's property tests on 10,000 random histories with fixed seeds, as CI does
	@$(RUNNER) run kubelet-model -- go test -vet=off -ldflags='-s -w' -count 1 -timeout 3h -run TestModelPredictsKubelet \
		./test/scheduler/kubeletoracle -rapid.seed 1 -rapid.checks $(HISTORIES)
	@$(RUNNER) run histories -- hack/histories '^TestHistories$$' 1 $(call share,2) '^TestHistories$$' 2 $(call share,2) \
		'^TestHistoriesOf' 1 $(call share,10) $(RARE_HISTORIES)

# A conflicting victim that seems to fit beside its preemptor, a promise during the check of a preemptor's plan,
# a victim with victims of its own, a victim that two preemptions share, and two non-preemptible gangs that start in one step.
RARE_HISTORIES := '^TestGuaranteeThatEvictionsEndBesideAntiAffinity$$' 38782 1 \
	'^TestGuaranteeOfPromises$$' 13406700993065 1 '^TestGuaranteeThatEvictionsEnd$$' 10740585957278 1 \
	'^TestHistoriesOfNotices$$' 26949054770546 1 '^TestHistories$$' 1195832 1

# The command of the suite with this name.
guarantees:
	@$(RUNNER) run guarantees -- hack/histories '^TestGuarantee' $(SEED) $(call share,10)

# The number of mutated manifests for each of four kinds, including the manifests that the CRDs reject.
MUTATIONS ?= 250

mutations: export MUSTER_TEST_ALL = 1
mutations: build ## test the operators with 1,000 invalid manifests on a cluster (MUTATIONS=250 for each kind)
	@$(SUPERVISE) go test -vet=off -count 1 -timeout 30m -run 'TestSparkApplicationsRun/mutated' ./test/jobs/sparkoperator -mutations $(MUTATIONS) -v

# SPARK_HOME can list several directories, as PATH does. UPDATE=-update stores Spark's output as the expected results.
conformance: export SPARK_HOME ?= $(CACHE)/spark/4.3.0
conformance: ## compare Muster's handling of Spark settings with the Spark in SPARK_HOME (default: the demo's Spark, if built)
	go test -count 1 -run AtHand ./internal/spark/sparkconf ./internal/spark/submission $(UPDATE)

bench: build ## run one round of benchmarks against other schedulers (half an hour)
	$(BENCH) --scenario $(GANG_SCENARIOS),spark-burst,loop --out $(BENCH_OUT)

bench-quick: build ## run only the benchmarks with gangs of 20 pods (a few minutes)
	$(BENCH) --scenario pre-created/100x20,concurrent/100x20 --out $(BENCH_OUT)-quick

# Benchmarks run with Go's default garbage collector settings.
BENCH := env -u GOGC -u GOMEMLIMIT bin/muster-bench run --rounds 1
GANG_SCENARIOS := pre-created/100x20,pre-created/4x500,pre-created/1x2000,concurrent/100x20,concurrent/4x500,concurrent/1x2000
BENCH_OUT := bench-results

COMMANDS ?= ./cmd/...

build: ## build the binaries into bin/
	@echo "building the programs"
	@mkdir -p bin/.built
	@# go build skips linking if the binary in bin/.built is current.
	@hack/go-build -ldflags "$(LDFLAGS)" -o bin/.built/ $(COMMANDS)
	@# NVIDIA's library needs cgo. muster-nvml imports no Kubernetes packages, which cgo would compile again.
	@if [ "$(COMMANDS)" != ./cmd/... ]; then :; elif command -v $${CC:-gcc} > /dev/null; then CGO_ENABLED=1 CGO_CFLAGS="-O2 -Wno-deprecated-declarations" go build -ldflags "-s -w" -o bin/.built/ ./cmd/muster-nvml; \
		else echo "no C compiler: muster-nvml will not detect GPUs; run apt-get install gcc libc6-dev"; fi
	@# Copy only changed binaries. The others keep their modification times, on which the cache of "go test" depends.
	@for new in bin/.built/*; do cmp -s $$new bin/$${new##*/} || cp --remove-destination $$new bin/; done
	@[ ! -e $(NOMUSTER) ] || $(BUILD_NOMUSTER)

# The image has separately built binaries that include the release version.
TO = --image "$(IMAGE)" $(if $(PUSH),--push) $(if $(PLAIN_HTTP),--plain-http)

image: ## build Muster's image as dist/muster-image.tar (IMAGE=registry.example.com/muster:0.1.0 sets its name)
	go run ./hack/release image $(TO)

push-image: PUSH := 1
push-image: image ## build Muster's image and push it to the registry in IMAGE (PLAIN_HTTP=1 for a registry without TLS)

vm-image: ## build an image for LightVMs as dist/vm-image.tar (IMAGE=registry.example.com/machine:1; PUSH=1; PACKAGES=git,vim adds packages)
	go run ./hack/release vm-image $(TO) $(if $(PACKAGES),--packages "$(PACKAGES)")

package: ## build a release in dist/: images, chart, CLI, local cluster (PLATFORMS=linux/amd64,darwin/arm64; PUSH=1 IMAGE=…)
	go run ./hack/release package $(TO) $(if $(PLATFORMS),--platforms "$(PLATFORMS)") $(if $(URL),--url "$(URL)")

load-image: image build ## build Muster's image and load it into the nodes of the running local cluster
	bin/muster-local load-image dist/muster-image.tar

GENERATE := go generate ./api/... ./charts/... ./operators/...

generate: ## regenerate the deep copy functions, CRDs and reference pages
	$(GENERATE)
	@$(MAKE) --no-print-directory build
	go generate ./hack/manual

check-generated: ## check that the generated code is current; the tests of hack/manual check the reference pages
	@$(RUNNER) run generated --fix "make generate" -- $(GENERATE)
	@$(RUNNER) run console-types --fix "make console-types" -- make -s console-types

console: lint-console ## build the console's web UI, whose output is committed; needs Node.js
	@hack/console-modules
	cd notebooks-api/console/web && npm run build

console-types: ## regenerate the console's types from the OpenAPI description; needs Node.js
	@hack/console-modules
	cd notebooks-api/console/web && npm run --silent types

lint: lint-prose lint-go lint-python ## run vet, and check formatting, style, import rules and prose
	@if command -v npm > /dev/null; then $(SUPERVISE) $(MAKE) --no-print-directory lint-console; else echo "without npm, the console's TypeScript is not checked"; fi

# The linter's live heap can exceed the common memory limit, at which it would do little but collect garbage.
LINT_GO = GOGC=150 GOMEMLIMIT=off $(RUNNER) run lint -- $(LINT) run --allow-parallel-runners

lint-go: $(LINT)
	@$(LINT_GO) ./...

lint-python:
	@hack/lint-python "$(CACHE)"

lint-prose:
	@hack/go-run ./hack/prose

lint-console:
	@$(RUNNER) run console -- sh -c 'hack/console-modules && cd notebooks-api/console/web && npm run --silent check'

# build-tool builds a command from the tool's own module, once for each version.
define build-tool
@mkdir -p $(@D)
@echo "building $(@F) (once)"
@cd $| && $(CURDIR)/hack/go-build -o $@ $(1)
endef

$(LINT): | tools/build/golangci-lint
	$(call build-tool,github.com/golangci/golangci-lint/v2/cmd/golangci-lint)

$(TESTS): | tools/build/gotestsum
	$(call build-tool,gotest.tools/gotestsum)

setup: ## install missing build and test dependencies on Debian 12
	@hack/install-debian.sh

clean: ## remove bin/ and dist/, and keep the caches outside the checkout
	rm -rf bin dist
