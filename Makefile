# Every task of this repository. Needs Node >= 20.19 with npm, and make; `make test` on a fresh clone does the rest.

MOCHA := node_modules/.bin/mocha
SOURCE_DIRS := src controller broker test

# Tests with a target of their own: those that take minutes each, and those that need third-party clients.
LONG := 'dist/test/e2e/long/**' 'dist/test/interop/**'
SUITE := $(addprefix --ignore ,$(LONG)) 'dist/test/**/*.test.js'
# Test files that run at the same time: two for each core, since many tests wait for clusters.
TEST_JOBS ?= $(shell node -p 'Math.min(2 * os.availableParallelism(), 12)')
# The slice of the suite that SHORT=1 runs on the other Nodes: what leans on native code and on the engine.
SLICE := $(foreach dir,base records raft log rpc,'dist/test/$(dir)/**/*.test.js')

# The same flags as the loader's in src/rpc/protos.ts: types must say what it delivers.
PROTO_FLAGS := --longs=Number --enums=Number --defaults --oneofs --grpcLib=@grpc/grpc-js
# common.proto comes along as an import; named here it yields a file with unused lines, which the compiler refuses.
PROTO_GEN := node_modules/.bin/proto-loader-gen-types \
	$(filter-out common.proto,$(notdir $(wildcard proto/*.proto))) --includeDirs=proto \
	--importFileExtension=.ts $(PROTO_FLAGS)
GENERATED := src/rpc/generated
# Names every message and enum in the form that src/rpc/message.ts gives it. `Record` would hide TypeScript's own type.
PROTO_MESSAGES = { echo "import type { Message } from '../message.ts'"; \
	grep -hoE '^export (interface|type) [A-Za-z]+__Output' $(1)/weir/v1/*.ts \
	| sed -E "s/.* (.*)__Output/export type \1 = Message<import('.\/weir\/v1\/\1.ts').\1__Output>/; s/type Record =/type WireRecord =/"; \
	} > $(1)/messages.ts

# Nodes beside the one in use; their binaries come as npm packages.
NODES := 24.22.3 26.12.1
NODE_PACKAGE = node-$(shell node -p 'process.platform + "-" + process.arch')
NODE_BINARIES = $(foreach version,$(NODES),.cache/node-$(version)/node_modules/$(NODE_PACKAGE)/bin/node)

# What `make drill-smoke` runs, and how often.
DRILLS := kill-leader kill-follower kill-controller kill-leader-and-controller pause-leader kill-all disk-full \
	isolate-leader kill-coordinator group-churn transactions bit-rot
TRIALS ?= 3
WEIR := node dist/src/cli/main.js

.PHONY: build test test-slow e2e lint verify fix proto proto-check demo bench bench-kafka profile cluster fuzz clean test-nodes drill-smoke interop \
	bad-network pack-test pack-test-all kafka-messages kafka-responses differential sim sim-shrink sim-raft mutants compat-sample docs

# Installs when node_modules is missing or older than the lock file.
node_modules/.package-lock.json: package-lock.json
	npm ci --no-audit --no-fund
	@touch $@

# Compiles, bundles the nodes, then drops the output of sources that are gone: a deleted test must not run on.
build: node_modules/.package-lock.json
	node_modules/.bin/tsc
	@node dist/src/tools/bundle/main.js
	@chmod +x dist/src/cli/main.js
	@find $(addprefix dist/,$(SOURCE_DIRS)) -name '*.js' 2>/dev/null | while read -r file; do \
		source=$${file#dist/}; [ -e "$${source%.js}.ts" ] || rm -f "$$file" "$$file.map" "$${file%.js}.d.ts"; \
	done

# The last line is `N passed, N failed`, with `, N skipped` if any were.
test: build
	@$(MOCHA) --parallel --jobs $(TEST_JOBS) --fgrep @slow --invert $(SUITE)

# The tests that `make test` leaves out because their title contains `@slow`.
test-slow: build
	@$(MOCHA) --parallel --jobs $(TEST_JOBS) --fgrep @slow $(SUITE)

e2e: build
	@$(MOCHA) 'dist/test/e2e/**/*.test.js'

lint: node_modules/.package-lock.json
	node_modules/.bin/biome format
	node_modules/.bin/oxlint $(SOURCE_DIRS)
	node_modules/.bin/depcruise --config .dependency-cruiser.cjs $(SOURCE_DIRS)

# Everything that says whether the tree is good; changes no file under version control.
verify: build lint proto-check test test-slow

# The only target that rewrites sources.
fix: node_modules/.package-lock.json
	node_modules/.bin/oxlint --fix $(SOURCE_DIRS)
	node_modules/.bin/biome format --write

proto: node_modules/.package-lock.json
	rm -rf $(GENERATED)
	$(PROTO_GEN) --outDir=$(GENERATED)
	$(call PROTO_MESSAGES,$(GENERATED))

proto-check: node_modules/.package-lock.json
	@rm -rf .cache/generated && mkdir -p .cache
	@$(PROTO_GEN) --outDir=.cache/generated
	@$(call PROTO_MESSAGES,.cache/generated)
	@diff -r $(GENERATED) .cache/generated \
		|| { echo '$(GENERATED) is not what proto/ says: run `make proto`'; exit 1; }

demo: build
	@node dist/test/demo/main.js

bench: build
	@node dist/test/bench/main.js

# Kafka itself, brought by Maven, beside Weir under the same clients. ONLY=rf3-default,consume: some; ROUNDS=n.
bench-kafka: build
	@node dist/test/bench/peers/kafka/main.js

# Records CPU profiles of a broker under Kafka clients in .cache/profiles. NAME=before adds a prefix to the file names.
profile: build
	@node dist/test/bench/profile/main.js

# Three controllers and three brokers on this machine; their data goes when they do.
cluster: build
	@$(WEIR) up --ephemeral

# A whole cluster on virtual time: SEED alone runs one seed and draws what happened; RUNS=n that many from SEED on
# (default 1), on all cores, until one fails, or with KEEP=1 all of them. See test/sim/README.md for more.
sim: build
	@node --enable-source-maps dist/test/sim/main.js

# Reduces a failing SEED to the few steps that it needs. MUTANT=n plants that bug first.
sim-shrink: build
	@node --enable-source-maps dist/test/sim/main.js shrink

# The bare Raft simulator: RUNS seeds from FROM on, on all cores; or SEED alone, with its trace when it fails.
sim-raft: build
	@node --enable-source-maps dist/test/raft-sim/main.js

# Plants one bug after another in a copy of the build and counts the seeds until the simulator sees it. ONLY=3,14: some.
mutants: build
	@node --enable-source-maps dist/test/mutants/main.js

.cache/node-%/node_modules/$(NODE_PACKAGE)/bin/node:
	npm install --prefix .cache/node-$* --no-save --no-package-lock --no-audit --no-fund $(NODE_PACKAGE)@$*

# The suite, or with SHORT=1 a slice of it, on every Node of NODES; and a seed that must give the same run on all.
test-nodes: build $(NODE_BINARIES)
	@trace() { SEED=3 $$1 dist/test/sim/main.js | grep '^trace hash'; }; \
	expected=$$(trace node); status=$$?; for node in $(NODE_BINARIES); do \
		echo "Node $$($$node --version)"; \
		[ "$$(trace $$node)" = "$$expected" ] || { echo "FAILED seed 3 has another trace on $$node"; status=1; }; \
		PATH="$(CURDIR)/$$(dirname $$node):$$PATH" $$node $(MOCHA) $(addprefix --ignore ,$(LONG)) \
			$(if $(SHORT),$(SLICE),'dist/test/**/*.test.js') || status=1; \
	done; exit $$status

# An internal error that a node would contain fails a drill, as it fails a test.
drill-smoke: export WEIR_FAIL_FAST = 1

# A few trials of each drill: kill processes under load, then count what was lost.
drill-smoke: build
	@passed=0; failed=0; for drill in $(DRILLS); do \
		if $(WEIR) drill $$drill --trials $(TRIALS); then passed=$$((passed + 1)); \
		else failed=$$((failed + 1)); fi; \
	done; \
	echo "$$passed passed, $$failed failed"; [ $$failed -eq 0 ]

# Generated requests for every listener of a cluster. LISTENER=kafka,sasl: some; DURATION=seconds for each (60).
fuzz: build
	@node --enable-source-maps dist/test/fuzz/main.js

# Programs of other makers against our clusters and files. Each brings what it needs into .cache, or is skipped in words.
interop: build
	@$(MOCHA) --exit 'dist/test/interop/**/*.test.js'

# Kafka clients through a faulty network, against Weir and a real Kafka. CLIENTS=kafkajs: some; SEED=2: another script.
bad-network: build
	@node --enable-source-maps dist/test/interop/bad-network/main.js

# After a change in src/kafka/messages: checks them with Kafka's own classes, and keeps the bytes that these write for
# `make test`. Needs Java 17 or newer, and Maven.
kafka-messages: build
	@UPDATE=1 $(MOCHA) dist/test/interop/kafka-messages.test.js

# Plays the conversations of test/group with a real Kafka, and keeps its answers for `make test`. Needs the same.
kafka-responses: build
	@UPDATE=1 $(MOCHA) dist/test/interop/kafka-responses.test.js

# The same random conversations with a real Kafka and with Weir: RUNS seeds (200) from SEED on. Needs the same.
differential: build
	@node --enable-source-maps dist/test/differential/main.js

# Installs the package as a user would, and uses it.
pack-test: build
	@.ci/pack-test

# The same from a tarball and from git, with four test runners, both kinds of modules and TypeScript from 5.7 on.
pack-test-all: build
	@.ci/pack-test all

# Takes down what a release promises: CHECKOUT is a copy of it after its own `make build`. See test/compat/README.md.
compat-sample: build
	@node dist/test/compat/take/main.js $(CHECKOUT) $(VERSION)

# Updates the generated parts of docs/: commands, settings, protocols, metrics.
docs: build
	@node dist/test/docs/main.js

clean:
	rm -rf dist .cache
