"""Checks the rules of test/lint/README.md that the compiler cannot enforce.

Prints one line per finding, and exits 1 if there are any.
"""

import collections
import glob
import hashlib
import json
import os
import re
import subprocess
import sys

import conditionals
import confined

TOP = os.path.dirname(os.path.dirname(os.path.dirname(
    os.path.abspath(__file__))))
os.chdir(TOP)

FILE_LINES, FUNCTION_LINES = 1500, 120
FOLDER_MODULES = 22
LINE_COLUMNS, TAB_COLUMNS = 100, 4

# A message that is split cannot be found with grep, so a line may be longer if it has
# only one string literal, with a prefix such as "errmsg(" and closing punctuation.
STRING = r'"(?:\\.|[^"\\])*"'
LONE_LITERAL = re.compile(r"\s*(return |\.\w+ = )?(\w+\()?"
                          rf"{STRING}( U?INT64_FORMAT( {STRING})?)*"
                          r"[)},;]*( [:\\])?")

# Digests of the released extension scripts, without comment lines.  A change to
# one of these scripts would not reach existing installations.
RELEASED_SCRIPTS = {
    "test/support/lakefdw--0.8.0.sql": "dd53d6cfd145172a",
    "sql/lakefdw--0.8.0--0.9.0.sql": "f461a2badba242c4",
    "test/support/lakefdw--0.9.0.sql": "c9b67aadb2326d79",
    "sql/lakefdw--0.9.0--0.10.0.sql": "5c89a6e7276f2dd7",
}

findings = []


def report(path, line, text):
    findings.append("%s:%d: %s" % (path, line, text))


def files(*patterns):
    """Returns the paths that match; "**" stands for any number of folders."""
    return sorted(path for pattern in patterns
                  for path in glob.glob(pattern, recursive=True))


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


SOURCES = files("src/**/*.[ch]")


def functions(text):
    """Yields (name, first line, last line) for each function body."""
    lines = text.split("\n")
    for i, line in enumerate(lines):
        if line == "{" and i > 0:
            start = i
            while start > 0 and lines[start - 1] and \
                    not lines[start - 1].startswith(("}", "#", "/*", " *")):
                start -= 1
            head = " ".join(lines[start:i])
            name = re.search(r"(\w+)\s*\(", head)
            if not name or re.match(r"(typedef |struct|enum|union)", head):
                continue
            end = i
            while end < len(lines) and lines[end] != "}":
                end += 1
            yield name[1], i + 1, end + 1


def check_size_limits():
    for path in SOURCES:
        text = read(path)
        count = text.count("\n")
        if count > FILE_LINES:
            report(path, 1, "%d lines, the limit is %d" % (count, FILE_LINES))
        for name, first, last in functions(text):
            if last - first > FUNCTION_LINES:
                report(path, first, "%s has %d lines, the limit is %d"
                       % (name, last - first, FUNCTION_LINES))
    modules = collections.Counter(os.path.dirname(path) for path in files("src/**/*.c"))
    for folder, count in modules.items():
        if count > FOLDER_MODULES:
            report(folder, 1, "%d modules, the limit is %d" % (count, FOLDER_MODULES))


def check_text():
    names = collections.defaultdict(list)
    for path in SOURCES + files("test/**/*.[ch]"):
        text = read(path)
        names[os.path.basename(path)].append(path)
        head = text.split("*/", 1)[0]
        if not text.startswith("/*"):
            report(path, 1, "has no head comment")
        elif re.search(r"\b" + re.escape(os.path.basename(path)), head):
            report(path, 1, "the head comment repeats the file's name")
        for number, line in enumerate(text.split("\n"), 1):
            if re.search(r"(^|[^:\"'])//", line) and '"' not in line:
                report(path, number, "// comment")
            if re.search(r"\b(TO" r"DO|FIX" r"ME|X" r"XX|HA" r"CK)\b", line):
                report(path, number, "marker for unfinished work")
            if line != line.rstrip():
                report(path, number, "trailing whitespace")
            width = len(line.expandtabs(TAB_COLUMNS))
            if width > LINE_COLUMNS and not LONE_LITERAL.fullmatch(line):
                report(path, number, "%d columns, the limit is %d" % (width, LINE_COLUMNS))
    for name, paths in names.items():
        if len(paths) > 1 and not name.endswith("_int.h"):
            report(paths[0], 1, "duplicate file name: %s"
                   % ", ".join(paths[1:]))


