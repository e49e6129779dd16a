"""The data and the queries of analytics.py."""

import collections
import importlib.metadata
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

import duckdb

# table -> primary key of its heap copy
KEYS = {"region": "r_regionkey", "nation": "n_nationkey", "supplier": "s_suppkey",
        "customer": "c_custkey", "part": "p_partkey", "partsupp": "ps_partkey, ps_suppkey",
        "orders": "o_orderkey", "lineitem": "l_orderkey, l_linenumber", "events": "id"}
LOCAL_TABLES = ["nation", "supplier", "customer", "part"]

# The local tables of the suite "application": table -> its primary key and its query
APPLICATION_TABLES = {
    "accounts": ("account", "SELECT * FROM accounts"),
    "articles": ("article", "SELECT * FROM articles"),
    "returns": ("purchase", "SELECT id AS purchase, account, happened FROM purchases WHERE id % 50 = 0"),
    "days": ("day", "SELECT DISTINCT happened::date AS day FROM purchases WHERE happened < '2024-03-01'"),
    "wish_lists": ("id", """SELECT article % 200 AS id, array_agg(article) AS articles FROM articles
                            WHERE article BETWEEN 1000 AND 2999 GROUP BY 1"""),
    "filters": ("pattern", """SELECT '%?ref=' || article || '_' AS pattern FROM articles WHERE article BETWEEN 10 AND 19
                              UNION ALL SELECT 'https://' || category || '.%' FROM articles WHERE article < 20 GROUP BY 1""")}

# The types that an application would declare for the columns of the web shop.  The labels of the
# enums are in alphabetical order, so that the answers are those of text.
SHOP_TYPES = """CREATE TYPE public.click_action AS ENUM ('buy', 'cart', 'click', 'refund', 'search', 'view');
    CREATE TYPE public.purchase_status AS ENUM ('delivered', 'new', 'returned', 'shipped');
    CREATE DOMAIN public.account_id AS bigint CHECK (VALUE >= 0);
    CREATE DOMAIN public.price AS numeric(12,2) CHECK (VALUE >= 0);
    CREATE DOMAIN public.short_name AS varchar(40)"""
SHOP_COLUMNS = {"happened": "timestamptz(3)", "url": "varchar(255)", "title": "varchar(255)",
                "article": "smallint", "stars": "smallint",
                "action": "public.click_action", "status": "public.purchase_status",
                "account": "public.account_id", "referrer": "public.account_id", "amount": "public.price",
                "country": "public.short_name", "category": "public.short_name"}

EVENTS = """SELECT l_orderkey * 8 + l_linenumber AS id,
        l_shipdate + to_seconds(l_partkey %% 86400) AS happened, l_extendedprice AS amount,
        {'mode': l_shipmode, 'quantity': l_quantity::integer} AS details
    FROM '%s' ORDER BY happened, id"""

# Pseudo-random values that depend only on a row number and a seed.  The greater the
# power, the more often skewed() returns small numbers.
MACROS = """CREATE MACRO rows(n) AS (n * %s)::bigint;
    CREATE MACRO uniform(i, seed, n) AS (hash(i * 64 + seed) %% n::ubigint)::bigint;
    CREATE MACRO skewed(i, seed, n, power) AS floor((uniform(i, seed, 1000000007) / 1000000007) ^ power * n)::bigint;
    CREATE MACRO word(n) AS replace(translate((n * 7 + 3)::text, '0123456789', 'bkmaotiesr'), 'b', 'ba');
    CREATE MACRO phrase(i, seed, longest, separator) AS array_to_string(list_transform(
        range(1 + uniform(i, seed, longest)), lambda n: word(skewed(i * 16 + n, seed, 400000, 4))), separator)"""

