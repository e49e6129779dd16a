"""Compares our requests to a REST catalog with those of Iceberg's Java client.

Servers: rest engines

Hosted catalogs are tested against that client, so any other request is a risk.  Spark and
lakefdw run the same operations, each in its own namespace and through a recording proxy.
Each request is split into facts, such as a header or a member of the body.  A fact that only
one client has must be justified in java_differences.py, and each justification must be needed.
"""

import collections
import json
import os
import re
import time
import urllib.parse

import harness
from checks import check, finish
from java_differences import JAVA, JUSTIFIED, LAKEFDW
from proxy import Proxy
from s3_engines import spark_session

CREDENTIAL = "client:secret"
PROPERTIES = {"write.delete.mode": "merge-on-read", "write.update.mode": "merge-on-read",
              "write.wap.enabled": "true", "team": "sales"}
SPARK_PROPERTIES = ", ".join(f"'{key}' = '{value}'" for key, value in PROPERTIES.items())


def create_sorted(java):
    """Spark's CREATE TABLE has no clause for a sort order."""
    iceberg = java.jvm.org.apache.iceberg
    schema = iceberg.spark.SparkSchemaUtil.convert(
        java.jvm.org.apache.spark.sql.types.StructType.fromDDL("id bigint"))
    order = iceberg.SortOrder.builderFor(schema).desc("id").build()
    java.catalog().buildTable(java.identifier("sorted"), schema).withSortOrder(order) \
        .withProperty("format-version", "3").create()


def expire(java):
    """Spark's procedure makes the same commit, but takes much longer to find the files."""
    table = java.catalog().loadTable(java.identifier("t"))
    table.expireSnapshots().expireOlderThan(int(time.time() * 1000)).commit()


def same(name, sql):
    return name, sql, sql


def alter(name, spark_clause, call):
    return name, f"ALTER TABLE t {spark_clause}", f"SELECT lake.{call}"


def procedure(name, function, arguments="", spark_arguments=None):
    spark_arguments = arguments if spark_arguments is None else spark_arguments
    return (name, f"CALL system.{function}(table => '{{ns}}.t'{spark_arguments})",
            f"SELECT lake.{function}('t'{arguments})")


