# `make` alone prints the targets. Needs Node 20.19 or newer, npm, git and make; the rest is installed
# into node_modules by the first target that needs it.

# Each of these files stands for the step that writes it.
QUICK_PACKAGES := node_modules/tap
ALL_PACKAGES := node_modules/bullmq
PACKAGE := dist/bundle/library/start.d.cts
COMPILED_TESTS := dist/.tests
# Directories count too, so that deleting a file causes a build.
sources = $(shell find $(addsuffix /.,$(1)) -name node_modules -prune -o \( -name '*.ts*' -o -type d \) -print) tsconfig.json
NPM_CI := BALSA_SKIP_BUILD=yes npm ci --include=dev --no-audit --no-fund --loglevel=error >/dev/null

# Builds and checks overlap in a sub-make. Goals do not: two would install at once.
PARALLEL := --silent --no-print-directory --jobs=4 OVERLAP=yes
ifndef OVERLAP
.NOTPARALLEL:
endif

PORT ?= 5001
CLIENTS_PORT ?= 5101
NODES ?= 3
GROUPS ?= 1
DIR ?= .cluster
TLS ?= no
ONLY ?=
FROM ?= fa3060e2
BENCH ?= resp commands keyspace-memory sim cluster proxy families memory datasets disk latency calls jobs etcd
# All programs in bench/ but two; the others named here are modules and the chart.
OTHER_BENCH = $(filter-out budget disk chart,$(basename $(notdir $(wildcard bench/*.ts))))
SMALL_BENCH := KEYS=20000 ROUNDS=1 TURNS=1 KILLS=1 TIME=5 CALLS=100 DURATION=2 MEGABYTES=5 MB=5 CONSUMERS=100 CONNECTIONS=200 GROUPS='1 2'
FUZZ := $(addprefix keyspace/json/,parse select regex encodings/load) commands/json/draft commands/json/define \
  resp/fuzz redis-files/import server/hostile-input conformance/conformance commands/numbers-differential commands/glob-differential \
  $(addprefix search/query/,search parser scoring patterns/patterns)
SIMULATIONS := raft/random raft/witness slots/hand-over-search slots/commit/search $(addprefix sim/,swarm/clients/queues failover/seamless upgrades/divergence \
  bootstrap/first-starts witness/placement-runs groups/plain-clients)
APPS := dist/test/system/applications/% dist/test/system/failover/%
CRASHES := sim/disks/bound/making-way sim/disks/repair/crashes raftlog/segments/crashes sim/disks/crash-points sim/disks/crash-snapshots sim/disks/snapshot-faults sim/disks/damaged-snapshot sim/groups/power-cuts

# Tests print their seed; without SEED= the long random ones draw a new one.
DRAWN := $(shell date +%s)

# What is given on the command line and not empty goes to the program, which knows what it means.
JEPSEN_NAMES := TIME RETRY WORKLOAD FAULTS SEED NODES GROUPS CLIENTS EVERY HOSTS PROXY STANDALONE GATEWAYS REGIONS LOG SYSTEM SERVERS REPORT PLANTED
flags = $(foreach name,$(1),$(if $(filter command% environment%,$(origin $(name))),$(if $($(name)),--$(shell echo $(name) | tr A-Z_ a-z-)='$($(name))')))
JEPSEN = node --enable-source-maps dist/test/jepsen/main.js $(call flags,$(JEPSEN_NAMES))

SUITE := node dist/test/support/suite.js $(if $(JOBS),--jobs $(JOBS))
TESTS = $(patsubst %.ts,dist/%.js,$(shell find test -name '*.test.ts' -path '*$(ONLY)*' | sort))
# Only these tests may run the applications of tools/applications.
APPLICATION_TESTS = $(filter $(addprefix dist/test/,$(addsuffix /%,system jepsen examples admin conformance)),$(TESTS))
# A build of the commit FROM.
PREVIOUS = $(CURDIR)/tmp/balsa-$(shell git rev-parse --short --verify '$(FROM)^{commit}')

.PHONY: help cluster cluster-clean build lint test bench bench-against bench-check swarm swarm-cover sim crashes fuzz conformance docs jepsen jepsen-quick jepsen-sharded jepsen-cross jepsen-regions jepsen-matrix
.PHONY: soak compile test-costs check-release conformance-json conformance-search damage programs typecheck test-long coverage mutants test-deploy test-engines previous upgrade apps applications examples example-clients example-raftlog clean

help:
	@echo 'make TARGET [NAME=value ...]'
	@awk -F':.*  ## ' '/^## / { print "\n" substr($$0, 4) } NF == 2 && /^[a-z-]+:/ { printf "  %-19s %s\n", $$1, $$2 }' Makefile

## Every day

cluster: programs  ## starts a cluster on this machine, until Ctrl-C (PORT=5001 NODES=3 GROUPS=1 DIR=.cluster TLS=no)
	@bin/balsa-cluster --port $(PORT) --nodes $(NODES) --groups $(GROUPS) --dir '$(DIR)' $(if $(filter yes,$(TLS)),--tls)

test: $(if $(and $(ONLY),$(APPLICATION_TESTS)),$(ALL_PACKAGES),$(QUICK_PACKAGES))  ## type check, lint and the quick tests of every area (ONLY=part-of-a-path: just those tests, long ones too; JOBS=)
	@$(MAKE) $(PARALLEL) $(if $(ONLY),,typecheck lint) $(PACKAGE) $(COMPILED_TESTS)
	@$(SUITE) $(if $(ONLY),,--set quick) $(TESTS)

build: $(ALL_PACKAGES) compile  ## builds programs, tests and benchmarks into dist/, without a type check

typecheck: $(QUICK_PACKAGES)  ## checks the types of everything but tests and benchmarks
	@npm run --silent typecheck

lint: $(QUICK_PACKAGES)  ## checks the format and style of sources and tests
	@npm run --silent lint

cluster-clean: programs  ## removes the data of `make cluster` (DIR=.cluster)
	@bin/balsa-cluster --clean --dir '$(DIR)'

## Building

programs: $(QUICK_PACKAGES) $(PACKAGE)  ## builds only the package, with the programs in bin/

# `npx tap` calls this, and must not have node_modules replaced while it runs.
compile:
	@$(MAKE) $(PARALLEL) $(PACKAGE) $(COMPILED_TESTS)

$(QUICK_PACKAGES): package-lock.json
	@echo 'Installing the packages'
	@$(NPM_CI) --workspaces=false
	@touch $@

$(ALL_PACKAGES): package-lock.json
	@echo 'Installing the packages, and the applications of the long tests'
	@$(NPM_CI)
	@touch $@

$(PACKAGE): package-lock.json $(call sources,src raftlog examples console tools) $(wildcard tools/*.js* tools/released/*.txt)
	@echo 'Building the programs'
	@npm run --silent build

$(COMPILED_TESTS): package-lock.json $(call sources,test bench) $(wildcard tools/tsconfig.*)
	@rm -rf $@ dist/test dist/bench
	@node_modules/.bin/tsc -p tools/tsconfig.tests.json
	@touch $@

docs: programs  ## writes docs/configuration.md and docs/commands.md from the tables in src, and the chart's alerts
	@cp deploy/prometheus/alerts.yml deploy/helm/balsa/
	@node --input-type=module -e "import { configurationPage } from './dist/src/config/docs.js'; \
	  process.stdout.write(configurationPage());" > docs/configuration.md
	@node --input-type=module -e "import { commandsPage } from './dist/src/commands/docs.js'; \
	  process.stdout.write(commandsPage());" > docs/commands.md

check-release:  ## checks the version, and builds and tries the package and the image (TAG=v1.2.3 STEPS='versions package image')
	@node tools/check-release.js '$(TAG)' $(STEPS)

clean:  ## removes what was built
	@rm -rf dist .tap

## Longer tests

test-long: build  ## the other tests, which take more CPU time or start real servers (SHARD=1/4 for a quarter)
	@$(SUITE) -t 1200 --set long $(call flags,SHARD) $(TESTS)

test-costs: build  ## runs all tests, and records the CPU times that choose the quick ones (ONLY=)
	@$(SUITE) -t 1200 --record $(TESTS)

coverage: build  ## runs all tests but those of `make apps`, and prints which share of each folder they run (ONLY=)
	@rm -rf .tap/coverage
	@COVERAGE=.tap/coverage $(SUITE) -t 1800 $(filter-out $(APPS),$(TESTS))
	@node dist/test/support/coverage/report.js .tap/coverage '$(ONLY)'

mutants: build  ## changes one condition or statement at a time in the code that the guarantees rest on; its tests must fail (ONLY=)
	@node dist/test/mutants/main.js '$(ONLY)'

test-deploy:  ## console, metrics and deploy/ with Chromium, Prometheus, Helm and more; installs them
	@tools/test-deploy

test-engines: build  ## changes the chart under writes, on a throw-away Kubernetes (CONTEXT= IMAGE= OLD_IMAGE= ONLY=)
	@node --enable-source-maps dist/test/engines/main.js --from '$(FROM)' \
	  $(if $(filter command%,$(origin CONTEXT)),--context='$(CONTEXT)') $(call flags,IMAGE OLD_IMAGE ONLY KEEP)

## Random searches

swarm: build  ## one random search over all features, until Ctrl-C (SEED= ROUNDS= MINUTES= FEATURES= COPIES=no GATEWAYS=no SCENARIO= PLANTED= LOG=no SHRINK=yes SHIPPED=no)
	@node --enable-source-maps $(if $(filter yes,$(SHIPPED)),--import ./dist/test/sim/shipped/rewrite.js) \
	  dist/test/sim/swarm/main.js $(call flags,SEED ROUNDS MINUTES FEATURES COPIES GATEWAYS SCENARIO PLANTED LOG SHRINK KEEP_GOING)

swarm-cover: build  ## adds scenarios to those that CI plays, until they cover every feature of the swarm
	@node --enable-source-maps dist/test/sim/swarm/covering/main.js

sim: build  ## the random simulations of single parts, by seed (SEED=1 ROUNDS=100)
	@SEED=$(or $(SEED),1) ROUNDS=$(or $(ROUNDS),100) $(SUITE) -t 0 $(SIMULATIONS:%=dist/test/%.test.js)

crashes: build  ## a crash in every disk operation of many scenarios (SEED=1 ROUNDS=2 TEARS=2)
	@SEED=$(or $(SEED),1) ROUNDS=$(or $(ROUNDS),2) TEARS=$(or $(TEARS),2) STRIDE=1 \
	  $(SUITE) -t 0 $(CRASHES:%=dist/test/%.test.js)

damage: build  ## damages the files of three real nodes at random places (SEED= ROUNDS=200)
	@SEED=$(or $(SEED),$(DRAWN)) ROUNDS=$(or $(ROUNDS),200) $(SUITE) -t 0 dist/test/system/failover/damage.test.js

fuzz: build  ## malformed and random input, some of it against redis-server (SEED= INPUTS= COMMANDS=)
	@SEED=$(or $(SEED),$(DRAWN)) INPUTS=$(or $(INPUTS),3000000) COMMANDS=$(or $(COMMANDS),300000) CASES=$(or $(CASES),50000) \
	  $(SUITE) -t 0 $(FUZZ:%=dist/test/%.test.js)

conformance: build  ## random commands here and in redis-server (SEED= COMMANDS=1000000 FAMILIES='set geo')
	@SEED=$(or $(SEED),$(DRAWN)) COMMANDS=$(or $(COMMANDS),1000000) FAULTS=$(or $(FAULTS),10) \
	  $(SUITE) -t 0 dist/test/conformance/conformance.test.js

conformance-json: build  ## random JSON commands here and in valkey-json (MODULE=libjson.so SEED= COMMANDS=200000)
	@SEED=$(or $(SEED),$(DRAWN)) node dist/test/conformance/json/main.js

conformance-search: build  ## random searches and aggregations here and in RediSearch (MODULE=redisearch.so SEED= COMMANDS=20000)
	@SEED=$(or $(SEED),$(DRAWN)) node dist/test/conformance/search/main.js

## Real processes under faults

# Builds the commit FROM, and prints where.
previous:
	@set -e; git rev-parse --quiet --verify '$(FROM)^{commit}' >/dev/null; \
	  if [ ! -e '$(PREVIOUS)/.built' ]; then \
	    mkdir -p '$(PREVIOUS)'; git archive '$(FROM)' | tar -x --exclude biome.json -C '$(PREVIOUS)'; \
	    $(MAKE) -s -C '$(PREVIOUS)' build >&2; touch '$(PREVIOUS)/.built'; \
	  fi; \
	  echo '$(PREVIOUS)'

upgrade: build previous  ## rolling upgrades under load, of one group, of three and of standbys, from a commit built in tmp/ (FROM=fa3060e2)
	@BALSA_PREVIOUS='$(PREVIOUS)' $(SUITE) --jobs 1 dist/test/system/upgrade.test.js dist/test/system/releases/upgrade-groups.test.js \
	  dist/test/system/releases/upgrade-copies.test.js

apps: build  ## Sidekiq, Celery, RQ, BullMQ, HAProxy and more through failovers (Linux; FAILOVERS=5 ONLY=)
	@FULL=yes FAILOVERS=$(or $(FAILOVERS),5) unshare --net $$([ "$$(id -u)" = 0 ] || echo --map-current-user --keep-caps) \
	  sh -c 'ip link set lo up && $(SUITE) --jobs 1 -t 0 $(filter $(APPS),$(TESTS))'

applications: apps

soak: build  ## three real nodes under mixed load and faults; fails on a loss or a leak (Linux; MINUTES=60 RATE=4000 EVERY=180)
	@node --enable-source-maps dist/test/soak/main.js

jepsen: build  ## real nodes, real partitions, and a verdict (TIME=60 WORKLOAD= FAULTS= SEED=; HELP=yes tells all)
	@$(JEPSEN) $(if $(HELP),--help)

jepsen-quick: build  ## the same with every workload, in three minutes (WORKLOAD=all)
	@# On a slow machine a short run may prove nothing (status 3). A longer one must.
	@$(JEPSEN) --time 10 --retry 30 --workload $(or $(WORKLOAD),all) --faults kill,pause,partition

jepsen-sharded: build  ## three pairs with witnesses, through moves, partitions, kills and lost disks (TIME=60 WORKLOAD=)
	@$(JEPSEN) --groups 3 --nodes 6 --proxy all --log default --faults moves,partition,members-wipe

jepsen-cross: build  ## transactions across three groups, through moves, partitions and kills (TIME=60 WORKLOAD=appends,banks,leases,pipelines)
	@$(JEPSEN) --groups 3 --nodes 6 --standalone yes --log default --workload appends,banks,leases,pipelines \
	  --faults moves,partition,kill-coordinator $(call flags,NODES LOG WORKLOAD FAULTS)

jepsen-regions: build  ## three groups and a reader in three distant regions, through partitions, kills and moves (TIME=60 WORKLOAD=)
	@$(JEPSEN) --regions yes --groups 3 --nodes 10 --standalone yes --log default --every 20 \
	  --faults partition-region,kill-leader,moves $(call flags,NODES LOG EVERY FAULTS)

jepsen-matrix: build  ## every kind of fault with every workload: two hours (TIME=60 LANES=1)
	@node dist/test/jepsen/matrix.js --time '$(or $(TIME),60)' --lanes '$(or $(LANES),1)'

## Benchmarks and examples

bench: build  ## measures against peers in the same run (BENCH='resp cluster checkpoint')
	@for name in $(BENCH); do echo "== bench/$$name.ts"; node dist/bench/$$name.js || exit 1; done

bench-against: build previous  ## rate, CPU and system calls beside those of a commit built in tmp/ (FROM=fa3060e2 ROUNDS=9 ONLY=)
	@node dist/bench/against/main.js '$(PREVIOUS)'

bench-check: build  ## the benchmarks that check promises, and every other one once at a small size
	@$(MAKE) -s bench BENCH='budget disk'
	@$(SMALL_BENCH) $(MAKE) -s bench BENCH='$(OTHER_BENCH)'

examples: example-raftlog example-clients  ## runs the examples

example-raftlog: programs  ## the log on its own
	@node dist/examples/raftlog.js

example-clients: build  ## ioredis and node-redis on a cluster of their own (CLIENTS_PORT=5101)
	@rm -rf dist/example-clients
	@bin/balsa-cluster --port $(CLIENTS_PORT) --dir dist/example-clients \
	  -- node dist/examples/clients.js $(CLIENTS_PORT)
	@rm -rf dist/example-clients
