# lakefdw: Apache Iceberg, Delta Lake and Apache Hudi tables as PostgreSQL foreign tables
#
#   make, make install   build and install the extension, and lakefdw-rest if its libraries exist
#   make deps            install the Debian packages that the build needs
#   make deb             build Debian packages in build/
#   make dist            build the source archive of the current commit in build/
#   make docs            build the manual as a site in build/site
#   make demo            install dependencies, build, and run a short demo
#   make demo-shell      the same, and then open psql on its database
#   make test            install dependencies, build, and run the essential tests
#   make coverage        the same, and then print the line coverage of each folder
#
# PG_CONFIG selects the server, and WERROR=1 turns warnings into errors.  CFLAGS, CPPFLAGS
# and LDFLAGS apply to the core and to lakefdw-rest; PGXS supplies those of src/pg.  The
# demo and test targets are defined in test/Makefile.
#
# WITHOUT="vector hudi rest" leaves out any of these parts; see doc/install.md.

EXTENSION = lakefdw
EXTENSION_VERSION := $(shell sed -n "s/^default_version = '\(.*\)'/\1/p" lakefdw.control)
DATA = $(wildcard sql/lakefdw--*.sql)

PG_CONFIG ?= pg_config
BUILD ?= build

# PGXS replaces the caller's flags with the server's, and would export those to a sub-make.
export USER_CFLAGS := $(or $(USER_CFLAGS),$(strip $(CPPFLAGS) $(CFLAGS)))
export USER_LDFLAGS := $(or $(USER_LDFLAGS),$(LDFLAGS))
unexport CFLAGS CPPFLAGS LDFLAGS

include src/parts.mk
ifneq ($(filter-out $(OPTIONAL_PARTS),$(WITHOUT)),)
$(error WITHOUT has the unknown part "$(filter-out $(OPTIONAL_PARTS),$(WITHOUT))"; the parts are: $(OPTIONAL_PARTS))
endif

# The library has either the sources of a part, or the one file that stands in for it.
source_patterns = $(patsubst %/.c,%/%,$(1:%=src/%.c))
stand_ins = $(1:%=src/pg/without/without_%.c)
ALL_SOURCES := $(sort $(shell find src -name '*.c'))
OMITTED_MODULES = $(foreach part,$(WITHOUT),$(PART_$(part)))
OMITTED_SOURCES := $(filter-out $(call source_patterns,$(KEPT_MODULES)), \
	$(filter $(call source_patterns,$(OMITTED_MODULES)),$(ALL_SOURCES)))
UNUSED_STAND_INS = $(call stand_ins,$(filter-out $(WITHOUT),$(OPTIONAL_PARTS)))
SOURCES := $(filter-out $(OMITTED_SOURCES) $(UNUSED_STAND_INS),$(ALL_SOURCES))

COMMON_CFLAGS = $(if $(filter 1,$(WERROR)),-Werror) -MMD -MP
VERSION_CFLAGS = -DLAKE_VERSION='"$(EXTENSION_VERSION)"'

# The core is everything outside src/pg and src/gateway.  It is compiled without PostgreSQL's
# include path, so it cannot come to depend on the server.
CORE_SOURCES := $(filter-out src/pg/% src/gateway/%,$(SOURCES))
CORE_OBJECTS = $(CORE_SOURCES:src/%.c=$(BUILD)/core/%.o)
CORE_LIBRARY = $(BUILD)/liblakecore.a
CORE_LIBS = -ljson-c -lzstd -llz4 -lsnappy -lbrotlidec -lbrotlienc -ldeflate -lz \
	-lcurl -lexpat -lcrypto $(if $(filter vector,$(WITHOUT)),,-lpcre2-8) -lm
CORE_CFLAGS = -std=c23 -D_GNU_SOURCE -O2 -g -Isrc -Wall -Wextra -Wshadow -Wconversion \
	-Wstrict-prototypes -Wmissing-prototypes -Wvla $(COMMON_CFLAGS) $(USER_CFLAGS) -fPIC \
	$(VERSION_CFLAGS) $(CFLAGS_EXTRA)
# The core parses untrusted files, and does not inherit the server's hardening flags.  They
# would hide errors from the sanitizers.
HARDENING ?= $(if $(findstring -fsanitize,$(CFLAGS_EXTRA)),,-fstack-protector-strong \
	$(if $(findstring _FORTIFY_SOURCE,$(USER_CFLAGS)),,-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2))

