# `make` alone prints the targets. Needs Node 20 or newer, npm, git and make; the rest is installed
# into node_modules by the first target that needs it.

BIN := node_modules/.bin
INSTALLED := node_modules/.package-lock.json
BUILT := dist/.built
# Folders count too: a file that is gone must be missed by the next build.
SOURCES := $(shell find src/. raftlog/. test/. bench/. examples/. -name "*.ts" -o -type d)

PORT ?= 5001
CLIENTS_PORT ?= 5101
NODES ?= 3
DIR ?= .cluster
TLS ?= no
ONLY ?=
FROM ?= 472b76a
BENCH ?= resp commands keyspace-memory sim cluster families memory
FUZZ := resp/fuzz server/hostile-input conformance/conformance commands/numbers-differential commands/glob-differential
SIMULATIONS := raft/random $(addprefix sim/runs/,chaos families queue lifetimes checkpoints full-chaos members leases scripts level-rise) \
  sim/upgrades/divergence sim/bootstrap/first-starts
CRASHES := sim/disks/crash-points sim/disks/crash-snapshots

# Tests print their seed; without SEED= the long random ones draw a new one.
DRAWN := $(shell date +%s)

# What is given on the command line and not empty goes to the program, which knows what it means.
JEPSEN_NAMES := TIME WORKLOAD FAULTS SEED NODES CLIENTS EVERY HOSTS SYSTEM SERVERS REPORT PLANTED
JEPSEN = node --enable-source-maps dist/test/jepsen/main.js \
  $(foreach name,$(JEPSEN_NAMES),$(if $(filter command% environment%,$(origin $(name))),$(if $($(name)),--$(shell echo $(name) | tr A-Z a-z)='$($(name))')))

SUITE := node dist/test/support/suite.js
TESTS = $(patsubst %.ts,dist/%.js,$(shell find test -name '*.test.ts' -path '*$(ONLY)*' | sort))

.PHONY: help cluster cluster-clean build lint test bench sim crashes fuzz conformance docs jepsen jepsen-quick jepsen-matrix
.PHONY: upgrade applications examples example-clients example-raftlog clean

help:  ## prints this
	@echo 'make TARGET [NAME=value ...]'
	@echo
	@sed -n 's/^\([a-z-]*\):.*  ## /  \1: /p' Makefile | awk -F': ' '{ printf "  %-17s %s\n", $$1, $$2 }'

cluster: $(BUILT)  ## starts a cluster on this machine, until Ctrl-C (PORT=5001 NODES=3 DIR=.cluster TLS=no)
	@node dist/examples/local-cluster.js --port $(PORT) --nodes $(NODES) --dir '$(DIR)' $(if $(filter yes,$(TLS)),--tls)

cluster-clean: $(BUILT)  ## removes the data of `make cluster` (DIR=.cluster)
	@node dist/examples/local-cluster.js --clean --dir '$(DIR)'

build: $(BUILT)  ## installs what is needed and compiles into dist/

$(INSTALLED): package-lock.json
	@echo 'Installing the packages of package-lock.json'
	@npm ci --no-audit --no-fund --loglevel=error
	@touch $@

$(BUILT): $(INSTALLED) tsconfig.json rollup.config.js $(SOURCES)
	@$(BIN)/tsc -p tsconfig.json
	@$(BIN)/rollup --config --silent
	@touch $@

lint: $(INSTALLED)  ## checks form and style
	@$(BIN)/biome check --diagnostic-level=warn

test: $(BUILT) lint  ## compiles, checks and runs all tests (ONLY=part-of-a-path)
	@$(SUITE) $(TESTS)

sim: $(BUILT)  ## whole clusters under random faults, by seed (SEED=1 ROUNDS=100)
	@SEED=$(or $(SEED),1) ROUNDS=$(or $(ROUNDS),100) $(SUITE) -t 0 $(SIMULATIONS:%=dist/test/%.test.js)

