"""Checks the structure of src/: layers, cycles and headers.

    layers.py OBJECT_DIRECTORY...

Run from the top of the tree, after a build.  The object file of src/x/y.c is
x/y.o in one of the given directories.  A module is a .c file together with the
header of the same name; either may be missing.  One module depends on another
if it includes that module's header or uses a symbol that it defines.
"""

import collections
import graphlib
import re
import subprocess
import sys
from os.path import dirname
from pathlib import Path

# The folders of src/, lowest first.  A folder may depend only on those listed
# before it.  Groups separated by "|" must not depend on each other at all.
LAYERS = """
    gateway | runtime
    base base/roaring
    types
    codec | io/cache io io/local io/http io/aws io/remote io/s3 io/azure io/gcs | compute | document | kernel kernel/sort
    avro | parquet/format parquet/encoding parquet/read parquet/write
    table table/lineage table/graph
    data/avro data/sort data/write data/column data/read
    data/rewrite | data/conflict | plain_files
    iceberg/metadata iceberg/manifest iceberg/update iceberg/scan
    iceberg/inspect | iceberg/maintenance iceberg/commit
    iceberg | hudi hudi/write
    delta/log delta/read delta/write delta
    catalogs catalogs/aws catalogs/rest catalogs/unity
    pg/testing pg/util
    pg/config | pg/stats
    pg/datum/adapters pg/datum
    pg/csv_json
    pg/catalog
    pg/relation
    pg/cleanup | pg/pending | pg/pushdown/quals pg/pushdown pg/document
    pg/transaction
    pg/executor/changelog pg/executor/scan pg/executor/modify | pg/planner pg/planner/hooks
    pg/merge
    pg/ddl/table pg/ddl
    pg/functions
    pg/functions/inspect | pg/functions/manage
    pg/functions/load | pg/functions/cleanup | pg/functions/parquet
    pg/maintenance | pg/copy | pg/definition
    pg/table_syntax
    pg/history/merge pg/history/common
    pg/history/rollback | pg/history/revert | pg/history/cherrypick
    pg/history | pg/vector/plan
    pg/vector/function pg/vector/expr pg/vector/node pg/vector/sort pg/vector/agg pg/vector/window | pg/vector/rewrite pg/vector/path
    pg/vector
    pg/clone | pg/mirror/log pg/mirror/cold pg/mirror pg/mirror/tiering
    pg/mirror/scan | pg/mirror/transparent
    pg/mirror/undo
    pg/mirror/capture | pg/mirror/ddl | pg/mirror/worker
    pg/rest_server | pg/without
    pg
"""

# The rest of pg/ reaches table formats only through TableFormat.
FORMAT_AWARE = ("pg/catalog/", "pg/clone/", "pg/functions/", "pg/history/", "pg/rest_server/",
                "pg/without/")
FORMATS = ("iceberg/", "delta/", "hudi/")

# "delta" alone is too common a variable name to forbid, and iceberg_tables is
# the hosted catalog's SQL table.
FORMAT_NAME = re.compile(r'\b(?:iceberg|hudi)(?!/|_tables\b)\w*|\bdelta_format\b|"delta"', re.I)
VERSION_TEST = re.compile(r"\bformat_version\s*(?:[<>]=?|[=!]=)\s*[1-9]")

# An owner can forge the options that label a mirror, so the wrapper only validates them.
LABEL = re.compile(r'"(?:mirror|tiering_column)"')
LABEL_AWARE = ("pg/mirror/", "pg/config/option")

# The host program implements the runtime interface, so the functions of that
# header count as part of the lowest layer although pg/ defines them.
IMPLEMENTS = {"pg/util/runtime_pg": "runtime/runtime",
              "pg/util/temp_file_pg": "runtime/temp_file"}

# An optional part and its stand-in define the same table of hooks.
IMPLEMENTS |= {"pg/vector/vector_engine": "pg/planner/hooks/vector_hooks",
               "pg/without/without_vector": "pg/planner/hooks/vector_hooks",
               "pg/catalog/hudi_entry": "pg/catalog/format_type",
               "pg/without/without_hudi": "pg/catalog/format_type",
               "pg/rest_server/rest_routes": "pg/functions/rest_hooks",
               "pg/without/without_rest": "pg/functions/rest_hooks"}

