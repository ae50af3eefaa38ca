# All tasks of this repository. Requires Node.js 26, npm and make. `make test` installs the dependencies itself.

MOCHA := node_modules/.bin/mocha
SOURCE_DIRS := src controller broker test
COMMA := ,

# Tests that have their own targets, because they take minutes each or need third-party clients.
LONG := $(addprefix dist/test/system/,e2e/long/% interop/% console/browser/% features/bucket/stores/% deploy/% \
	examples/% kubernetes/% platforms/%)
# The system tests and the tests of tools. They belong to `make test-slow`, except for ALSO_FAST.
SLOW_DIRS := dist/test/system/% dist/test/tools/%
ALSO_FAST := $(addprefix dist/test/system/,e2e/failover.test.js docs/manual.test.js docs/code-layout.test.js docs/facts/%)
# These lists are expanded in recipes, after the build.
SUITE = $(filter-out $(LONG),$(sort $(shell find dist/test -name '*.test.js')))
FAST_FILES = $(filter $(ALSO_FAST),$(SUITE)) $(filter-out $(SLOW_DIRS),$(SUITE))
SLOW_FILES = $(filter-out $(FAST_FILES),$(SUITE))
SAMPLE_DIRS := $(patsubst %,dist/test/system/%/%,console diagnosis package features/queue features/records \
	features/schema/registry) \
	dist/test/system/memory/floods.% dist/test/system/memory/table-budget.% \
	dist/test/tools/mutants/% dist/test/tools/sim/checkers/% dist/test/tools/sim/features/queue/job-failover-%
# The number of test files that run in parallel: two per core, because many tests spend their time waiting for clusters.
TEST_JOBS ?= $(shell node -p 'Math.min(2 * os.availableParallelism(), 12)')
PARALLEL_MOCHA = $(MOCHA) --parallel --jobs $(TEST_JOBS)
# The tests that SHORT=1 runs on the other Node versions: those that depend on native code or on V8's behavior.
SLICE := $(foreach dir,src/lib/base src/lib/records src/lib/rpc controller/raft broker/log,'dist/test/unit/$(dir)/**/*.test.js')

# The older Node.js versions that the packages support. Their binaries are installed as npm packages.
NODES := 20.19.6 24.24.1
NODE_PACKAGE = node-$(shell node -p 'process.platform + "-" + process.arch')
NODE_BINARIES = $(foreach version,$(NODES),.cache/node-$(version)/node_modules/$(NODE_PACKAGE)/bin/node)
OLDEST_NODE = $(firstword $(NODE_BINARIES))

BUF_VERSION := 1.76.0
BUF := .cache/buf-$(BUF_VERSION)/node_modules/.bin/buf

C8_VERSION := 12.0.0
C8 := .cache/c8-$(C8_VERSION)/node_modules/.bin/c8

# The drills that `make drill-smoke` runs, and the number of trials of each.
DRILLS := kill-leader kill-follower kill-controller kill-leader-and-controller pause-leader kill-all disk-full \
	replace-controllers scale-out \
	isolate-leader wrong-clock kill-coordinator group-churn queue transactions bit-rot disk-fault mirror publish
TRIALS ?= 3
WEIR := node dist/src/cli/main.js

.PHONY: build test test-slow test-sample release-check e2e lint verify fix rpc-types proto proto-check proto-breaking proto-builds demo bench bench-kafka bench-baseline bench-mirror profile cluster fuzz clean test-nodes drill-smoke interop \
	interop-mirrors bad-network pack pack-test pack-test-all test-examples kafka-messages kafka-responses differential sim sim-shrink sim-raft sim-traffic mutants compat-sample docs \
	earlier-releases drill-upgrade drill-disk-fault test-buckets test-console test-deploy test-kubernetes test-platforms test-memory test-core help coverage soak bench-tiering bench-schemas bench-grpc bench-clients figures schema-verdicts schema-contracts

# Installs when node_modules is missing or older than the lock file.
node_modules/.package-lock.json: package-lock.json
	npm ci --no-audit --no-fund
	@touch $@

# Lists the targets. Each is described by the first sentence of its comment.
help:
	@awk '/^# / { text = text substr($$0, 3) " "; next } \
		/^[a-z0-9-]+:/ { sub(/:.*/, ""); sub(/\. .*/, "", text); printf "%-17s %s\n", $$0, text } \
		{ text = "" }' Makefile

