# Run `make` without arguments to list the targets.
SHELL       := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

CACHE := $(if $(XDG_CACHE_HOME),$(XDG_CACHE_HOME),$(HOME)/.cache)/muster
LINT  := $(CACHE)/tools/golangci-lint-v2.6.2
TESTS := $(CACHE)/tools/gotestsum-v1.13.0

# All builds use the same flags, so that they share the build cache, also across images and checkouts. Omitting debug
# information saves a tenth of the compile time. -trimpath makes releases independent of the checkout's directory.
export GOFLAGS     ?= -buildvcs=false -trimpath -gcflags=all=-dwarf=false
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

.PHONY: help demo demo-spark test test-all test-versions test-oldest-node test-upgrade test-numa test-colocation test-sriov guest-kernel soak histories mutations seeded-bugs conformance bench bench-quick build console console-types generate image push-image load-image vm-image package lint lint-console setup clean unit race test-packages test-e2e rooms stories

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

demo: ## run real Spark applications as gangs on a local cluster (compare with SCHEDULER=default-scheduler)
	@# Install packages and build the Spark image while Go compiles.
	@$(MAKE) --no-print-directory -j 2 demo-spark build COMMANDS=./cmd/muster-local
	go run ./demo --scheduler $(or $(SCHEDULER),muster)

# Only real nodes run Spark, and they need root. A failure is ignored here: the demo builds the image again if it needs it.
demo-spark: setup
	@[ "$$(id -u)" != 0 ] || go run ./demo/sparkimage internal/demo/app || true

# The end-to-end tests, which run on clusters, and the tests of the benchmark harness. The slowest packages come first.
E2E_PACKAGES := ./test/jobs/spark ./demo ./test/jobs/tensorflow ./test/jobs/sparkoperator ./test/scheduler/restarts ./charts/... ./internal/dev/localcluster/... ./test/... ./benchmarks/...

# tested lists only the packages that have tests. Otherwise the race detector would needlessly compile all imports of
# the other packages, including all of Kubernetes.
tested        = go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' $(1)
test_packages = $$($(call tested,./...) | grep -vxFf <($(call tested,$(E2E_PACKAGES))))

# Vet runs as part of lint. At the end, gotestsum lists the skipped tests with their reasons.
GO_TEST := $(TESTS) --format pkgname -- -vet=off -ldflags='-s -w' -timeout 40m

# End-to-end tests spend much of their time waiting. The package tests run in parallel at a lower priority, so that they
# use the idle CPU time without starving the end-to-end tests.
test: ## run the unit, property, cluster and end-to-end tests
	@$(MAKE) --no-print-directory -k -j 2 test-packages test-e2e

test-all: export MUSTER_TEST_ALL = 1
test-all: test seeded-bugs ## run "make test" and the slow tests, for nightly runs

test-packages: setup build $(TESTS) ## run the tests of each package
	nice -n 5 $(GO_TEST) -p 2 $(test_packages)

# The race detector needs a second build of Kubernetes, so CI runs this target but "make test" does not. It skips the
# end-to-end tests, whose components run in separate processes that the detector cannot see. By default the detector
# sleeps for 1 s when each test binary exits. GORACE shortens that.
race: export GORACE := atexit_sleep_ms=50
race: build $(TESTS) ## run the tests of each package with the race detector
	CGO_ENABLED=1 $(GO_TEST) -race $(test_packages)

test-e2e: setup build $(TESTS) ## run the end-to-end tests on local clusters
	$(GO_TEST) -p 3 $$($(call tested,$(E2E_PACKAGES)))

# Aliases for the former names of these targets.
rooms: test-packages
stories: test-e2e

unit: $(TESTS) ## run the tests that start no cluster, with few random histories
	CGO_ENABLED=1 $(GO_TEST) -race -short $$($(call tested,./...))