# DuckDB's TPC-DS extension can be loaded only by the version that it was built for.
DSDGEN = """
import duckdb, importlib.metadata, json, sys
library = next(file for file in importlib.metadata.files("duckdb-extension-tpcds")
               if file.suffix == ".duckdb_extension")
db = duckdb.connect(config={"temp_directory": sys.argv[1] + "/temp"})
db.execute(f"LOAD '{library.locate()}'; SET enable_progress_bar = false; CALL dsdgen(sf = {sys.argv[2]})")
for table, in db.execute("SHOW TABLES").fetchall():
    db.execute(f"COPY {table} TO '{sys.argv[1]}/{table}.parquet' (COMPRESSION {sys.argv[3]})")
with open(sys.argv[1] + "/queries.json", "w") as file:
    json.dump(db.execute("FROM tpcds_queries()").fetchall(), file)
"""

JOB_QUERIES = os.environ.get("JOB_QUERIES")
CODEC = os.environ.get("CODEC") or "zstd"

Query = collections.namedtuple("Query", "name sql duckdb_sql")


def tpch_queries():
    """Returns the 22 queries, which are strings in DuckDB's TPC-H extension.

    The extension is only read, so its version need not match DuckDB's.
    """
    library = next(file for file in importlib.metadata.files("duckdb-extension-tpch")
                   if file.suffix == ".duckdb_extension")
    texts = [text.decode() for text in library.read_binary().split(b"\0")
             if text.startswith((b"SELECT\n    ", b"WITH revenue"))]
    if texts and "sum_charge" in texts[-1]:
        texts.reverse()
    if len(texts) != 22 or "sum_charge" not in texts[0] or "cntrycode" not in texts[-1]:
        sys.exit(f"could not find the TPC-H queries in {library}")
    return [Query(f"q{number:02}", text, text) for number, text in enumerate(texts, 1)]


def own_queries(suite):
    """Returns the queries of one of our own suites."""
    name = "analytics_application.sql" if suite == "application" else "analytics_queries.sql"
    text = pathlib.Path(__file__).with_name(name).read_text("utf-8")
    return [Query(name, sql, sql.replace(old, new) if old else sql) for name, old, new, sql in
            re.findall(rf"^-- {suite}: (\w+)\n(?:-- duckdb: (.*) =>(.*)\n)?([^;]*);", text, re.M)]


def tpcds_queries(files):
    """Reads the TPC-DS queries.  DuckDB divides in floating point, where Q78's ratio of 23 / 40
    is just below 0.575 and would be rounded down, so its text casts that ratio to a decimal.
    """
    ratio = "(ss_qty*1.00)/(coalesce(ws_qty,0)+coalesce(cs_qty,0))"
    return [Query(f"q{number:02}", text, text.replace(ratio, f"({ratio})::decimal(18, 9)"))
            for number, text in json.loads((files / "queries.json").read_text("utf-8"))]


def clickbench_queries(path, scale):
    """Reads ClickBench's queries.sql for PostgreSQL.  Our table is 25 times smaller than its own."""
    texts = pathlib.Path(path).read_text("utf-8").replace("> 100000", f"> {4000 * float(scale):.0f}")
    return [Query(f"q{number:02}", text, text) for number, text in enumerate(texts.splitlines(), 1)]


def job_queries():
    """Reads the Join Order Benchmark's queries.  One of their aliases is a keyword in DuckDB."""
    texts = {path.stem: path.read_text("utf-8") for path in sorted(pathlib.Path(JOB_QUERIES).glob("[0-9]*.sql"))}
    return [Query(name, text, re.sub(r"\bat\b", "aka", text)) for name, text in texts.items()]


