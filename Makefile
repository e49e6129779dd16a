# lakefdw: lake tables as foreign tables of PostgreSQL
#
#   make demo        installs what is missing, builds, and shows a guided tour
#   make test        the same for every test; ends with "N passed, N failed"
#   make, make install, make installcheck, make clean   as of any extension
#
# DEVELOPING.md has the others.  The core half (outside src/pg) is compiled
# without PostgreSQL's include path: that is the boundary, and the compiler
# checks it.

EXTENSION = lakefdw
EXTENSION_VERSION := $(shell sed -n "s/^default_version = '\(.*\)'/\1/p" lakefdw.control)
PG_CONFIG ?= pg_config
BUILD ?= build

SOURCES := $(sort $(shell find src -name '*.c'))
CORE_SOURCES := $(filter-out src/pg/%,$(SOURCES))
STOP_SOURCES := $(filter src/pg/testing/%,$(SOURCES))
SERVER_SOURCES := $(filter-out $(CORE_SOURCES) $(STOP_SOURCES),$(SOURCES))
CORE_OBJECTS = $(CORE_SOURCES:src/%.c=$(BUILD)/core/%.o)
OBJS = $(SERVER_SOURCES:src/%.c=$(BUILD)/server/%.o)
CORE_LIBRARY = $(BUILD)/liblakecore.a
CORE_LIBS = -ljson-c -lzstd -llz4 -lsnappy -lbrotlidec -lbrotlienc -ldeflate -lz -lm

CORE_CFLAGS = -std=c11 -D_GNU_SOURCE -O2 -g -fPIC -Isrc -Wall -Wextra -Wshadow -Wconversion \
	-Wstrict-prototypes -Wmissing-prototypes -Wvla -Werror -MMD -MP \
	-DLAKE_VERSION='"$(EXTENSION_VERSION)"'
SERVER_CFLAGS = -Isrc -Wall -Wextra -Wno-unused-parameter -Wno-sign-compare \
	-Wno-missing-field-initializers -Werror -MMD -MP

# ---- the extension, by PGXS ----

MODULE_big = lakefdw
SHLIB_LINK = $(CORE_LIBRARY) $(CORE_LIBS) \
	-Wl,--version-script=src/lakefdw.map
# in the order in which CREATE EXTENSION runs them
DATA = sql/lakefdw--0.4.0.sql sql/lakefdw--0.4.0--0.5.0.sql
EXTRA_CLEAN = $(BUILD) $(STOP_LIBRARY) build-asan build-fuzz results

# make INJECTION_POINTS=1 [install]: beside the rest, a library that tests can hold
# at places that they name, and a version of the extension that is made of it
STOP_LIBRARY = lakefdw_stop$(DLSUFFIX)
STOP_OBJS = $(SERVER_SOURCES:src/%.c=$(BUILD)/stop/%.o) \
	$(STOP_SOURCES:src/%.c=$(BUILD)/stop/%.o)
# calls that stop_call.c stands in for
STOP_CALLS = write fsync openat mkdirat linkat palloc palloc0 \
	MemoryContextAllocExtended MemoryContextAllocHuge CatalogTupleUpdate
STOP_DATA = $(BUILD)/stop/lakefdw--stop.sql $(BUILD)/stop/lakefdw--stop.control

# bitcode would need clang, and the scan's loops gain nothing from inlining
override with_llvm = no

# libpq-dev has a pg_config too, and a client's package PGXS: what counts are the
# files that it points to
PGXS := $(wildcard $(shell $(PG_CONFIG) --pgxs 2>/dev/null))
SERVER_HEADER := $(wildcard $(shell $(PG_CONFIG) --includedir-server 2>/dev/null)/postgres.h)
ifneq ($(and $(PGXS),$(SERVER_HEADER)),)
include $(PGXS)
all: $(BUILD)/parquet_digest
# a demo that was kept is known by a file that clean removes
clean: demo-stop
installcheck: check-regress
ifdef INJECTION_POINTS
all: $(STOP_LIBRARY) $(STOP_DATA)
install: install-stop
endif
install-stop: $(STOP_LIBRARY) $(STOP_DATA) installdirs
	$(INSTALL_SHLIB) $(STOP_LIBRARY) '$(DESTDIR)$(pkglibdir)/'
	$(INSTALL_DATA) $(STOP_DATA) '$(DESTDIR)$(datadir)/extension/'
uninstall: uninstall-stop
uninstall-stop:
	rm -f '$(DESTDIR)$(pkglibdir)/$(STOP_LIBRARY)' \
		$(STOP_DATA:$(BUILD)/stop/%='$(DESTDIR)$(datadir)/extension/%')
.PHONY: install-stop uninstall-stop
else
CC = gcc
all install installcheck uninstall:
	@echo "$(PG_CONFIG) or the server's development files are missing:" \
		"run 'make deps', or set PG_CONFIG" >&2; exit 1
clean: demo-stop
	rm -rf $(EXTRA_CLEAN)
endif

$(MODULE_big)$(DLSUFFIX): $(CORE_LIBRARY) src/lakefdw.map