SERVER_SOURCES := $(filter-out src/pg/testing/%,$(filter src/pg/%,$(SOURCES)))
SERVER_CFLAGS = $(CFLAGS) $(CPPFLAGS) -std=gnu23 -Isrc -Wall -Wextra -Wno-unused-parameter \
	-Wno-sign-compare -Wno-missing-field-initializers $(COMMON_CFLAGS) -fPIC $(SERVER_CFLAGS_EXTRA)
$(BUILD)/server/pg/util/extension_objects.o: private SERVER_CFLAGS += $(VERSION_CFLAGS)
# The test scripts set this.  It enables our assertions even if the server has none.
ASSERT_CFLAGS = $(if $(filter 1,$(LAKE_ASSERTIONS)),-DUSE_ASSERT_CHECKING=1)
SERVER_CFLAGS += $(ASSERT_CFLAGS)
CORE_CFLAGS += $(if $(ASSERT_CFLAGS),-DLAKE_ASSERTIONS)
# The server's flags and headers may have been configured for gcc.
SERVER_CFLAGS += $(if $(findstring clang,$(CC)),-Wno-unknown-warning-option \
	-Wno-ignored-optimization-argument -Wno-ignored-attributes -Wno-cast-function-type-strict)

# lakefdw-rest works with any server, so it uses the system's libpq instead of PG_CONFIG's.
PKG_CONFIG ?= pkg-config
GATEWAY = $(BUILD)/lakefdw-rest
GATEWAY_OBJECTS = $(patsubst src/%.c,$(BUILD)/program/%.o,$(filter src/gateway/%,$(SOURCES)))
GATEWAY_PACKAGES = 'libmicrohttpd >= 0.9.71' 'libcrypto >= 3' libpq json-c
GATEWAY_LIBS := $(shell $(PKG_CONFIG) --libs $(GATEWAY_PACKAGES) 2>/dev/null)
GATEWAY_CFLAGS := $(shell $(PKG_CONFIG) --cflags $(GATEWAY_PACKAGES) 2>/dev/null) -pthread \
	-Wno-unused-parameter -Wno-missing-field-initializers

MODULE_big = lakefdw
OBJS = $(SERVER_SOURCES:src/%.c=$(BUILD)/server/%.o)
SHLIB_LINK = $(USER_LDFLAGS) $(CFLAGS_EXTRA) $(CORE_LIBRARY) $(CORE_LIBS) \
	-Wl,--build-id,--version-script=src/lakefdw.map
EXTRA_CLEAN = $(BUILD) build-arm64 build-asan build-coverage build-fast build-fuzz results

# Bitcode would need clang, and scans gain nothing from JIT inlining.
override with_llvm = no

# "make deps" and "make demo" must work before the server is installed.  Client
# packages provide pg_config and PGXS too, so look for the server's headers.
PGXS := $(wildcard $(shell $(PG_CONFIG) --pgxs 2>/dev/null))
SERVER_HEADER := $(wildcard $(shell $(PG_CONFIG) --includedir-server 2>/dev/null)/postgres.h)
ifneq ($(and $(PGXS),$(SERVER_HEADER)),)
include $(PGXS)
installcheck: check-installed
uninstall: uninstall-gateway
ifneq ($(and $(GATEWAY_OBJECTS),$(GATEWAY_LIBS)),)
all: $(GATEWAY)
install: install-gateway
endif
else
all install installcheck uninstall:
	@echo "$(PG_CONFIG) or the server's development files are missing:" \
		"run 'make deps', or set PG_CONFIG" >&2; exit 1
clean:
	rm -rf $(EXTRA_CLEAN)
endif

# The source is C23, which the gcc of Debian 12 does not know.  "make deps" installs CLANG there.
# The server can also name an older compiler than the gcc that "make deps" has tested.
CLANG = clang-22
knows_c23 = $(shell $(1) -std=c23 -E -x c /dev/null >/dev/null 2>&1 && echo yes)
ifeq ($(call knows_c23,$(CC)),)
CC := $(if $(call knows_c23,gcc),gcc,$(CLANG))
endif

.PHONY: core deps deb dist docs install-gateway uninstall-gateway FORCE

core: $(CORE_LIBRARY)

$(BUILD)/core/%.o: src/%.c
	@mkdir -p $(@D)
	$(CC) $(HARDENING) $(CORE_CFLAGS) -c $< -o $@

