# The demo, the tests and the development tools; see test/README.md.

ifndef EXTENSION
$(error test/Makefile is included by the top-level Makefile; run make there)
endif

# ---- commands ----

# Only Ceph's commands use Debian's Python.
TEST_PACKAGES = curl git libipc-run-perl openssl python3
SUITE_TARGETS = $(addprefix check-,unit fuzz regress isolation tap docs corpus differential \
	sessions canary gateway arm64 postgres production remote services flink spark4 unity)

.PHONY: demo demo-shell test-deps test coverage $(SUITE_TARGETS) check-installed check-versions \
	production-deps assertion-deps check-assertions check-small check-cloud \
	check-engines check-clients check-types check-tools check-hudi-versions check-update interop soak soak-mirrors soak-delta soak-sessions soak-recovery bench fuzz lint lint-deps lint-new indent-deps indent check-indent typedefs

# The checks before a release, and the fuzzers with their time limits, need the optimized build.
interop check-arm64 check-fuzz: export OPTIMIZE ?= 1
soak soak-mirrors soak-delta soak-sessions soak-recovery: export OPTIMIZE ?= 1

# "make all test install" considers the library only once, so the tests must not replace it.
ifneq ($(filter install deb,$(MAKECMDGOALS)),)
export OPTIMIZE = 1
export LAKE_ASSERTIONS ?= 0
endif

demo: deps
	@test/demo/demo.sh

demo-shell: deps
	@test/demo/demo.sh shell

test-deps:
	@test/support/deps.sh $(TEST_PACKAGES)
	@test/support/python -c 'import psycopg2'

test: test-deps
	@test/support/run_tests.sh $(SUITES)

coverage:
	@test/support/deps.sh $(TEST_PACKAGES) gcovr
	@test/support/coverage.sh $(SUITES)

$(SUITE_TARGETS): check-%:
	@test/support/run_tests.sh $*

# Until test-deps has installed a server, its version is unknown.
check-production: production-deps
production-deps: test-deps
	@test/support/deps.sh locales-all \
		$$($(PG_CONFIG) --version | sed -E 's/^PostgreSQL ([0-9]+).*/postgresql-\1-pgaudit/')

check-cloud: test-deps
	@test/cloud/run.sh

# What "make installcheck" runs
check-installed:
	@PG_CONFIG='$(PG_CONFIG)' test/support/regress.sh

check-versions: test-deps
	@test/support/versions.sh $(SUITES)

assertion-deps:
	@test/support/deps.sh $(TEST_PACKAGES) bison bzip2 flex pkg-config

check-assertions: assertion-deps
	@VERSIONS=assertions test/support/versions.sh $(SUITES)

# The library without any optional part
check-small: export WITHOUT = $(OPTIONAL_PARTS)
check-small: test-deps
	@test/support/run_tests.sh regress isolation
	@TESTS=missing_parts test/support/run_tests.sh tap

check-engines: test-deps
	@test/interop/run.sh

check-clients: test-deps
	@test/interop/clients.sh

check-types: test-deps
	@test/interop/types.sh $(TESTS)

check-tools: test-deps
	@test/interop/tools.sh

check-hudi-versions: test-deps
	@test/interop/hudi_writes.sh $(VERSIONS)

check-update: test-deps
	@test/remote/update.sh $(or $(FROM),0.10.0)

interop: test-deps
	@test/interop/run.sh services flink spark4 unity

bench: test-deps
	@test/bench/run.sh $(PARTS)

# "make interop" runs this test for one minute.
SOAK_SECONDS ?= 600
soak: test-deps soak-mirrors soak-delta
	@SOAK_SECONDS=$(SOAK_SECONDS) TESTS=soak test/support/run_tests.sh remote

soak-mirrors: test-deps
	@MIRROR_KILLS=$(or $(MIRROR_KILLS),100) TESTS=mirror_soak test/support/run_tests.sh tap

soak-delta: test-deps
	@LAKE_DELTA_COMMITS=3000 TESTS=delta_cleanup test/support/run_tests.sh tap

soak-sessions: test-deps
	@DURATION=$(or $(DURATION),3600) SEED=$(or $(SEED),$$(date +%s)) test/support/run_tests.sh sessions

soak-recovery: test-deps
	@MATRIX=. test/support/run_tests.sh sessions