# Compiles, and bundles the servers and the console. Removes the output of deleted sources so that no stale test runs.
build: node_modules/.package-lock.json
	@node src/tools/build.mjs

# Runs the fast tests. The last line of output is `N passed, N failed[, N skipped]`.
test: build
	@$(PARALLEL_MOCHA) --fgrep @slow --invert $(FAST_FILES)

# Builds the earlier releases from the Git history. Beside other tests, a build could exceed the timeout of its test.
earlier-releases: build
	@node dist/test/system/compat/earlier-release/main.js all

# Runs the tests that `make test` skips. First come those with `@slow` in their title, then the rest of SLOW_DIRS.
test-slow: earlier-releases
	@$(PARALLEL_MOCHA) --fgrep @slow $(SUITE); status=$$?; \
	$(PARALLEL_MOCHA) --fgrep @slow --invert $(SLOW_FILES) && exit $$status

# Runs the part of `make test-slow` that CI runs for every commit, including all compatibility tests.
test-sample: earlier-releases
	@$(PARALLEL_MOCHA) $(filter dist/test/system/compat/%,$(SUITE)); status=$$?; \
	$(PARALLEL_MOCHA) --fgrep @slow --invert $(filter $(SAMPLE_DIRS),$(SUITE)) && exit $$status

# Builds a copy without broker/features, and runs the failover tests and the plain simulator on it.
test-core: node_modules/.package-lock.json
	@.ci/test-core

# Runs all checks that a release must pass. ONLY="slow sim" selects some of the jobs in .ci/run.
release-check:
	@env -u ONLY -u MAKEFLAGS .ci/run $(or $(ONLY),all)

$(C8):
	npm install --prefix .cache/c8-$(C8_VERSION) --no-save --no-package-lock --no-audit --no-fund c8@$(C8_VERSION)

# Reports the branch coverage of `make test`, or of the test files in FILES. Annotated sources go to .cache/coverage.
# Nodes that run as separate processes use the bundles, and are not measured.
coverage: build $(C8)
	@$(C8) --reports-dir .cache/coverage --temp-directory .cache/coverage/tmp --reporter text --reporter lcov \
		--include 'dist/src/**' --include 'dist/broker/**' --include 'dist/controller/**' \
		$(MOCHA) --exit $(or $(FILES),--fgrep @slow --invert $(FAST_FILES))

# Tests the console in the Chromium on PATH. SCREENSHOTS=dir saves a picture of every view, and ONLY=queues selects
# a file.
test-console: build
	@$(MOCHA) 'dist/test/system/console/browser/**/$(or $(ONLY),*).test.js'

# Overloads one broker with connections, stalled consumers and large requests. Needs an open file limit of 20,000.
test-memory: build
	@node --enable-source-maps dist/test/system/memory/main.js

# Runs the end-to-end tests, including the long ones.
e2e: build
	@$(MOCHA) 'dist/test/system/e2e/**/*.test.js'

# Checks formatting, lint rules and import rules.
lint: rpc-types
	node_modules/.bin/biome format
	node_modules/.bin/tsc -p deploy/helm
	node_modules/.bin/oxlint $(SOURCE_DIRS) deploy/helm
	node_modules/.bin/depcruise --config .dependency-cruiser.cjs $(SOURCE_DIRS)

# Builds, lints and tests without changing any file under version control.
verify: build lint proto-check test test-slow

# Applies the linter's and the formatter's fixes to the sources.
fix: rpc-types
	node_modules/.bin/oxlint --fix $(SOURCE_DIRS) deploy/helm
	node_modules/.bin/biome format --write

# Generates the TypeScript types of the gRPC protocol, unless they are current. `make build` does this too.
rpc-types: node_modules/.package-lock.json
	@node src/tools/rpc-types.mjs

# Generates the TypeScript types and the flat copies (proto/*.proto and proto/go-plugins) from src/proto.
proto: rpc-types
	@node src/tools/flat-protos.mjs

# Checks that the flat copies match src/proto.
proto-check:
	@node src/tools/flat-protos.mjs --check