# These folders are not part of every build, so they may lack object files.
OPTIONAL = ("pg/testing", "gateway")

# Symbols that PostgreSQL or the linker looks up by name need no header.
ENTRY_POINT = re.compile(r"main$|_PG_init$|Pg_magic_func$|pg_finfo_|lakefdw_|__")

Place = collections.namedtuple("Place", "row group index")
PLACES = {folder: Place(row, group, index)
          for row, line in enumerate(LAYERS.splitlines())
          for group, folders in enumerate(line.split("|"))
          for index, folder in enumerate(folders.split())}


def read_make_variables(path):
    """Returns {name: list of words} for the plain assignments of a makefile."""
    text = path.read_text("utf-8").replace("\\\n", " ")
    return {name: words.split() for name, words in re.findall(r"^(\w+) = (.*)", text, re.M)}


PARTS_MK = read_make_variables(Path(__file__).resolve().parents[2] / "src/parts.mk")


def module_of(path):
    """Returns "x/y" for src/x/y.c or src/x/y.h."""
    return str(path.resolve().relative_to(Path("src").resolve()).with_suffix(""))


def code_of(path):
    return re.sub(r"/\*.*?\*/", "", path.read_text("utf-8"), flags=re.S)


def declared_by(module):
    """Returns the names in the extern declarations of the module's header."""
    header = Path("src", module + ".h")
    if not header.exists():
        return set()
    return set(re.findall(r"^(?:\[\[\w+\]\] )?extern\b[^;]*?(\w+)\s*(?:\((?!\*)|[;\[)])",
                          code_of(header), re.M))


def read_symbols(objects):
    """Takes {object file: module}; returns the defined and the used symbols,
    each as a list of (module, symbol)."""
    defined, used = [], []
    if objects:
        listing = subprocess.check_output(["nm", "-gAP", *objects], text=True)
        for path, symbol, kind in re.findall(r"^(.*): (\S+) (\S)", listing, re.M):
            (used if kind in "Uwv" else defined).append((objects[path], symbol))
    return defined, used


def include_edges(paths):
    """Yields (module, module it depends on, reason) for each #include."""
    for path in paths:
        for name in re.findall(r'^\s*#\s*include\s*["<](.*)[">]', code_of(path), re.M):
            for header in (path.parent / name, Path("src", name)):
                if header.exists():
                    yield (module_of(path), module_of(header),
                           f"{path} includes {name}")
                    break


def symbol_edges(defined, used):
    """Yields (module, module it depends on, reason) for each symbol used."""
    owners = {symbol: module for module, symbol in defined}
    for interface in IMPLEMENTS.values():
        owners.update(dict.fromkeys(declared_by(interface), interface))
    for module, symbol in used:
        if symbol in owners:
            yield module, owners[symbol], f"src/{module}.c uses {symbol}"


def check_order(edges):
    for user, used, reason in edges:
        source, target = PLACES.get(dirname(user)), PLACES.get(dirname(used))
        if source is None or target is None:
            continue
        if source.row == target.row and source.group != target.group:
            yield f"{reason}: {dirname(user)} must be independent of {dirname(used)}"
        elif target > source:
            yield f"{reason}: upward dependency on {dirname(used)}"


def is_format_neutral(module):
    return module.startswith("pg/") and not module.startswith(FORMAT_AWARE)


def format_of(module):
    """Returns the top folder of a module that implements a table format, or None."""
    return module.split("/")[0] if module.startswith((*FORMATS, "plain_files/")) else None