# (name, Spark's statements or a function of the JavaClient, our statements).  Each statement
# commits by itself.  {ns} is the namespace, and {s[0]} the newest snapshot.
OPERATIONS = [
    ("connect and create namespace", "CREATE NAMESPACE {ns} WITH PROPERTIES ('team' = 'sales')",
     """SELECT lake.create_namespace('{ns}', '{ns}', '{{"team": "sales"}}')"""),
    ("create nested namespace", "CREATE NAMESPACE {ns}.nested; USE {ns}",
     "SELECT lake.create_namespace('{ns}', '{ns}.nested')"),
    ("create table",
     f"""CREATE TABLE t (id bigint NOT NULL, region string, n int, at timestamp,
                         price decimal(9, 2), tags array<string>)
         PARTITIONED BY (region, day(at)) TBLPROPERTIES ({SPARK_PROPERTIES})""",
     f"""CREATE FOREIGN TABLE t (id bigint NOT NULL, region text, n int, at timestamptz,
                                 price numeric(9, 2), tags text[])
         SERVER {{ns}} OPTIONS (namespace '{{ns}}', "table" 't', create_if_missing 'true',
             partition_by 'region, day(at)', properties '{{{json.dumps(PROPERTIES)}}}')"""),
    ("create sorted table", create_sorted,
     """CREATE FOREIGN TABLE sorted (id bigint) SERVER {ns} OPTIONS (namespace '{ns}',
            "table" 'sorted', create_if_missing 'true', sort_by 'id DESC NULLS LAST', format_version '3')"""),
    ("create table as", "CREATE TABLE copy AS SELECT CAST(1 AS bigint) AS id",
     """CREATE TABLE copy USING iceberg WITH (server = '{ns}', namespace = '{ns}')
            AS SELECT 1::bigint AS id"""),
    ("list", "SHOW NAMESPACES IN {ns}_catalog; " + "; ".join(
        f"SHOW {what} IN {namespace}" for what in ("NAMESPACES", "TABLES", "VIEWS")
        for namespace in ("{ns}", "{ns}.nested")), "SELECT * FROM lake.tables('{ns}')"),
    same("first append", """INSERT INTO t VALUES (1, 'a', 0, NULL, NULL, NULL),
        (2, 'a', 0, NULL, NULL, NULL), (3, 'b', 0, NULL, NULL, NULL), (4, 'b', 0, NULL, NULL, NULL),
        (5, 'c', 0, NULL, NULL, NULL), (7, 'd', 0, NULL, NULL, NULL)"""),
    same("append", "INSERT INTO t VALUES (6, 'a', 0, NULL, NULL, NULL)"),
    same("load", "SELECT * FROM t"),
    same("delete rows", "DELETE FROM t WHERE id = 1"),
    same("delete partition", "DELETE FROM t WHERE region = 'c'"),
    same("update", "UPDATE t SET n = 1 WHERE id = 3"),
    ("overwrite", "INSERT INTO t REPLACE WHERE region = 'd' VALUES (7, 'd', 0, NULL, NULL, NULL)",
     """SELECT lake.overwrite('t', $$SELECT 7, 'd', 0, NULL::timestamptz, NULL::numeric,
                                           NULL::text[]$$, $$region = 'd'$$)"""),
    ("overwrite partitions",
     """SET spark.sql.sources.partitionOverwriteMode = dynamic;
        INSERT OVERWRITE t VALUES (8, 'd', 0, NULL, NULL, NULL)""",
     """SELECT lake.overwrite_partitions('t', $$SELECT 8, 'd', 0, NULL::timestamptz,
                                                      NULL::numeric, NULL::text[]$$)"""),
    procedure("compact", "rewrite_data_files", """, options => '{{"rewrite-all": true}}'""",
              ", options => map('rewrite-all', 'true')"),
    alter("create tag", "CREATE TAG v1 RETAIN 1 DAYS",
          "create_tag('t', 'v1', max_ref_age => '1 day')"),
    alter("replace tag", "REPLACE TAG v1 AS OF VERSION {s[1]}", "replace_tag('t', 'v1', {s[1]})"),
    alter("create branch", "CREATE BRANCH audit WITH SNAPSHOT RETENTION 2 SNAPSHOTS",
          "create_branch('t', 'audit', min_snapshots_to_keep => 2)"),
    ("append to branch", "INSERT INTO {ns}.t.branch_audit VALUES (9, 'a', 0, NULL, NULL, NULL)",
     "SET lakefdw.branch = audit; INSERT INTO t VALUES (9, 'a', 0); RESET lakefdw.branch"),
    procedure("fast-forward", "fast_forward", """, branch => 'main', "to" => 'audit'""",
              ", branch => 'main', to => 'audit'"),
    alter("drop branch", "DROP BRANCH audit", "drop_branch('t', 'audit')"),
    ("stage", """SET spark.wap.id = w; INSERT INTO t VALUES (10, 'a', 0, NULL, NULL, NULL);
                 RESET spark.wap.id""",
     "SET lakefdw.wap_id = w; INSERT INTO t VALUES (10, 'a', 0); RESET lakefdw.wap_id"),
    same("append after staging", "INSERT INTO t VALUES (11, 'a', 0, NULL, NULL, NULL)"),
    procedure("publish", "publish_changes", ", wap_id => 'w'"),
    procedure("roll back", "rollback_to_snapshot", ", snapshot_id => {s[3]}"),
    procedure("cherry-pick", "cherrypick_snapshot", ", snapshot_id => {s[1]}"),
    procedure("rewrite manifests", "rewrite_manifests"),
    ("expire", expire, "SELECT lake.expire_snapshots('t', now())"),
    alter("drop tag", "DROP TAG v1", "drop_tag('t', 'v1')"),
    ("add column", "ALTER TABLE t ADD COLUMN note string", "ALTER TABLE t ADD COLUMN note text"),
    same("rename column", "ALTER TABLE t RENAME COLUMN note TO remark"),
    same("widen column", "ALTER TABLE t ALTER COLUMN n TYPE bigint"),
    same("drop not null", "ALTER TABLE t ALTER COLUMN id DROP NOT NULL"),
    same("drop column", "ALTER TABLE t DROP COLUMN tags"),
    ("add partition field", "ALTER TABLE t ADD PARTITION FIELD bucket(4, id)",
     "ALTER TABLE t OPTIONS (partition_by 'region, day(at), bucket(4, id)')"),
    ("drop partition field", "ALTER TABLE t DROP PARTITION FIELD bucket(4, id)",
     "ALTER TABLE t OPTIONS (partition_by 'region, day(at)')"),
    ("set sort order", "ALTER TABLE t WRITE LOCALLY ORDERED BY id DESC NULLS LAST",
     "ALTER TABLE t OPTIONS (sort_by 'id DESC NULLS LAST')"),
    alter("set property", "SET TBLPROPERTIES ('team' = 'billing')",
          """set_properties('t', '{{"team": "billing"}}')"""),
    alter("unset property", "UNSET TBLPROPERTIES ('team')", "unset_properties('t', ARRAY['team'])"),
    ("upgrade", "ALTER TABLE t SET TBLPROPERTIES ('format-version' = '3')",
     "ALTER TABLE t OPTIONS (format_version '3')"),
    same("append in version 3", "INSERT INTO sorted VALUES (1), (2)"),
    ("rename table", "ALTER TABLE copy RENAME TO renamed",
     "SELECT lake.rename_table('{ns}', '{ns}.copy', '{ns}.renamed')"),
    ("drop table", "SELECT * FROM renamed; DROP TABLE renamed",
     "SELECT * FROM copy; SELECT lake.drop_table('{ns}', '{ns}.renamed')"),
    ("register", "CALL system.register_table('{ns}.again', '{metadata}')",
     "SELECT lake.register_table('{ns}', '{ns}.again', '{metadata}')"),
    ("purge", "DROP TABLE again PURGE",
     "SELECT lake.drop_table('{ns}', '{ns}.again', purge => true)"),
]