$(BUF):
	npm install --prefix .cache/buf-$(BUF_VERSION) --no-save --no-package-lock --no-audit --no-fund @bufbuild/buf@$(BUF_VERSION)

# Checks with `buf breaking` that proto/ is compatible with every release.
proto-breaking: proto-check $(BUF)
	@.ci/proto-breaking $(BUF)

# Generates and compiles stubs in proto/ and src/proto with buf, Go and protoc. A test is skipped if it lacks a tool.
proto-builds: build $(BUF)
	@PATH="$(abspath $(dir $(BUF))):$$PATH" $(MOCHA) dist/test/system/examples/proto-directories.test.js

# Streams data through a six-node cluster, kills a leader, and verifies that nothing was lost.
demo: build
	@node dist/test/tools/demo/main.js

# Runs the benchmarks.
bench: build
	@node dist/test/tools/bench/main.js

# Benchmarks Kafka (installed by Maven) and Weir with the same clients. test/tools/bench/README.md lists the options.
bench-kafka: build
	@node dist/test/tools/bench/peers/kafka/main.js

# Checks that no headline rate is below 0.97 of another build's. Options: BASELINE=DIR, ONLY=zstd,keyed-*, ROUNDS=n,
# FORMAT=json, SMOKE=1. test/tools/bench/README.md describes the method and its duration.
bench-baseline: build
	@node dist/test/tools/bench/crossover/main.js

# Copies from Kafka with a mirror and with MirrorMaker 2, and compares them.
bench-mirror: build
	@node dist/test/tools/bench/mirror/main.js

# Measures tiered storage, with Kafka's beside it.
bench-tiering: build
	@node --expose-gc dist/test/tools/bench/tiering/main.js

# Measures the schema registry. Options: ONLY=idle,lookup,failover, BASELINE=dir, PEER=url.
bench-schemas: build
	@node dist/test/tools/bench/schemas/main.js

# Measures the gRPC API with a Go client. Options: ONLY=rates,distance,idle-*, BASELINE=DIR, ROUNDS=n, FORMAT=json, SMOKE=1.
bench-grpc: build
	@node dist/test/tools/bench/grpc/main.js

# Compares the SDK with the Kafka clients for Node.js. Options: ROUNDS=n, FORMAT=json, SMOKE=1.
bench-clients: build
	@node dist/test/tools/bench/peers/node-clients/main.js

# Runs every benchmark that the manual publishes, stores the results, and regenerates the tables. SMOKE=1 only checks
# that this works, and writes the results and the page to .cache/smoke-results.
figures: export STORE = 1
figures: export TRIALS = $(if $(SMOKE),1,20)
figures: export JOBS_PERCENT = $(if $(SMOKE),5,100)
figures: build
	@BENCH=idle,console-memory node dist/test/tools/bench/main.js
	@BENCH=kill-controller,pause-leader,isolate-leader,kill-coordinator,group-churn,transactions,queue \
		node dist/test/tools/bench/main.js
	@BENCH=bullmq,record-ids,processes,groups node dist/test/tools/bench/main.js
	@ulimit -n 1024 && TMPDIR=/dev/shm BENCH=growth node dist/test/tools/bench/main.js
	@node dist/test/tools/bench/grpc/main.js
	@node dist/test/tools/bench/peers/kafka/main.js
	@ONLY=many-leaders:1 node dist/test/tools/bench/peers/kafka/main.js
	@node dist/test/tools/bench/peers/node-clients/main.js
	@node dist/test/system/docs/main.js

# Records CPU profiles of a broker under Kafka clients in .cache/profiles. NAME=before adds a prefix to the file names.
profile: build
	@node dist/test/tools/bench/profile/main.js

# Starts three controllers and three brokers on this machine. Their data is deleted when they stop.
cluster: build
	@$(WEIR) up --ephemeral

# Simulates a cluster on virtual time. SEED=n runs one seed and prints its timeline. RUNS=n runs n seeds from SEED
# (default 1) on all cores and stops at the first failure, unless KEEP=1. See test/tools/sim/README.md.
sim: build
	@node --enable-source-maps dist/test/tools/sim/main.js

# Shrinks a failing SEED to the steps needed to reproduce the failure. MUTANT=n injects that bug first.
sim-shrink: build
	@node --enable-source-maps dist/test/tools/sim/main.js shrink