def check_formats(sources, edges):
    for user, used, reason in edges:
        if is_format_neutral(user) and used.startswith(FORMATS):
            yield f"{reason}: use TableFormat instead"
        if format_of(user) and format_of(used) not in (None, format_of(user)):
            yield f"{reason}: table formats must be independent of each other"
    for path in sources:
        if is_format_neutral(module_of(path)):
            code = code_of(path)
            for name in sorted(set(FORMAT_NAME.findall(code))):
                yield f"{path}: {name} names a table format"
            if VERSION_TEST.search(code):
                yield f"{path}: tests the format version; use WriteOptions instead"


def part_of(module):
    """Returns the optional part with which a build leaves out the module, or None."""
    if module not in PARTS_MK["KEPT_MODULES"]:
        for part in PARTS_MK["OPTIONAL_PARTS"]:
            for name in PARTS_MK["PART_" + part]:
                if module == name or (name.endswith("/") and module.startswith(name)):
                    return part
    return None


def check_parts(edges):
    """A table of hooks belongs to the header that declares it, which is outside its part."""
    for user, used, reason in edges:
        if part_of(used) not in (None, part_of(user)):
            yield f'{reason}: reach the optional part "{part_of(used)}" through its hooks'


def check_labels(sources):
    for path in sources:
        if not module_of(path).startswith(LABEL_AWARE) and LABEL.search(code_of(path)):
            yield f"{path}: reads the label of a mirror; use pg/relation/replica.h"


def check_cycles(edges):
    """A cycle through several folders has an edge that check_order reports."""
    graph = collections.defaultdict(dict)
    for user, used, reason in edges:
        if user != used and dirname(user) == dirname(used):
            graph[user][used] = reason
    while True:
        try:
            graphlib.TopologicalSorter(graph).prepare()
            return
        except graphlib.CycleError as error:
            cycle = error.args[1][::-1]
            yield "cycle: " + "; ".join(graph[user].pop(used)
                                        for user, used in zip(cycle, cycle[1:]))


def check_headers(defined):
    for module, symbol in defined:
        if not (ENTRY_POINT.match(symbol) or symbol in declared_by(module) or
                symbol in declared_by(IMPLEMENTS.get(module, module))):
            yield f"src/{module}.c: {symbol} is not declared in {module}.h"


def check_folders(sources):
    for folder in sorted({dirname(module_of(path)) for path in sources}):
        if folder not in PLACES:
            yield f"src/{folder}: not listed in LAYERS of test/lint/layers.py"


def check_unit_tests(sources):
    """A test named after a module is in that module's folder; other tests may
    be in any folder that src/ has."""
    homes = {"test_" + path.stem: path.parent for path in sources
             if not path.is_relative_to("src/pg")}
    for test in sorted(Path("test/unit").rglob("*.c")):
        folder = "src" / test.parent.relative_to("test/unit")
        if folder == Path("src") or not folder.is_dir():
            yield f"{test}: its folder does not mirror a folder of src"
        elif homes.get(test.stem, folder) != folder:
            yield f"{test}: the module that it tests is in {homes[test.stem]}"


def check(object_directories):
    """Yields one message for each violation in the current directory."""
    sources = sorted(Path("src").rglob("*.[ch]"))
    objects = {}
    for module in (module_of(path) for path in sources if path.suffix == ".c"):
        paths = (Path(directory, module + ".o") for directory in object_directories)
        found = next(filter(Path.exists, paths), None)
        if found:
            objects[str(found)] = module
        elif dirname(module) not in OPTIONAL:
            yield f"src/{module}.c: no object file; run make first"
    defined, used = read_symbols(objects)
    calls = list(symbol_edges(defined, used))
    yield from check_folders(sources)
    edges = [*calls, *include_edges(sources)]
    yield from check_order(edges)
    yield from check_formats(sources, edges)
    yield from check_parts(edges)
    yield from check_labels(sources)
    yield from check_cycles(calls)
    yield from check_cycles(include_edges(p for p in sources if p.suffix == ".h"))
    yield from check_headers(defined)
    yield from check_unit_tests(sources)


if __name__ == "__main__":
    findings = list(check(sys.argv[1:]))
    print(*findings, f"layers: {len(findings)} findings", sep="\n")
    sys.exit(1 if findings else 0)