# Changes when PG_CONFIG selects another server, which forces a rebuild.
SERVER_STAMP = $(BUILD)/server.stamp
$(SERVER_STAMP): FORCE
	@mkdir -p $(@D)
	@echo '$(VERSION) $(includedir_server)' | cmp -s - $@ || \
		echo '$(VERSION) $(includedir_server)' >$@
.PHONY: FORCE

$(BUILD)/server/%.o: src/%.c $(SERVER_STAMP)
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(CPPFLAGS) $(SERVER_CFLAGS) -fPIC -c $< -o $@

$(BUILD)/stop/%.o: src/%.c $(SERVER_STAMP)
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(CPPFLAGS) $(SERVER_CFLAGS) -DLAKE_INJECTION_POINTS -fPIC -c $< -o $@

$(STOP_LIBRARY): $(STOP_OBJS) $(CORE_LIBRARY) src/lakefdw.map
	$(CC) $(CFLAGS) -shared $(STOP_OBJS) $(LDFLAGS) $(STOP_CALLS:%=-Wl,--wrap=%) \
		$(SHLIB_LINK) -o $@

$(BUILD)/stop/lakefdw--stop.sql: $(DATA)
	@mkdir -p $(@D)
	cat $^ >$@
$(BUILD)/stop/lakefdw--stop.control: Makefile
	@mkdir -p $(@D)
	echo "module_pathname = '\$$libdir/lakefdw_stop'" >$@

# ---- the core half, and programs on it alone ----

.PHONY: core
core: $(CORE_LIBRARY)

$(BUILD)/core/%.o: src/%.c
	@mkdir -p $(@D)
	$(CC) $(CORE_CFLAGS) $(CFLAGS_EXTRA) -c $< -o $@

$(CORE_LIBRARY): $(CORE_OBJECTS)
	rm -f $@
	$(AR) rcs $@ $^

$(BUILD)/fixtures/%.o: test/fixtures/%.c
	@mkdir -p $(@D)
	$(CC) $(CORE_CFLAGS) $(CFLAGS_EXTRA) -Itest/fixtures -c $< -o $@

$(BUILD)/parquet_digest: $(BUILD)/fixtures/parquet_digest.o \
		$(BUILD)/fixtures/runtime_std.o $(CORE_LIBRARY)
	$(CC) $(CFLAGS_EXTRA) $^ $(CORE_LIBS) -lcrypto -o $@

# one unit test: make build/unit/base/test_json && build/unit/base/test_json
$(BUILD)/unit/%: test/unit/%.c $(BUILD)/fixtures/runtime_std.o $(CORE_LIBRARY)
	@mkdir -p $(@D)
	$(CC) $(CORE_CFLAGS) $(CFLAGS_EXTRA) -Itest/fixtures $< \
		$(BUILD)/fixtures/runtime_std.o $(CORE_LIBRARY) $(CORE_LIBS) -o $@

# a harness with the replaying driver, for any compiler
$(BUILD)/fuzz/%: test/fuzz/%.c test/fuzz/driver.c $(BUILD)/fixtures/runtime_std.o \
		$(CORE_LIBRARY)
	@mkdir -p $(@D)
	$(CC) $(CORE_CFLAGS) -Wno-missing-prototypes $(CFLAGS_EXTRA) \
		-Itest/fixtures $< test/fuzz/driver.c $(BUILD)/fixtures/runtime_std.o \
		$(CORE_LIBRARY) $(CORE_LIBS) -o $@

UNIT_TESTS := $(patsubst test/unit/%.c,%,$(sort $(shell find test/unit -name '*.c')))
FUZZ_TESTS := $(patsubst test/fuzz/%.c,%,$(sort $(wildcard test/fuzz/fuzz_*.c)))
unit-tests: $(UNIT_TESTS:%=$(BUILD)/unit/%)
fuzz-tests: $(FUZZ_TESTS:%=$(BUILD)/fuzz/%)
.PHONY: unit-tests fuzz-tests

# ---- the two commands, and the suites they are made of ----

.PHONY: deps demo demo-stop test interop bench lint indent check-indent \
	typedefs fuzz check-unit check-fuzz check-regress check-corpus check-tap \
	check-isolation check-differential

deps:
	@test/support/deps.sh

demo: deps
	@test/demo/demo.sh

demo-stop:
	@test/demo/demo.sh stop

test: deps
	@test/support/run_tests.sh

# one suite alone, e.g. make check-regress
check-unit check-fuzz check-regress check-isolation check-tap check-corpus:
	@test/support/run_tests.sh $(@:check-%=%)

# the regression and isolation suites on PostgreSQL 16, 17 and 18
.PHONY: check-versions
check-versions: deps
	@test/support/versions.sh $(SUITES)

check-differential:
	@test/support/run_tests.sh differential

interop: deps
	@test/interop/run.sh

bench: deps
	@test/bench/run.sh

lint:
	@python3 test/lint/lint.py

indent:
	@python3 test/lint/indent.py
check-indent:
	@python3 test/lint/indent.py --check
typedefs:
	@python3 test/lint/indent.py --typedefs

# coverage-guided: make fuzz TARGET=avro SECONDS=600
fuzz:
	@test/fuzz/fuzz.sh $(TARGET) $(SECONDS)

-include $(shell find $(BUILD) -name '*.d' 2>/dev/null)