# Coverage-guided fuzzing: make fuzz TARGET=avro SECONDS=600
fuzz:
	@test/fuzz/fuzz.sh $(TARGET) $(SECONDS)

lint: all $(UNUSED_STAND_INS:src/%.c=$(BUILD)/server/%.o)
	@test/support/python test/lint/test_layers.py
	@test/support/python test/lint/test_confined.py
	@test/support/python test/lint/test_conditionals.py
	@test/support/python test/lint/layers.py $(BUILD)/core $(BUILD)/server $(BUILD)/program
	@test/support/python test/lint/lint.py

lint-deps:
	@test/support/deps.sh clang-tidy-22 libperl-critic-perl shellcheck

# With assertions, the analyzer knows the invariants.
TIDY_FLAGS = -std=gnu23 -D_GNU_SOURCE -Isrc -Itest/fixtures -Itest/conformance -DLAKE_ASSERTIONS \
	-Xclang -analyzer-config -Xclang max-nodes=25000 -w
lint-new: export CORE_FLAGS = $(TIDY_FLAGS) $(GATEWAY_CFLAGS)
lint-new: export SERVER_FLAGS = $(TIDY_FLAGS) -isystem $(includedir_server) -DUSE_ASSERT_CHECKING=1
lint-new: lint-deps
	@test/lint/linters.sh $(FILES)

indent-deps:
	@test/support/deps.sh git pg-bsd-indent universal-ctags

indent: indent-deps
	@test/support/python test/lint/indent.py

check-indent: indent-deps
	@test/support/python test/lint/indent.py --check

typedefs: indent-deps
	@test/support/python test/lint/indent.py --typedefs

# ---- the static analyzer ----

ANALYZER ?= $(CLANG)
ANALYZER_REPORTS = $(ALL_SOURCES:src/%.c=$(BUILD)/analyzer/%.txt)
# With assertions, the analyzer knows the invariants.  It explores a ninth of its default number of
# states for each function, to save time.
ANALYZER_FLAGS = --analyze --analyzer-output text -Xclang -analyzer-config -Xclang max-nodes=25000 \
	-std=gnu23 -D_GNU_SOURCE -Isrc $(VERSION_CFLAGS) -DLAKE_ASSERTIONS
$(BUILD)/analyzer/gateway/%: private ANALYZER_FLAGS += $(GATEWAY_CFLAGS)
$(BUILD)/analyzer/pg/%: private ANALYZER_FLAGS += $(CPPFLAGS) -DUSE_ASSERT_CHECKING=1 \
	-Wno-ignored-attributes
$(BUILD)/analyzer/pg/testing/%: private ANALYZER_FLAGS += -DLAKE_INJECTION_POINTS

.PHONY: analyze analyzer-deps
analyze: $(ANALYZER_REPORTS)
	@test/support/python test/lint/analyzer.py $(BUILD)/analyzer

analyzer-deps:
	@test/support/deps.sh $(CLANG)

# The analyzer writes no dependency file, so the preprocessor does.
$(BUILD)/analyzer/%.txt: src/%.c | analyzer-deps
	@mkdir -p $(@D)
	@$(ANALYZER) $(filter -I% -D%,$(ANALYZER_FLAGS)) -MM -MP -MT $@ -MF $(@:.txt=.d) $<
	$(ANALYZER) $(ANALYZER_FLAGS) $< 2>$@.tmp || { cat $@.tmp >&2; exit 1; }
	@mv $@.tmp $@

# ---- programs that use the core without a server ----

TEST_CFLAGS = $(CORE_CFLAGS) -Itest/fixtures -Itest/conformance
# Tests keep long documents in arrays, split over several lines.
TEST_CFLAGS += $(if $(findstring clang,$(CC)),-Wno-string-concatenation)
TEST_CORE = $(BUILD)/fixtures/runtime_std.o $(CORE_LIBRARY)

UNIT_TESTS := $(patsubst test/%.c,$(BUILD)/%,$(shell find test/unit -name '*.c'))
REMOTE_TESTS := $(patsubst test/%.c,$(BUILD)/%,$(wildcard test/remote/test_*.c)) \
	$(BUILD)/cloud/store_conformance