# Simulates Raft alone. RUNS=n runs n seeds from FROM on all cores. SEED=n runs one, and prints its trace on failure.
sim-raft: build
	@node --enable-source-maps dist/test/tools/raft-sim/main.js

# Counts the messages of idle simulated clusters, with and without ping rotation. Option: BROKERS=12,50,200.
sim-traffic: build
	@node --enable-source-maps dist/test/tools/sim/traffic/main.js

# Injects each bug into a copy of the build and counts the seeds that the simulator needs to find it. Option: ONLY=3,14.
mutants: build
	@node --enable-source-maps dist/test/tools/mutants/main.js

.cache/node-%/node_modules/$(NODE_PACKAGE)/bin/node:
	npm install --prefix .cache/node-$* --no-save --no-package-lock --no-audit --no-fund $(NODE_PACKAGE)@$*

# Runs the tests (a subset with SHORT=1) on each version in NODES, and checks that one seed has the same trace on all.
test-nodes: build $(NODE_BINARIES)
	@trace() { SEED=3 $$1 dist/test/tools/sim/main.js | grep '^trace hash'; }; \
	expected=$$(trace node); status=$$?; for node in $(NODE_BINARIES); do \
		echo "Node $$($$node --version)"; \
		[ "$$(trace $$node)" = "$$expected" ] || { echo "FAILED seed 3 has a different trace on $$node"; status=1; }; \
		PATH="$(CURDIR)/$$(dirname $$node):$$PATH" $$node $(PARALLEL_MOCHA) $(if $(SHORT),$(SLICE),$(SUITE)) || status=1; \
	done; exit $$status

# As in the tests, an internal error that an error boundary would normally contain fails the drill.
drill-smoke drill-disk-fault: export WEIR_FAIL_FAST = 1

# Runs a few trials of each drill. A drill injects a fault under load and then counts lost records.
drill-smoke: build
	@passed=0; failed=0; for drill in $(DRILLS); do \
		if $(WEIR) drill $$drill --trials $(TRIALS); then passed=$$((passed + 1)); \
		else echo "FAILED drill $$drill: exit code $$?"; failed=$$((failed + 1)); fi; \
	done; \
	echo "$$passed passed, $$failed failed"; [ $$failed -eq 0 ]

# Runs the whole matrix of the disk-fault drill. SEED=n chooses other files, bytes and restart orders.
drill-disk-fault: build
	@$(WEIR) drill disk-fault $(if $(SEED),--seed $(SEED))

# Builds the previous release from the Git history, and runs the rolling-upgrade drill from it. Option: RELEASE=0.2.
drill-upgrade: build
	@from=$$(node dist/test/system/compat/earlier-release/main.js $(RELEASE)) \
		&& $(WEIR) drill rolling-upgrade --from "$$from" --trials $(TRIALS)

# Replays files of compatibility cases through a schema registry's REST API, and prints how many verdicts agree. Options:
# CASES="a.json b.json" and REGISTRY=URL (default: a temporary cluster).
schema-verdicts: build
	@node --enable-source-maps dist/test/tools/schema-verdicts/main.js $(if $(REGISTRY),--registry $(REGISTRY)) $(CASES)

# Tests data contracts and GUIDs. With REGISTRY=URL, compares with that empty Confluent registry, and writes to it.
schema-contracts: build
	@WEIR_TEST_REGISTRY=$(REGISTRY) node_modules/.bin/mocha dist/test/system/features/schema/registry/contracts.test.js

# Fuzzes every listener of a cluster. Options: LISTENER=kafka,sasl and DURATION=seconds per listener (default 60).
fuzz: build
	@node --enable-source-maps dist/test/tools/fuzz/main.js

# Runs mixed workloads under pauses, slow disks and latency, and checks for loss, failovers and leaks. Requires Linux and
# a C compiler. Options: DURATION=30m, DNS=2s (the duration of a lookup) and FORMAT=json.
soak: build
	@node --enable-source-maps dist/test/tools/soak/main.js

# Tests third-party clients and tools against Weir. Each is installed into .cache, or skipped with a reason.
interop: build
	@$(MOCHA) --exit 'dist/test/system/interop/**/*.test.js'