# Only the files that have assertions are compiled again when LAKE_ASSERTIONS changes.
ASSERTING_OBJECTS := $(patsubst src/%.c,$(BUILD)/core/%.o, \
	$(shell grep -l 'runtime/assertion\.h' $(CORE_SOURCES)))
$(ASSERTING_OBJECTS): $(BUILD)/assertions.stamp
$(BUILD)/assertions.stamp: FORCE
	@$(call update_stamp,$(ASSERT_CFLAGS))

# These consist of short loops over columns.  PostgreSQL uses the same flags for its checksums.
LOOP_CFLAGS = $(CFLAGS_UNROLL_LOOPS) $(CFLAGS_VECTORIZE)
$(BUILD)/core/kernel/%.o: CORE_CFLAGS += $(LOOP_CFLAGS)
$(BUILD)/server/pg/vector/expr/%.o: private SERVER_CFLAGS += $(LOOP_CFLAGS)

# A library with an outdated version would refuse the new SQL objects.
$(BUILD)/server/pg/util/extension_objects.o: lakefdw.control

# A change of WITHOUT rebuilds the archive, and so relinks everything that uses it.
$(BUILD)/parts.stamp: FORCE
	@$(call update_stamp,$(sort $(WITHOUT)))

$(CORE_LIBRARY): $(CORE_OBJECTS) $(BUILD)/parts.stamp
	rm -f $@
	$(AR) rcs $@ $(CORE_OBJECTS)

$(BUILD)/program/%.o: src/%.c
	@mkdir -p $(@D)
	$(CC) $(HARDENING) $(CORE_CFLAGS) $(GATEWAY_CFLAGS) -c $< -o $@

$(GATEWAY): $(GATEWAY_OBJECTS)
	$(CC) $(USER_CFLAGS) $(CFLAGS_EXTRA) -pie -pthread -Wl,--build-id,-z,relro,-z,now \
		$(USER_LDFLAGS) $^ $(GATEWAY_LIBS) -o $@

install-gateway: $(GATEWAY)
	$(MKDIR_P) '$(DESTDIR)$(bindir)'
	$(INSTALL_PROGRAM) $< '$(DESTDIR)$(bindir)/'

uninstall-gateway:
	rm -f '$(DESTDIR)$(bindir)/$(notdir $(GATEWAY))'

# A recipe that writes its argument to the target, unless the target already contains it
update_stamp = mkdir -p $(@D) && { echo '$(1)' | cmp -s - $@ || echo '$(1)' >$@; }

# Changes when PG_CONFIG selects another server or its flags change, which forces a rebuild.
SERVER_IDENTITY = $(strip $(VERSION) $(includedir_server) $(SERVER_CFLAGS_EXTRA) $(ASSERT_CFLAGS))
SERVER_STAMP = $(BUILD)/server.stamp
$(SERVER_STAMP): FORCE
	@$(call update_stamp,$(SERVER_IDENTITY))

$(BUILD)/server/%.o: src/%.c $(SERVER_STAMP)
	@mkdir -p $(@D)
	$(CC) $(SERVER_CFLAGS) $(USE_PRECOMPILED) -c $< -o $@

# PGXS links the library in this directory, whatever BUILD is.  Without this stamp,
# "make install" could install the unoptimized library that "make test" left here.
build/library.stamp: FORCE
	@$(call update_stamp,$(BUILD))

$(MODULE_big)$(DLSUFFIX): $(CORE_LIBRARY) src/lakefdw.map build/library.stamp

deps:
	@test/support/deps.sh

deb: all
	@test/support/deps.sh dpkg-dev help2man
	rm -rf $(BUILD)/deb
	umask 022 && $(MAKE) -s install DESTDIR='$(abspath $(BUILD))/deb/debian/tmp'
	test/support/mkdeb.sh $(BUILD)/deb $(firstword $(VERSION)) $(EXTENSION_VERSION)

# The archive depends only on the commit, whose time all of its files get.
DIST = lakefdw-$(EXTENSION_VERSION)
dist:
	@mkdir -p $(BUILD)
	git -c tar.umask=022 archive --prefix=$(DIST)/ -o $(BUILD)/$(DIST).tar HEAD
	gzip -9nf $(BUILD)/$(DIST).tar

docs:
	@test/support/deps.sh mkdocs mkdocs-material python3-pymdownx
	mkdocs build --strict -f test/docs/mkdocs.yml -d '$(abspath $(BUILD))/site'

include test/Makefile

-include $(shell find $(BUILD) -name '*.d' 2>/dev/null)