.PHONY: unit-tests fuzz-tests remote-tests
unit-tests: $(UNIT_TESTS)
remote-tests: $(REMOTE_TESTS)
fuzz-tests: $(patsubst test/%.c,$(BUILD)/%,$(wildcard test/fuzz/fuzz_*.c))

$(BUILD)/fixtures/%.o: test/fixtures/%.c
	@mkdir -p $(@D)
	$(CC) $(TEST_CFLAGS) -c $< -o $@

$(BUILD)/parquet_digest: $(BUILD)/fixtures/parquet_digest.o $(TEST_CORE)
	$(CC) $(CFLAGS_EXTRA) $^ $(CORE_LIBS) -o $@

# Most changes to the core relink every test, and gold does that in a third of the time.
TEST_LDFLAGS := $(if $(shell command -v ld.gold),-fuse-ld=gold)
TEST_PROGRAMS = $(UNIT_TESTS) $(REMOTE_TESTS)

# Optimizing a test takes longer than running it.  The core stays optimized.
$(TEST_PROGRAMS:=.o): $(BUILD)/%.o: test/%.c
	@mkdir -p $(@D)
	$(CC) $(TEST_CFLAGS) -O0 -c $< -o $@

$(TEST_PROGRAMS): %: %.o $(TEST_CORE)
	$(CC) $(CFLAGS_EXTRA) $(TEST_LDFLAGS) $< $(TEST_CORE) $(CORE_LIBS) -lssl -pthread -o $@

# See test/fixtures/failing_malloc.h.
FAILING_MALLOC_TESTS = $(addprefix $(BUILD)/unit/,base/test_json_memory catalogs/test_allocation_failures)
$(FAILING_MALLOC_TESTS): private CORE_LIBS := $(patsubst -ljson-c,-l:libjson-c.a,$(CORE_LIBS)) \
	-Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strdup

# A fuzz harness, linked with the driver that replays a corpus or with libFuzzer
FUZZ_DRIVER = test/fuzz/driver.c
$(BUILD)/fuzz/%: test/fuzz/%.c test/fuzz/driver.c test/fuzz/limits.c $(TEST_CORE)
	@mkdir -p $(@D)
	$(CC) $(TEST_CFLAGS) -Wno-missing-prototypes -DLLVMFuzzerTestOneInput=fuzz_one_input \
		$(FUZZ_DRIVER) test/fuzz/limits.c $< $(TEST_CORE) $(CORE_LIBS) $(FUZZ_LDFLAGS) -o $@

$(BUILD)/fuzz/fuzz_aws: FUZZ_LDFLAGS = -Wl,--wrap=http_perform

# ---- the test library: the extension with injection points ----
#
# CREATE EXTENSION lakefdw VERSION 'test' creates the usual SQL objects on top
# of it.  Only the files that include injection_point.h are compiled again.
# The installation scripts of earlier releases are installed with it, to test the updates.

TEST_LIBRARY = $(BUILD)/injection/lakefdw_test$(DLSUFFIX)
TEST_DATA = $(BUILD)/injection/lakefdw--test.sql $(BUILD)/injection/lakefdw--test.control \
	$(BUILD)/injection/lakefdw--0.8.0.sql test/support/lakefdw--0.9.0.sql
INJECTION_SOURCES := $(filter src/pg/testing/%,$(SOURCES)) \
	$(shell grep -l 'injection_point\.h' $(SERVER_SOURCES))
TEST_OBJS = $(INJECTION_SOURCES:src/%.c=$(BUILD)/injection/%.o) \
	$(BUILD)/injection/catalog_suite.o $(BUILD)/injection/catalog_suite_sql.o \
	$(BUILD)/injection/cloud_functions.o \
	$(filter-out $(INJECTION_SOURCES:src/%.c=$(BUILD)/server/%.o),$(OBJS))
# The functions that fault_injection.c intercepts
WRAPPED_CALLS = write fsync openat mkdirat linkat palloc palloc0 \
	MemoryContextAllocExtended MemoryContextAllocHuge CatalogTupleUpdate \
	commit_retry_back_off table_visit_files

.PHONY: test-library install-test-library uninstall-test-library
test-library: $(TEST_LIBRARY) $(TEST_DATA)