# Migrates from Kafka 4.4 and 3.4 with `weir mirror`. Requires Java 25 or newer, Maven and Python. SHORT=1 omits the tests
# with `@slow` in their title.
interop-mirrors: build
	@$(MOCHA) --exit $(if $(SHORT),--grep @slow --invert) 'dist/test/system/interop/mirrors/*.test.js'

# Tests tiering and restores on a directory, MinIO and SeaweedFS, which micromamba installs. STORES=directory,minio
# selects stores. SHORT=1 omits the tests with `@slow` in their title.
test-buckets: build
	@.ci/with-object-servers $(MOCHA) --exit $(if $(SHORT),--fgrep @slow --invert) 'dist/test/system/features/bucket/stores/*.test.js'

# Tests deploy/ with Prometheus, Helm, Compose and network namespaces. A test is skipped, with the reason, if it lacks a
# program or root privileges. SHORT=1 omits the tests with `@slow` in their title.
test-deploy: build
	@$(MOCHA) --parallel --jobs 3 $(if $(SHORT),--fgrep @slow --invert) 'dist/test/system/deploy/**/*.test.js'

# Tests the Helm chart against a Kubernetes control plane. Requires root, and micromamba to install missing programs.
test-kubernetes: build
	@.ci/test-kubernetes

# Tests the installed tarballs on other platforms and test runners. PLATFORMS=jest,exfat selects files, SHORT=1 omits the
# tests with `@slow` in their title, and TARBALLS=dir uses the output of an earlier `make pack`.
test-platforms: build
	@$(MOCHA) $(if $(SHORT),--fgrep @slow --invert) \
		$(patsubst %,'dist/test/system/platforms/%*.test.js',$(or $(subst $(COMMA), ,$(PLATFORMS)),*))

# Runs Kafka clients over a faulty network against Weir and Kafka. Options: CLIENTS=kafkajs, SEED=2 (other faults).
bad-network: build
	@node --enable-source-maps dist/test/system/interop/bad-network/main.js

# Checks src/lib/kafka/messages against Kafka's own classes. Run it after changing a message. It saves the bytes
# that they write as fixtures for `make test`. Requires Java 25 or newer and Maven.
kafka-messages: build
	@UPDATE=1 $(MOCHA) dist/test/system/interop/kafka-messages.test.js

# Runs the request sequences of test/unit/broker/group against Kafka and saves the responses for `make test`.
# Requires Java 25 or newer and Maven.
kafka-responses: build
	@UPDATE=1 $(MOCHA) dist/test/system/interop/kafka-responses.test.js

# Compares Kafka's and Weir's responses to random requests, for RUNS seeds (default 200) from SEED on.
# Requires Java 25 or newer and Maven.
differential: build
	@node --enable-source-maps dist/test/tools/differential/main.js

# Writes the tarballs of the packages `weir` and `weir-client`. TO=dir selects the directory.
pack: build
	@node dist/src/tools/client/main.js
	@npm pack --loglevel error --pack-destination "$(or $(TO),.)" . ./dist/client

# Installs both packages as a user would, and runs the README's examples and a sample program against them.
# The examples also run on the oldest supported Node.js.
pack-test: build $(OLDEST_NODE)
	@OTHER_NODE=$(abspath $(OLDEST_NODE)) .ci/pack-test

# Like pack-test, but also from git, with four test runners, both module formats and TypeScript >= 5.7.
pack-test-all: build $(OLDEST_NODE)
	@OTHER_NODE=$(abspath $(OLDEST_NODE)) .ci/pack-test all

# Tests the gRPC examples with slow handlers, restarts and HAProxy. Needs haproxy on the PATH. LANGUAGES=Go selects
# languages. SHORT=1 omits the tests with `@slow` in their title.
test-examples: build
	@$(MOCHA) $(if $(SHORT),--fgrep @slow --invert) 'dist/test/system/examples/slow-handlers/*.test.js'

# Records the compatibility sample of a release. CHECKOUT is a built checkout of it. See test/system/compat/README.md.
compat-sample: build
	@node dist/test/system/compat/take/main.js $(CHECKOUT) $(VERSION)

# Updates the generated parts of docs/: commands, settings, protocols, metrics.
docs: build
	@node dist/test/system/docs/main.js

# Removes dist and .cache.
clean:
	rm -rf dist .cache