test-versions: build $(TESTS) ## run the core gang tests on older Kubernetes (VERSIONS="1.34 1.35 1.36"), and test-oldest-node with 1.34
	GOTESTSUM=$(TESTS) hack/test-versions $(or $(VERSIONS),1.34 1.35 1.36)

OLDEST_NODE := $(CACHE)/oldest-node-1.34-1.7

test-oldest-node: setup build $(TESTS) ## run GPU pods across an upgrade of the node daemon, on kubelet 1.34 and containerd 1.7
	@hack/install-debian.sh versions
	@hack/fetch-oldest-node $(OLDEST_NODE)
	MUSTER_TEST_NODE_BINARIES=$(OLDEST_NODE) $(GO_TEST) -count 1 ./test/node/oldestnode

test-upgrade: build ## test an upgrade from another commit, and the rollback, while gangs run (FROM=v0.1.0)
	hack/test-upgrade $(FROM)

# The tests in an emulated machine take more than half an hour, so "make test" does not run them.
test-numa: setup build $(TESTS) guest-kernel ## run pods on a real kubelet with two NUMA nodes, in an emulated machine
	@hack/install-debian.sh emulation
	MUSTER_EMULATE=1 CGO_ENABLED=0 $(TESTS) --format standard-verbose -- -vet=off -count 1 -timeout 2h -p 1 ./test/node/numaguest

test-colocation: setup build $(TESTS) guest-kernel ## test workload classes and disk quotas on cgroup v2, in an emulated machine
	@hack/install-debian.sh emulation
	MUSTER_EMULATE=1 CGO_ENABLED=0 $(TESTS) --format standard-verbose -- -vet=off -count 1 -timeout 1h ./test/node/colocationguest

# The emulated SR-IOV network card needs QEMU 10.
test-sriov: setup build $(TESTS) guest-kernel ## test pods with SR-IOV virtual functions, in an emulated machine
	@hack/install-debian.sh emulation
	@hack/fetch-emulator $(CACHE)/emulator
	MUSTER_EMULATE=1 MUSTER_EMULATOR=$(CACHE)/emulator CGO_ENABLED=0 $(TESTS) --format standard-verbose -- -vet=off -count 1 -timeout 1h -p 1 -run 'InAMachine|Workers' ./test/node/sriov ./test/node/numaguest

# The guest kernel is unpacked from a Debian package. It is not installed.
guest-kernel: $(CACHE)/guest-kernel-6.12

$(CACHE)/guest-kernel-6.12:
	@hack/install-debian.sh emulation
	@hack/fetch-guest-kernel $@

# The number of random cases that each property test runs in "make soak" and "make histories".
HISTORIES ?= 10000
SOAK := CGO_ENABLED=0 $(TESTS) --format standard-verbose -- -vet=off -count 1 -timeout 3h -rapid.checks $(HISTORIES)

soak: $(TESTS) ## run the property tests with many random cases (HISTORIES=10000)
	$(SOAK) -run 'TestHistories|TestNoAlignedMember|TestModelPredictsKubelet' ./scheduler/core ./test/scheduler/kubeletoracle
	$(SOAK) ./scheduler/numa ./scheduler/cluster ./scheduler/ledger ./scheduler/planner ./scheduler/queue

# A test runs its histories on one core, so two processes split the work. The seeds are fixed, so that the CI result
# depends only on the change. "make soak" uses random seeds.
histories: ## run the scheduler's property tests on 10,000 random histories with fixed seeds, as CI does
	go test -c -vet=off -o $(CACHE)/core.test ./scheduler/core
	cd scheduler/core && printf '%s\n' 1 2 | xargs -P 2 -I {} \
		$(CACHE)/core.test -test.run '^TestHistories$$' -test.timeout 2h -rapid.seed {} -rapid.checks $$(( $(HISTORIES) / 2 ))
	cd scheduler/core && printf '%s\n' Convergence Consolidation Reclaim Bookings Forecasts Parts Shares Pools Flavors Notices GPUShares | xargs -P 2 -I {} \
		$(CACHE)/core.test -test.run '^TestHistoriesOf{}$$' -test.timeout 2h -rapid.seed 1 -rapid.checks $$(( $(HISTORIES) / 10 ))
	go test -vet=off -count 1 -run TestModelPredictsKubelet ./test/scheduler/kubeletoracle -rapid.seed 1 -rapid.checks $(HISTORIES)