$(BUILD)/injection/%.o: src/%.c $(SERVER_STAMP)
	@mkdir -p $(@D)
	$(CC) $(SERVER_CFLAGS) $(USE_PRECOMPILED) -DLAKE_INJECTION_POINTS -c $< -o $@

$(BUILD)/injection/%.o: test/conformance/%.c $(SERVER_STAMP)
	@mkdir -p $(@D)
	$(CC) $(SERVER_CFLAGS) -c $< -o $@

$(BUILD)/injection/%.o: test/cloud/%.c $(SERVER_STAMP)
	@mkdir -p $(@D)
	$(CC) $(SERVER_CFLAGS) -c $< -o $@

$(TEST_LIBRARY): $(TEST_OBJS) $(CORE_LIBRARY) src/lakefdw.map
	$(CC) $(CFLAGS) -shared $(TEST_OBJS) $(LDFLAGS) $(WRAPPED_CALLS:%=-Wl,--wrap=%) \
		$(SHLIB_LINK) -o $@

$(BUILD)/injection/lakefdw--test.sql: sql/lakefdw--$(EXTENSION_VERSION).sql
	@mkdir -p $(@D)
	cp $< $@

# The library lacks three symbols that this script names, so others stand in for them.
$(BUILD)/injection/lakefdw--0.8.0.sql: test/support/lakefdw--0.8.0.sql
	@mkdir -p $(@D)
	sed -E -e "s/'lakefdw_sync_schema'/'lakefdw_sync_table'/" \
		-e "/^CREATE FUNCTION .*lakefdw_(dump_mirrors|restore_mirror)/ { n; s/NAME'/&, 'lakefdw_dump_state'/ }" \
		$< >$@

$(BUILD)/injection/lakefdw--test.control:
	@mkdir -p $(@D)
	echo "module_pathname = '\$$libdir/lakefdw_test'" >$@

install-test-library: test-library install
	$(INSTALL_SHLIB) $(TEST_LIBRARY) '$(DESTDIR)$(pkglibdir)/'
	$(INSTALL_DATA) $(TEST_DATA) '$(DESTDIR)$(datadir)/extension/'

uninstall: uninstall-test-library
uninstall-test-library:
	rm -f '$(DESTDIR)$(pkglibdir)/$(notdir $(TEST_LIBRARY))' \
		$(patsubst %,'$(DESTDIR)$(datadir)/extension/%',$(notdir $(TEST_DATA)))

# ---- a stand-in for the next release, NEXT_VERSION, which adds one function ----

NEXT_OBJECT = $(BUILD)/next/extension_objects.o

.PHONY: install-next-version
install-next-version: $(OBJS) $(CORE_LIBRARY)
	@mkdir -p $(BUILD)/next
	$(CC) $(SERVER_CFLAGS) -DLAKE_VERSION='"$(NEXT_VERSION)"' -c src/pg/util/extension_objects.c \
		-o $(NEXT_OBJECT)
	$(CC) $(CFLAGS) -shared $(NEXT_OBJECT) $(filter-out %/extension_objects.o,$(OBJS)) $(LDFLAGS) \
		$(SHLIB_LINK) -o $(BUILD)/next/lakefdw$(DLSUFFIX)
	$(INSTALL_SHLIB) $(BUILD)/next/lakefdw$(DLSUFFIX) '$(DESTDIR)$(pkglibdir)/'
	sed "s/'$(EXTENSION_VERSION)'/'$(NEXT_VERSION)'/" lakefdw.control \
		>'$(DESTDIR)$(datadir)/extension/lakefdw.control'
	echo "CREATE FUNCTION lake.added() RETURNS text RETURN '$(NEXT_VERSION)';" \
		>'$(DESTDIR)$(datadir)/extension/lakefdw--$(EXTENSION_VERSION)--$(NEXT_VERSION).sql'

# ---- the precompiled header: PRECOMPILE=1, with gcc ----

ifeq ($(PRECOMPILE)$(findstring clang,$(CC)),1)
USE_PRECOMPILED = -I$(BUILD) -Itest/support -include precompiled.h
$(OBJS) $(TEST_OBJS): $(BUILD)/precompiled.h.gch

$(BUILD)/precompiled.h.gch: test/support/precompiled.h $(SERVER_STAMP)
	$(CC) $(SERVER_CFLAGS) -c $< -o $@
endif