# ---- facts ----

# These belong to the connection, or follow from the body.
IGNORED_HEADERS = {"host", "connection", "content-length"}
# Members whose values differ from one run to the next
VARIABLE = re.compile(r"timestamp-ms|files-size|metadata-location")
UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")

# order lists the kinds of the requirements and updates.
Request = collections.namedtuple("Request", "facts order")


def members(path, value):
    """Yields "path.to.member = value" for each scalar and each empty container."""
    if isinstance(value, (dict, list)) and value:
        for key, member in value.items() if isinstance(value, dict) else enumerate(value):
            yield from members(f"{path}.{key}", member)
    else:
        yield f"{path} = {'*' if VARIABLE.search(path) else json.dumps(value)}"


def parse_request(query, headers, text):
    facts = {f"parameter {pair}" for pair in query.split("&") if pair}
    facts |= {f"header {name}: {value}" for name, value in headers.items()
              if name not in IGNORED_HEADERS}
    if "urlencoded" in headers.get("content-type", "") and text:
        return Request(facts | set(members("form", dict(urllib.parse.parse_qsl(text)))), [])
    # The Java client sends null for the optional members that it has no value for.
    body = {key: value for key, value in json.loads(text or "{}").items() if value is not None}
    order = []
    for requirement in body.pop("requirements", []):
        order.append(requirement.pop("type"))
        facts.add(f"requirement {order[-1]} {json.dumps(requirement, sort_keys=True)}")
    for update in body.pop("updates", []):
        order.append(update.pop("action"))
        facts.update(members(f"update {order[-1]}", update))
    return Request(facts | set(members("body", body) if body else []), order)


def differences(requests):
    """Yields (client, fact), given each client's requests by their method and path."""
    for client, other in (JAVA, LAKEFDW), (LAKEFDW, JAVA):
        mine, theirs = requests[client], requests[other]
        changes = [[key for key in a if key in b and not is_read(key)]
                   for a, b in ((mine, theirs), (theirs, mine))]
        if changes[0] != changes[1]:
            yield client, f"order {changes[0]}"
        for key, request in mine.items():
            if key not in theirs:
                yield client, key
                continue
            for fact in sorted(request.facts - theirs[key].facts):
                yield client, f"{key}: {fact}"
            shared = [[pair for pair in numbered(a) if pair in numbered(b)] for a, b in
                      ((request.order, theirs[key].order), (theirs[key].order, request.order))]
            if shared[0] != shared[1]:
                yield client, f"{key}: order {shared[0]}"


def numbered(kinds):
    """Pairs each kind with the number of its earlier occurrences."""
    return [(kind, kinds[:i].count(kind)) for i, kind in enumerate(kinds)]


def is_read(key):
    return key.startswith(("GET ", "HEAD "))


# ---- clients ----