# These read one file at a time for a reason, or feed a SplitQueue themselves.
UNDECLARED_READS = {
    "data/read/candidate_rows.c": 1,    # only the footers of local files
    "data/read/task_reader.c": 4,
    "pg/executor/scan/scan.c": 1,              # workers claim their splits as they go
    "data/read/task_difference.c": 1,          # declared with the caller's task
    "data/read/excerpt.c": 1,                  # inside a merger
    "hudi/hudi_merge.c": 3,                    # the slice that a scan has just reached
    "hudi/hudi_partial.c": 1,
    "hudi/write/hudi_route.c": 2,              # merged slices and staged files
    "pg/pending/pending_files.c": 1,           # the file that a scan has just reached
    "iceberg/commit/conflict_filter.c": 5,     # found while a manifest is being read
    "iceberg/inspect/partition_check.c": 1,
}


def check_declared_reads():
    for path in files("src/**/*.c"):
        code = confined.COMMENT_OR_LITERAL.sub("", read(path))
        if len(re.findall(r"\btask_reader_begin(?:_range)?\(", code)) > UNDECLARED_READS.get(path[4:], 0):
            report(path, 1, "task_reader_begin() waits for each file in turn; use task_reader_declare()")


def check_confined():
    for path in files("src/pg/**/*.[ch]"):
        for line, text in confined.violations(path, read(path)):
            report(path, line, text)


def check_conditionals():
    for path in SOURCES:
        for line, text in conditionals.violations(read(path)):
            report(path, line, text)


def check_transaction_control():
    """A commit can run a role's code, so it must happen in a step, as that one role."""
    allowed = ["src/pg/maintenance/%s.c" % name for name in ("maintenance_step", "worker", "launcher")]
    for path in SOURCES:
        for number, line in enumerate(read(path).split("\n"), 1):
            if (re.search(r"\b(SPI_(commit|rollback)\w*|(Start|Commit)TransactionCommand|"
                          r"BackgroundWorkerInitializeConnection\w*)\(", line) and path not in allowed):
                report(path, number, "use maintenance_step() or worker_run()")


def check_tests_listed():
    tests = {}
    for path in files("sql/*/*.sql"):
        other = tests.setdefault(os.path.basename(path)[:-4], path)
        if other != path:
            report(path, 1, "duplicate test name: " + other)
    for path in files("sql/*.sql", "expected/*.out"):
        if not path.startswith("sql/lakefdw--"):
            report(path, 1, "belongs in a topic folder")
    with_output = {re.sub(r"^expected(.*?)(_1)?\.out$", r"sql\1.sql", path)
                   for path in files("expected/*/*.out")}
    listed = set()
    for line in read("test/schedule").split("\n"):
        if line.startswith("test:"):
            listed.update(line.split()[1:])
    for name in sorted(tests.keys() - listed):
        report("test/schedule", 1, "does not list " + tests[name])
    for name in sorted(listed - tests.keys()):
        report("test/schedule", 1, "lists %s, which is not in sql/" % name)
    for path in sorted(set(tests.values()) ^ with_output):
        report(path, 1, "needs both sql/ and expected/")
    specs = {os.path.basename(p)[:-5]
             for p in files("test/isolation/specs/*.spec")}
    if specs:
        listed = set(re.findall(r"\w+", read("test/isolation/schedule")))
        for name in sorted(specs - listed):
            report("test/isolation/schedule", 1, "does not list " + name)


def check_essential_tests():
    """CI runs whole suites, so it would not notice an outdated name in test/essential."""
    patterns = {"unit": "test/unit/**/test_%s.c", "regress": "sql/*/%s.sql", "docs": "**/%s.md"}
    for suite, names in re.findall(r"(?m)^(\w+): (.*)", read("test/essential")):
        for name in names.split():
            if not files(patterns.get(suite, f"test/{suite}/**/%s.*") % name):
                report("test/essential", 1, "lists %s, which is not a %s test" % (name, suite))


def check_needs_part():
    """An outdated name in test/needs_part would go unnoticed."""
    patterns = {"regress": "sql/*/%s.sql", "isolation": "test/isolation/specs/%s.spec"}
    for suite, names in re.findall(r"(?m)^(\w+) \w+: (.*)", read("test/needs_part")):
        for name in names.split():
            if not files(patterns[suite] % name):
                report("test/needs_part", 1, "lists %s, which is not a %s test" % (name, suite))