def generate_job(directory, scale):
    """Fills the benchmark's schema at random.  Strings come from the queries, so that their conditions match."""
    strings = collections.defaultdict(set)
    for query in job_queries():
        tables = {alias: table for table, alias in re.findall(r"(\w+) AS (\w+)", query.sql)}
        for alias, column, values in re.findall(r"(\w+)\.(\w+) *(?:=|LIKE|IN) *\(?((?:'[^']*',?\s*)+)", query.sql):
            strings[tables[alias], column].update(re.findall("'[^']*'", values.replace("%", "")))
    with duckdb.connect() as db:
        db.execute(f"{MACROS % scale}; {pathlib.Path(JOB_QUERIES, 'schema.sql').read_text('utf-8')}")
        for table, in db.execute("SHOW TABLES").fetchall():
            columns = []
            for seed, (column, kind, *_) in enumerate(db.execute(f"DESCRIBE {table}").fetchall()):
                known = sorted(strings[table, column]) or ["''"]
                position = "i" if table.endswith("_type") else f"uniform(i, {seed}, {len(known) * 10})"
                value = ("i" if column == "id" else
                         f"coalesce([{', '.join(known)}][1 + {position}], word(i))" if kind == "VARCHAR" else
                         f"1950 + uniform(i, {seed}, 70)" if column.endswith("_year") else
                         f"uniform(i, {seed}, 20)" if re.search("(type|kind|^role|status|subject)_id", column) else
                         f"uniform(i + {len(table)} * rows(500000), {seed}, rows(100000))")
                columns.append(f"({value})::{kind} AS {column}")
            rows = 20 if table.endswith("_type") else f"rows({500000 if re.search('movie_|_info', table) else 100000})"
            db.execute(f"COPY (SELECT {', '.join(columns)} FROM range({rows}) r (i))"
                       f" TO '{directory}/{table}.parquet' (COMPRESSION {CODEC})")


def generate_tpch(directory, scale):
    subprocess.run((pathlib.Path(sys.executable).with_name("tpchgen-cli"), "parquet",
                    "-s", scale, "-o", directory, "-c", "ZSTD(1)" if CODEC == "zstd" else CODEC), check=True)
    with duckdb.connect(config={"temp_directory": str(directory / "temp")}) as db:
        db.execute(f"COPY ({EVENTS % (directory / 'lineitem.parquet')})"
                   f" TO '{directory}/events.parquet' (COMPRESSION {CODEC})")


def generate_by_script(directory, scale, dataset):
    script = pathlib.Path(__file__).with_name(f"analytics_{dataset}.sql").read_text("utf-8")
    filler = ", ".join(f"skewed(visitor, {n}, {2 + n * n}, 6)::{'integer' if n % 4 else 'text'} AS other{n}"
                       for n in range(80))
    with duckdb.connect(config={"temp_directory": str(directory / "temp")}) as db:
        db.execute(f"SET enable_progress_bar = false; {MACROS % scale}; {script.replace('{filler}', filler)}")
        for table, in db.execute("SHOW TABLES").fetchall():
            db.execute(f"COPY {table} TO '{directory}/{table}.parquet' (COMPRESSION {CODEC})")


def generate(cache, scale, dataset="tpch"):
    """Returns a directory with a Parquet file for each table."""
    directory = pathlib.Path(cache, f"{dataset}-{scale}-{CODEC}")
    if not directory.exists():
        partial = pathlib.Path(cache, f"{dataset}-{scale}-{CODEC}.partial")
        shutil.rmtree(partial, ignore_errors=True)
        partial.mkdir()
        if dataset == "tpch":
            generate_tpch(partial, scale)
        elif dataset == "job":
            generate_job(partial, scale)
        elif dataset == "tpcds":
            subprocess.run((os.environ["DUCKDB_ICEBERG_PYTHON"], "-c", DSDGEN, partial, scale, CODEC), check=True)
        else:
            generate_by_script(partial, scale, dataset)
        partial.rename(directory)
    return directory


def tables_in(files):
    return sorted(path.stem for path in files.glob("*.parquet"))


def create_lake(files, warehouse):
    """Creates Iceberg tables of the generated files, in the namespace "bench"."""
    import pyarrow
    import pyarrow.parquet
    from pyiceberg.catalog.sql import SqlCatalog

    catalog = SqlCatalog("analytics", uri="sqlite:///:memory:", warehouse=warehouse.as_uri())
    catalog.create_namespace("bench")
    for table in tables_in(files):
        path = warehouse / "bench" / table / "data.parquet"
        path.parent.mkdir(parents=True)
        try:
            path.hardlink_to(files / f"{table}.parquet")
        except OSError:
            shutil.copy(files / f"{table}.parquet", path)
        schema = pyarrow.schema(field.remove_metadata() for field in pyarrow.parquet.read_schema(path))
        catalog.create_table(f"bench.{table}", schema).add_files([path.as_uri()])
    subprocess.run(("chmod", "-R", "a+rX", warehouse), check=True)