class Client:
    def __init__(self):
        self.ns = harness.unique_name()
        self.snapshots = []     # in the order of their creation
        self.metadata = None    # the metadata file in the latest response
        self.requests = {}
        self.proxy = Proxy(os.environ["REST_URI"])
        self.proxy.inject("", self.record, times=None)

    def normalize(self, text):
        text = UUID.sub("UUID", text.replace(self.ns, "NS"))
        text = re.sub(r"(/snap-\d+)-[\w-]+", r"\1", text)
        for number, snapshot in enumerate(self.snapshots, 1):
            text = text.replace(str(snapshot), str(number))
        return text

    def record(self, handler):
        """Reads are merged, since their number depends on caching.  Changes are numbered."""
        text = handler.body.decode()
        for found in re.findall(r'"snapshot-id": ?(\d+)', text):
            if int(found) not in self.snapshots:
                self.snapshots.append(int(found))
        path, _, query = self.normalize(handler.path).partition("?")
        key = f"{handler.command} {path.removeprefix('/v1/')}"
        request = parse_request(query, handler.entry.headers, self.normalize(text))
        while key in self.requests and not is_read(key):
            key += " again"
        self.requests.setdefault(key, request).facts.update(request.facts)

        status, headers, body = handler.forward()
        if key == "GET namespaces" and "parent=" not in query:
            # Other tests use the same server.
            body = json.dumps({"namespaces": [[self.ns]]}).encode()
        if found := re.search(rb'"metadata-location": ?"([^"]*)"', body):
            self.metadata = found[1].decode()
        handler.respond(status, headers, body)

    def perform(self, operation):
        """Runs an operation, and returns its requests."""
        self.requests = {}
        if callable(operation):
            operation(self)
        else:
            sql = operation.format(ns=self.ns, s=self.snapshots[::-1], metadata=self.metadata)
            for statement in sql.split(";"):
                self.run(statement)
        return self.requests


class JavaClient(Client):
    def __init__(self):
        super().__init__()
        self.name = f"{self.ns}_catalog"
        self.spark = spark_session(self.name, {
            "type": "rest", "uri": self.proxy.url, "warehouse": "lake", "credential": CREDENTIAL,
            "header.X-Iceberg-Access-Delegation": "vended-credentials"})
        self.spark.conf.set("spark.sql.defaultCatalog", self.name)
        self.spark.conf.set("spark.sql.codegen.wholeStage", False)
        self.jvm = self.spark._jvm

    def run(self, statement):
        self.spark.sql(statement).collect()

    def catalog(self):
        return self.jvm.org.apache.iceberg.spark.Spark3Util.loadIcebergCatalog(
            self.spark._jsparkSession, self.name)

    def identifier(self, table):
        return self.jvm.org.apache.iceberg.catalog.TableIdentifier.parse(f"{self.ns}.{table}")


class LakeClient(Client):
    def __init__(self):
        super().__init__()
        options = harness.server_options("rest", None) | {"uri": self.proxy.url, "warehouse": "lake"}
        self.run = harness.Session(options=f"-c search_path={self.ns}").run
        self.run(f"""CREATE SCHEMA {self.ns}; {harness.server_sql(self.ns, options)};
            ALTER USER MAPPING FOR PUBLIC SERVER {self.ns} OPTIONS (credential '{CREDENTIAL}')""")


def main():
    java, lakefdw = JavaClient(), LakeClient()
    used = collections.defaultdict(set)     # the patterns and operations of each justification
    for name, for_java, for_lakefdw in OPERATIONS:
        requests = {JAVA: java.perform(for_java), LAKEFDW: lakefdw.perform(for_lakefdw)}
        check(f"{name}: both clients send requests", all(requests.values()))
        for client, fact in differences(requests):
            matches = [(entry, pattern) for entry in JUSTIFIED
                       if not entry.operations or name in entry.operations
                       for pattern in entry.patterns[client] if re.search(pattern, fact)]
            for entry, pattern in matches:
                used[entry] |= {(client, pattern), name}
            if not matches:
                check(name, False, f"only {client} sends {fact}")
    for entry in JUSTIFIED:
        stale = {(client, pattern) for client, patterns in entry.patterns.items()
                 for pattern in patterns}.union(entry.operations) - used[entry]
        check("justification", not stale, f"no longer applies to {stale}: {entry.reason}")
    finish()


if __name__ == "__main__":
    main()