def check_regression_tests():
    """Finds the common reasons why a test fails in a parallel group or on another server."""
    for path in files("sql/*/*.sql", "sql/include/*"):
        if re.search(r"PROGRAM\s+'[^']*\$LAKE_", read(path)):
            report(path, 1, "relies on the server's environment; use \\! or a psql variable")
    for group in re.findall(r"(?m)^test: (\w+ .*)", read("test/schedule")):
        creators = {}
        for path in files(*("sql/*/%s.sql" % name for name in group.split())):
            text = read(path)
            if found := re.search(r"process_deletions|EVENT TRIGGER|PUBLICATION|ALTER DATABASE"
                                  r"|pg_locks|pg_ls_tmpdir|TRUNCATE lake\.", text):
                report(path, 1, "uses %s in a parallel group" % found[0])
            for name in re.findall(r"CREATE ((?:ROLE|SCHEMA|SERVER) \w+)", text):
                if creators.setdefault(name, path) != path:
                    report(path, 1, "creates %s, like %s in its group" % (name, creators[name]))


def check_documented():
    """The reference lists all options, settings and public SQL functions."""
    reference = read("doc/options.md") + read("doc/sql-reference.md")
    function = r"(?i)^CREATE (?:OR REPLACE )?FUNCTION (?:lake\w*\.)?(\w+)"
    sql = "\n".join(read(p) for p in files("sql/lakefdw--*.sql"))
    for path, text, pattern in (
            ("src/pg/config/option.c", read("src/pg/config/option.c"),
             r'^\t\{"([a-z_]+)",'),
            ("src/pg/config/guc.c", read("src/pg/config/guc.c"),
             r'"(lakefdw\.[a-z_]+)"'),
            ("src/pg/catalog/metadata_cache.c",
             read("src/pg/catalog/metadata_cache.c"), r'"(lakefdw\.[a-z_]+)"'),
            ("sql", sql, r"^CREATE FUNCTION lake\.(\w+)")):
        found = re.findall(pattern, text, re.M)
        if not found:
            report(path, 1, "no names found; update the pattern in lint.py")
        for name in sorted(set(found)):
            if not (name.startswith("lakefdw_") or "`%s`" % name in reference or
                    name + "(" in reference):
                report("doc", 1, "does not document %s of %s" % (name, path))
    for name in re.findall(function, sql, re.M):
        if not re.search(r"(?i)COMMENT ON FUNCTION (?:lake\w*\.)?%s\b" % name,
                         sql):
            report("sql", 1, "no COMMENT ON FUNCTION " + name)


def check_stored_keys():
    """Keys that are stored in users' tables come from the registry."""
    header, registry = "src/table/stored_keys.h", "src/table/stored_keys.c"
    keys = dict(re.findall(r'#define (\w+)\s+"(lakefdw\..*)"', read(header)))
    for macro in keys:
        if "{%s," % macro not in read(registry):
            report(registry, 1, "does not list " + macro)
    settings = {name for path in SOURCES for name in re.findall(
        r'(?:\.name = |DefineCustom\w+\()"(lakefdw\.\w+)"', read(path))}
    for path in sorted(set(SOURCES) - {header, registry}):
        text = read(path)
        for literal in confined.COMMENT_OR_LITERAL.finditer(text):
            for name in re.findall(r"\blakefdw\.[\w%-]*(?:\.[\w%-]+)*", literal[0]):
                is_in_message = " " in literal[0] and name in (*keys.values(), "lakefdw.")
                if literal[0][0] == '"' and name not in settings and not is_in_message:
                    report(path, text.count("\n", 0, literal.start()) + 1,
                           "%s is not a setting; use a key of %s" % (name, header))


def check_managed_claims():
    """Any role can write the option "managed", so it must not decide who has access."""
    readers = (
        # These compare it with the record, or check the privilege to set it.
        "option.c", "managed_record.c", "managed_table.c", "create_table.c", "create_statement.c",
        "alter_server.c", "registry.c",
        # Here it only takes access away.
        "confinement.c", "confine_table.c", "rest_tables.c",
        # Here it only selects a behavior or a message.
        "committed_version.c", "ddl.c", "ddl_bind.c", "mirror_hooks.c", "table_statements.c",
        "create_metadata.c")
    writers = ("managed_record.c", "managed_table.c", "create_table.c", "alter_server.c", "undrop.c",
               "ddl_definition.c", "create_metadata.c")
    for path in files("src/pg/**/*.c"):
        name = os.path.basename(path)
        for number, line in enumerate(read(path).split("\n"), 1):
            if re.search(r'(?<!store)(->|\.)is_managed\b|, "managed"\)', line) and name not in readers:
                report(path, number, "use managed_is_recorded() instead of the option")
            if re.search(r"\bmanaged_record\((?!.*NULL\))", line) and name not in writers:
                report(path, number, "only creating or adopting a table may record it as managed")