# The number of mutated manifests for each of four kinds, including the manifests that the CRDs reject.
MUTATIONS ?= 250

mutations: export MUSTER_TEST_ALL = 1
mutations: build ## test the operators with 1,000 invalid manifests on a cluster (MUTATIONS=250 for each kind)
	go test -vet=off -count 1 -timeout 30m -run 'TestSparkApplicationsRun/mutated' ./test/jobs/sparkoperator -mutations $(MUTATIONS) -v

seeded-bugs: $(TESTS) ## inject known bugs one at a time, and check that the property tests catch them
	CGO_ENABLED=0 $(TESTS) --format standard-verbose -- -vet=off -count 1 -timeout 1h -run TestPropertiesCatchSeededBugs ./scheduler/core -seeded-bugs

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
	@mkdir -p bin/.built
	@# go build skips linking if the binary in bin/.built is current.
	@hack/go-build -ldflags "$(LDFLAGS)" -o bin/.built/ $(COMMANDS)
	@# NVIDIA's library needs cgo. muster-nvml imports no Kubernetes packages, which cgo would compile again. The demo has
	@# no GPUs, so it skips this step and saves half a minute.
	@if [ "$(COMMANDS)" != ./cmd/... ]; then :; elif command -v $${CC:-gcc} > /dev/null; then CGO_ENABLED=1 CGO_CFLAGS="-O2 -Wno-deprecated-declarations" go build -ldflags "-s -w" -o bin/.built/ ./cmd/muster-nvml; \
		else echo "no C compiler: muster-nvml will not detect GPUs; run apt-get install gcc libc6-dev"; fi
	@# Copy only changed binaries. The others keep their modification times, so cached test results stay valid.
	@for new in bin/.built/*; do cmp -s $$new bin/$${new##*/} || cp --remove-destination $$new bin/; done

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

generate: ## regenerate the deep copy functions, CRDs and configuration reference
	go generate ./api/... ./charts/... ./operators/... ./hack/manual

console: lint-console ## build the console's web UI, whose output is committed; needs Node.js
	cd notebooks-api/console/web && npm run build

console-types: ## regenerate the console's types from the OpenAPI description; needs Node.js
	@$(MAKE) --no-print-directory build COMMANDS=./cmd/muster-api
	cd notebooks-api/console/web && PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD=1 npm ci --no-audit --no-fund && npm run types

lint: $(LINT) ## run vet, and check formatting, style, import rules and prose
	$(LINT) run ./...
	go run ./hack/prose
	@if command -v npm > /dev/null; then $(MAKE) --no-print-directory lint-console; else echo "without npm, the console's TypeScript is not checked"; fi

lint-console:
	cd notebooks-api/console/web && PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD=1 npm ci --no-audit --no-fund && npm run check

# build-tool builds a command from the tool's own module, once for each version.
define build-tool
@mkdir -p $(@D)
@echo "building $(@F) (once)"
@cd $(<D) && $(CURDIR)/hack/go-build -o $@ $(1)
@touch $@
endef

$(LINT): tools/build/golangci-lint/go.mod
	$(call build-tool,github.com/golangci/golangci-lint/v2/cmd/golangci-lint)

$(TESTS): tools/build/gotestsum/go.mod
	$(call build-tool,gotest.tools/gotestsum)

setup: ## install missing build and test dependencies on Debian 12
	@hack/install-debian.sh

clean: ## remove bin/ and dist/, and keep the caches outside the checkout
	rm -rf bin dist