crashes: $(BUILT)  ## a crash in every disk operation of many scenarios (SEED=1 ROUNDS=2 TEARS=2)
	@SEED=$(or $(SEED),1) ROUNDS=$(or $(ROUNDS),2) TEARS=$(or $(TEARS),2) \
	  $(SUITE) -t 0 $(CRASHES:%=dist/test/%.test.js)

fuzz: $(BUILT)  ## malformed and random input, some of it against redis-server (SEED= INPUTS= COMMANDS=)
	@SEED=$(or $(SEED),$(DRAWN)) INPUTS=$(or $(INPUTS),3000000) COMMANDS=$(or $(COMMANDS),300000) CASES=$(or $(CASES),50000) \
	  $(SUITE) -t 0 $(FUZZ:%=dist/test/%.test.js)

conformance: $(BUILT)  ## random commands here and in redis-server (SEED= COMMANDS=1000000 FAMILIES='set geo')
	@SEED=$(or $(SEED),$(DRAWN)) COMMANDS=$(or $(COMMANDS),1000000) FAULTS=$(or $(FAULTS),10) \
	  $(SUITE) -t 0 dist/test/conformance/conformance.test.js

upgrade: $(BUILT)  ## a rolling upgrade under load from an earlier commit, which is built in tmp/ (FROM=472b76a)
	@set -e; commit=$$(git rev-parse --short --verify '$(FROM)^{commit}'); previous="$(CURDIR)/tmp/balsa-$$commit"; \
	  if [ ! -e "$$previous/$(BUILT)" ]; then \
	    mkdir -p "$$previous"; git archive $$commit | tar -x --exclude biome.json -C "$$previous"; $(MAKE) -s -C "$$previous" build; \
	  fi; \
	  BALSA_PREVIOUS="$$previous" $(SUITE) dist/test/system/upgrade.test.js

applications: $(BUILT)  ## BullMQ, rspamd, redis_exporter and Nchan through a failover, without a network (Linux)
	@unshare --net $$([ "$$(id -u)" = 0 ] || echo --map-current-user --keep-caps) \
	  sh -c 'ip link set lo up && $(SUITE) $(filter dist/test/system/applications/%,$(TESTS))'

jepsen: $(BUILT)  ## real nodes, real partitions, and a verdict (TIME=60 WORKLOAD= FAULTS= SEED=; HELP=yes tells all)
	@$(JEPSEN) $(if $(HELP),--help)

jepsen-quick: $(BUILT)  ## the same with every workload, in three minutes
	@# A short run on a slow machine may prove nothing (3).
	@$(JEPSEN) --time 10 --workload all --faults kill,pause,partition || [ $$? = 3 ]

jepsen-matrix: $(BUILT)  ## every kind of fault with every workload: two hours (TIME=60 LANES=1)
	@node dist/test/jepsen/matrix.js --time '$(or $(TIME),60)' --lanes '$(or $(LANES),1)'

bench: $(BUILT)  ## measures against peers in the same run (BENCH='resp cluster checkpoint')
	@for name in $(BENCH); do echo "== bench/$$name.ts"; node dist/bench/$$name.js || exit 1; done

docs: $(BUILT)  ## writes docs/configuration.md and docs/commands.md from the tables in src
	@node --input-type=module -e "import { configurationPage } from './dist/src/config/docs.js'; \
	  process.stdout.write(configurationPage());" > docs/configuration.md
	@node --input-type=module -e "import { commandsPage } from './dist/src/commands/docs.js'; \
	  process.stdout.write(commandsPage());" > docs/commands.md

examples: example-raftlog example-clients  ## runs the examples

example-raftlog: $(BUILT)  ## the log on its own
	@node dist/examples/raftlog.js

example-clients: $(BUILT)  ## ioredis and node-redis on a cluster of their own (CLIENTS_PORT=5101)
	@rm -rf dist/example-clients
	@node dist/examples/local-cluster.js --port $(CLIENTS_PORT) --dir dist/example-clients \
	  -- node dist/examples/clients.js $(CLIENTS_PORT)
	@rm -rf dist/example-clients

clean:  ## removes what was built
	@rm -rf dist .tap