def check_lent_privileges():
    """These members decide which statistics the planner passes to a user's operators."""
    for path in SOURCES:
        for number, line in enumerate(read(path).split("\n"), 1):
            if (re.search(r"(->|\.)(userid|checkAsUser) =(?!=| \w+->\2;)", line) and
                    path != "src/pg/util/compat_privilege.h"):
                report(path, number, "lends a role's privileges; use MappingRole for its credentials")


def check_links():
    """Relative links in Markdown files lead to an existing file and heading."""
    def anchors(path):
        return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
                for heading in re.findall(r"(?m)^#+ (.*)", read(path))}

    for path in files("*.md", "doc/*.md", "src/**/*.md", "test/**/*.md"):
        for number, line in enumerate(read(path).split("\n"), 1):
            for name, anchor in re.findall(r"\]\(([\w./-]*)#?([\w-]*)\)", line):
                target = os.path.join(os.path.dirname(path), name) if name else path
                if not os.path.exists(target) or (anchor and anchor not in anchors(target)):
                    report(path, number, "broken link to %s#%s" % (target, anchor))


def check_walks():
    """Each step of the walks in src/README.md names a file, and functions that it defines."""
    text = read("src/README.md")
    for step in re.finditer(r"(?m)^ *(?:\d+\.|-) `([\w/]+\.c)`:(.*(?:\n +[^- ].*)*)", text):
        source = read("src/" + step[1]) if os.path.exists("src/" + step[1]) else ""
        for name in re.findall(r"`(\w+)\(\)`", step[2]):
            if "\n%s(" % name not in source:
                report("src/README.md", text.count("\n", 0, step.start()) + 1,
                       "%s does not define %s()" % (step[1], name))


def check_versions():
    """The version is repeated in the PGXN metadata and the changelog."""
    version = re.search(r"default_version = '(.*)'", read("lakefdw.control"))[1]
    meta = json.loads(read("META.json"))
    extension = meta["provides"]["lakefdw"]
    if {meta["version"], extension["version"]} != {version} or not files(extension["file"]):
        report("META.json", 1, "does not describe version " + version)
    if re.search(r"(?m)^## (\S+)", read("CHANGELOG.md"))[1] != version:
        report("CHANGELOG.md", 1, "does not begin with version " + version)


def check_exports():
    if not os.path.exists("lakefdw.so"):
        return
    out = subprocess.run(("nm", "-D", "--defined-only", "lakefdw.so"),
                         capture_output=True, text=True, check=True).stdout
    allowed = re.compile(r"(Pg_magic_func|_PG_init|pg_finfo_lakefdw_\w+"
                         r"|lakefdw_\w+)$")
    for line in out.split("\n"):
        if line and not allowed.match(line.split()[-1].split("@")[0]):
            report("src/lakefdw.map", 1, "exports " + line.split()[-1])
    with open("lakefdw.so", "rb") as file:
        if re.search(b"injection[-_ ]point|before-swap", file.read()):
            report("Makefile", 1, "lakefdw.so has injection points")


def check_released_scripts():
    for path, digest in RELEASED_SCRIPTS.items():
        text = re.sub(r"(?m)^(--.*)?\n", "", read(path)).encode()
        if hashlib.sha256(text).hexdigest()[:16] != digest:
            report(path, 1, "has changed since it was released")


for check in (check_lent_privileges,
              check_size_limits, check_text, check_confined, check_tests_listed,
              check_regression_tests, check_documented, check_links, check_versions,
              check_exports, check_transaction_control, check_essential_tests,
              check_managed_claims, check_released_scripts, check_walks, check_declared_reads,
              check_stored_keys, check_conditionals, check_needs_part):
    check()
print("\n".join(findings + ["lint: %d findings" % len(findings)]))
sys.exit(1 if findings else 0)