def copy_to_heap(server, schema, tables):
    server.run(f"CREATE SCHEMA {schema}")
    for table in tables:
        server.run(f"CREATE UNLOGGED TABLE {schema}.{table} AS TABLE analyzed.{table};"
                   f" ALTER TABLE {schema}.{table} ADD PRIMARY KEY ({KEYS[table]})")
        if table == "lineitem":
            server.run(f"CREATE INDEX ON {schema}.lineitem (l_partkey)")
        server.run(f"VACUUM ANALYZE {schema}.{table}")


def create_schemas(server, warehouse, files):
    """Creates the schemas "analyzed" and "unanalyzed" of foreign tables."""
    server.run("CREATE EXTENSION lakefdw; CREATE SERVER bench FOREIGN DATA WRAPPER lakefdw"
               f" OPTIONS (catalog 'file', warehouse '{warehouse}')")
    for schema in "analyzed", "unanalyzed":
        server.run(f"CREATE SCHEMA {schema}; IMPORT FOREIGN SCHEMA bench FROM SERVER bench INTO {schema}")
    server.run("ANALYZE " + ", ".join(f"analyzed.{table}" for table in tables_in(files)))


def declare_shop_types(server, files):
    """Declares the foreign tables of create_schemas() again, with the types of SHOP_COLUMNS."""
    server.run(SHOP_TYPES)
    for schema, table in itertools.product(("analyzed", "unanalyzed"), tables_in(files)):
        imported = server.run(f"""SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute
            WHERE attrelid = '{schema}.{table}'::regclass AND attnum > 0 ORDER BY attnum""")[1]
        columns = ", ".join(f"{name} {SHOP_COLUMNS.get(name, kind)}" for name, kind in imported)
        server.run(f"DROP FOREIGN TABLE {schema}.{table}; CREATE FOREIGN TABLE {schema}.{table} ({columns})"
                   f""" SERVER bench OPTIONS (namespace 'bench', "table" '{table}')""")
        if schema == "analyzed":
            server.run(f"ANALYZE analyzed.{table}")


def create_views(duck, files):
    """Gives DuckDB the same files, and PostgreSQL's integer division and order of NULLs."""
    duck.run("SET enable_external_file_cache = false; SET enable_progress_bar = false; SET timezone = 'UTC';"
             " SET memory_limit = '4GB'; SET integer_division = true; SET default_null_order = 'nulls_last_on_asc_first_on_desc'")
    for table in tables_in(files):
        duck.run(f"CREATE VIEW {table} AS FROM '{files}/{table}.parquet'")


def create_local_tables(server, duck):
    """Gives both engines their own copies of some TPC-H tables, in the schema "local"."""
    copy_to_heap(server, "local", LOCAL_TABLES)
    duck.run("CREATE SCHEMA local")
    for table in LOCAL_TABLES:
        duck.run(f"CREATE TABLE local.{table} AS FROM main.{table}")


def create_application_tables(server, duck):
    """Gives both engines the local tables of the web shop, and DuckDB the names of some functions."""
    server.run("SET search_path = unanalyzed; SET timezone = 'UTC'; CREATE SCHEMA local")
    duck.run("""CREATE SCHEMA local; CREATE MACRO cardinality(a) AS len(a);
        CREATE MACRO json_agg(x) AS json_group_array(x);
        CREATE MACRO json_build_object(a, b, c, d) AS json_object(a::text, b, c::text, d)""")
    for table, (key, query) in APPLICATION_TABLES.items():
        duck.run(f"CREATE TABLE local.{table} AS {query}")
        server.run(f"CREATE TABLE local.{table} AS {query}; ALTER TABLE local.{table} ADD PRIMARY KEY ({key})")
        server.run(f"VACUUM ANALYZE local.{table}")
