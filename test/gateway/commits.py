"""What the REST service accepts of a client's snapshots, and how maintenance treats the client.

The client writes its own manifests.  Unless a test reads rows, its data files do not exist.
"""

import collections
import itertools
import json
import os
import struct
import sys
import time
from pathlib import Path

from checks import check, check_equal, finish
from gateway import Gateway, require_passwords, sql

sys.path.append(str(Path(__file__).parent.parent / "fuzz"))
from file_formats import avro_array, avro_file, avro_record

TABLES = "/v1/namespaces/public/tables"
EXISTING, ADDED, DELETED = range(3)
DAY = 86400 * 10 ** 6
numbers = itertools.count(1)

# The metrics are those of the first column.  A file with a target is a delete file.
File = collections.namedtuple("File", "name partition rows bounds nulls target", defaults=(0, 10, (), 0, None))
Manifest = collections.namedtuple("Manifest", "path length spec content sequence min_sequence snapshot "
                                  "added existing deleted first_row_id partitions")
SUMMARY = avro_record("summary", [(509, "has_null", "boolean"), (510, "lower", "bytes"), (511, "upper", "bytes")])
LIST_SCHEMA = avro_record("manifest", zip((500, 501, 502, 517, 515, 516, 503, 504, 505, 506, 520, 507),
                                          Manifest._fields, ["string", *["long"] * 10, avro_array(SUMMARY)]))


def optional(value):
    return 0 if value is None else (1, value)


def entry_schema(partition_type):
    def metrics(id, key_id, kind):
        return id, f"m{id}", avro_array(avro_record(f"p{id}", [(key_id, "key", "int"), (key_id + 1, "value", kind)]))

    file = avro_record("file", [
        (134, "content", "int"), (100, "path", "string"), (101, "format", "string"),
        (102, "partition", avro_record("partition", [(1000, "p", ["null", partition_type])])),
        (103, "rows", "long"), (104, "size", "long"), metrics(109, 119, "long"), metrics(110, 121, "long"),
        metrics(125, 126, "bytes"), metrics(128, 129, "bytes"), (143, "target", ["null", "string"]),
        (144, "offset", "long"), (145, "length", "long")])
    return avro_record("entry", [(0, "status", "int"), (3, "sequence", ["null", "long"]), (2, "data_file", file)])


class Table:
    def __init__(self, column="bigint", partition_by="c", version=3):
        self.name = f"t{next(numbers)}"
        self.schema = entry_schema("string" if column == "text" and "bucket" not in partition_by else "long")
        sql(f"""SET ROLE keeper; CREATE TABLE {self.name} (c {column}) USING iceberg
                WITH (partition_by = '{partition_by}', format_version = {version});
            GRANT SELECT, INSERT, UPDATE, DELETE ON {self.name} TO writer""")

    def load(self, metadata=None):
        self.metadata = metadata or keeper.call("GET", f"{TABLES}/{self.name}").body["metadata"]
        self.id, self.sequence = next(numbers), self.metadata["last-sequence-number"] + 1
        self.head, self.row_id = self.metadata.get("current-snapshot-id"), self.metadata.get("next-row-id", 0)
        return self

    def write(self, schema, rows):
        path = Path(self.metadata["location"], "metadata", f"{next(numbers)}.avro")
        return str(path), path.write_bytes(avro_file(schema, rows))

    def manifest(self, *added, deleted=()):
        def entry(status, file):
            data = self.metadata["location"] + "/data/"
            bounds = [[(1, each if isinstance(each, str) else struct.pack("<q", each))] for each in file.bounds]
            return status, optional(None), (
                bool(file.target), data + file.name, "PUFFIN" if "vector" in file.name else "PARQUET",
                optional(file.partition), file.rows, 100, [(1, file.rows)], [(1, file.nulls)],
                *(bounds or ([], [])), optional(file.target and data + file.target), 4, 40)

        entries = [entry(ADDED, file) for file in added] + [entry(DELETED, file) for file in deleted]
        return Manifest(*self.write(self.schema, entries), 0, bool([*added, *deleted][0].target), self.sequence,
                        self.sequence, self.id, len(added), 0, len(deleted), self.row_id, [])

    def send(self, *updates, client=None):
        """Returns "ok", or the status and the message."""
        status, body = (client or keeper).call("POST", f"{TABLES}/{self.name}", {"updates": updates, "requirements": [
            {"type": "assert-ref-snapshot-id", "ref": "main", "snapshot-id": self.head}]})
        if status != 200:
            return f"{status} {body['error']['message']}"
        self.load(body["metadata"])
        return "ok"

    def commit(self, operation, *manifests, branch="main", client=None, summary={}):
        """Without manifests, the snapshot has those of its parent."""
        snapshot = {"snapshot-id": self.id, "parent-snapshot-id": self.head, "sequence-number": self.sequence,
                    "timestamp-ms": int(time.time() * 1000), "first-row-id": self.row_id, "added-rows": 100,
                    "summary": {"operation": operation, **summary},
                    "manifest-list": self.write(LIST_SCHEMA, manifests)[0] if manifests else
                    self.metadata["snapshots"][-1]["manifest-list"]}
        return self.send({"action": "add-snapshot", "snapshot": snapshot},
                         *([move(branch, self.id)] if branch else []), client=client)


def move(branch, id):
    return {"action": "set-snapshot-ref", "ref-name": branch, "type": "branch", "snapshot-id": id}


def accepted(name, outcome):
    check_equal(name, outcome, "ok")


def refused(reason, outcome):
    check(reason, outcome.startswith("400") and reason in outcome and "HINT" in outcome, outcome)


def denied(reason, outcome):
    check(reason, outcome.startswith("403") and reason in outcome, outcome)


def check_partitions():
    """Each file is a partition value, bounds and a number of nulls.  The buckets are from the spec's Appendix B."""
    for column, transform, right, wrong in (
            ("timestamptz", "day(c)", [(1, (DAY, 2 * DAY - 1), 0), (1, (), 0), (None, (), 10)],
             [(1, (DAY, 2 * DAY), 0), (1, (DAY - 1, DAY), 0), (1, (DAY, DAY), 1), (None, (DAY, DAY), 9)]),
            ("timestamp", "month(c)", [(0, (0, 30 * DAY), 0)], [(0, (0, 31 * DAY), 0)]),
            ("bigint", "truncate(10, c)", [(10, (10, 19), 0)], [(10, (10, 20), 0)]),
            ("bigint", "bucket(100, c)", [(79, (34, 34), 0)], [(78, (34, 34), 0)]),
            ("text", "bucket(100, c)", [(89, ("iceberg",) * 2, 0), (89, ("ice", "icf"), 0)], [(1, ("iceberg",) * 2, 0)]),
            ("text", "c", [("abc", ("abc", "abc"), 0), ("abc", ("ab", "ac"), 0)],
             [("abc", ("abc", "abd"), 0), ("abc", ("aa", "ac"), 0), ("abc", ("ab", "bc"), 0)]),
            ("text", "truncate(2, c)", [("ab", ("aba", "abz"), 0), ("ab", ("ab", "ac"), 0)], [("ab", ("aba", "aca"), 0)])):
        table = Table(column, transform).load()
        for value, bounds, nulls in wrong:
            refused("SET TimeZone" if column == "timestamptz" else "outside its partition",
                    table.commit("append", table.manifest(File("a", value, 10, bounds, nulls))))
        accepted(transform, table.commit("append", table.manifest(*(
            File(f"f{i}", value, 10, bounds, nulls) for i, (value, bounds, nulls) in enumerate(right)))))


def check_operations():
    table = Table().load()
    a, b = table.manifest(File("a")), table.manifest(File("b"))
    accepted("append", table.commit("append", a, b))
    new, without_b = table.manifest(File("c")), table.manifest(deleted=[File("b")])
    refused("cannot remove files", table.commit("append", a, without_b))
    refused("cannot add data files", table.commit("delete", a, b, new))
    refused("cannot add delete files", table.commit("append", a, b, table.manifest(File("vector", target="a"))))
    refused("cannot delete rows", table.commit("replace", a, b, table.manifest(File("vector", target="a"))))
    refused("number of rows", table.commit("replace", a, without_b))
    refused("number of rows", table.commit("replace", a, b, new))
    refused("not recorded as removed", table.commit("overwrite", a))
    refused("not recorded as removed", table.commit("overwrite", a, b._replace(added=0)))
    refused("not recorded as added", table.commit("append", a, b, b))
    refused("sequence number", table.commit("append", a, b, new._replace(sequence=1)))
    one = struct.pack("<q", 1)
    refused("partition summary", table.commit("append", a, b, new._replace(partitions=[(0, one, one)])))
    for row_id in 0, table.row_id + 95:
        refused("row ids", table.commit("append", a, b, new._replace(first_row_id=row_id)))
    accepted("replace", table.commit("replace", a, without_b, new))
    refused("not recorded as added", table.commit("overwrite", a, b, new))
    table.row_id += 5
    accepted("a gap in the row ids", table.commit("append"))
    check_equal("the row id after a gap", table.row_id, 305)


def check_deletes(version, kind):
    def deletes(rows, partition=0):
        return table.manifest(File(f"{kind}{next(numbers)}", partition, rows, target="a"))

    table = Table(version=version).load()
    data = table.manifest(File("a"))
    accepted("append", table.commit("append", data))
    sql(f"ALTER TABLE {table.name} OPTIONS (partition_by '')")
    refused("partition of its data file", table.commit("delete", data, deletes(2, partition=1)))
    refused("partition of its data file", table.commit("delete", data, deletes(2)._replace(spec=1)))
    first = deletes(2)._replace(first_row_id=-7)
    accepted(kind, table.commit("delete", data, first))
    refused("would come back", table.commit("overwrite", data))
    refused("would come back", table.commit("delete", data, deletes(1)))
    if version == 3:
        refused("several deletion vectors", table.commit("delete", data, first, deletes(3)))
    accepted("a successor", table.commit("delete", data, deletes(3)))
    for rows in 6, 8:
        refused("number of rows", table.commit("replace", table.manifest(File("b", rows=rows), deleted=[File("a")])))
    accepted("compaction", table.commit("replace", table.manifest(File("b", rows=7), deleted=[File("a")])))


def check_upgraded_deletes():
    """A vector must include the positions of an older delete file that covers several data files."""
    table = Table(version=2)
    sql(f"""ALTER TABLE {table.name} ADD n int;
        SELECT lake.set_properties('{table.name}', '{{"write.delete.granularity": "partition"}}');
        INSERT INTO {table.name} SELECT 0, generate_series(1, 5);
        INSERT INTO {table.name} SELECT 0, generate_series(1, 5);
        DELETE FROM {table.name} WHERE n < 3;
        ALTER TABLE {table.name} OPTIONS (format_version '3')""")
    check_equal("one delete file", sql(f"SELECT count(*) FROM lake.delete_files('{table.name}')"), "1")
    target = sql(f"SELECT min(split_part(file_path, '/data/', 2)) FROM lake.data_files('{table.name}')")
    old = [Manifest(*row, 0, 0, 0, []) for row in json.loads(sql(f"""
        SELECT json_agg(json_build_array(path, length, 0, content, n, n, added_snapshot_id, 1))
        FROM lake.manifests('{table.name}') JOIN lake.snapshots('{table.name}')
            WITH ORDINALITY s (at, id, parent, operation, list, summary, n) ON id = added_snapshot_id"""))]
    table.load()
    refused("would come back", table.commit("delete", *old, table.manifest(File("vector", rows=1, target=target))))
    accepted("a merged vector", table.commit("delete", *old, table.manifest(File("vector", rows=3, target=target))))


def check_privileges():
    table = Table()
    sql(f"INSERT INTO {table.name} VALUES (1)")
    first = table.load().head
    accepted("a writer", table.commit("append", client=writer, summary={"lakefdw.user": "keeper"}))
    check("the author", "writer" in sql(f"SELECT lake.history_graph('{table.name}')"))
    accepted("a branch", table.send(move("audit", table.head)))
    denied("lakefdw.branch", table.commit("append", branch="audit", client=writer))
    denied("lakefdw.wap_id", table.commit("append", branch=None, client=writer))
    denied("must be owner", table.commit("replace", client=writer))
    denied("TRUNCATE", table.commit("append", client=writer, summary={"source-snapshot-id": str(first)}))
    sql(f"""GRANT SET ON PARAMETER lakefdw.branch TO writer; GRANT TRUNCATE ON {table.name} TO writer;
        REVOKE EXECUTE ON FUNCTION lake.rollback_to_snapshot FROM PUBLIC""")
    audited = table.id
    accepted("a granted branch", table.commit("append", branch="audit", client=writer))
    denied("must be owner", table.send(move("audit", first), client=writer))
    denied("rollback_to_snapshot", table.send(move("main", first), client=writer))
    accepted("a fast-forward", table.send(move("main", audited), client=writer))


def check_creation():
    fields = [{"id": i, "name": name, "type": "int", "required": False} for i, name in enumerate(("xmin", "xmin_1"), 1)]
    for staged in True, False:
        body = keeper.call("POST", TABLES, {
            "name": "boxes", "stage-create": staged, "schema": {"type": "struct", "fields": fields}}).body
        check_equal("the data directory", os.listdir(body["metadata"]["location"] + "/data"), [])
    check_equal("that of a table from SQL", os.listdir(Table().load().metadata["location"] + "/data"), [])
    check_equal("the name of a system column", sql("INSERT INTO boxes VALUES (1, 2); SELECT to_json(boxes) FROM boxes"),
                '{"xmin_2":1,"xmin_1":2}')


def check_maintenance():
    """lake.maintain() without a table follows the worker's rules."""
    def files_after(statement=""):
        return int(sql(f"{statement}; SELECT count(*) FROM lake.data_files('{table.name}')"))

    table = Table()
    inserts = f"INSERT INTO {table.name} VALUES (1);" * 6
    sql(inserts)
    table.load()
    check_equal("a load defers compaction", files_after("CALL lake.maintain()"), 6)
    sql(inserts * 2)
    table.load()
    check_equal("so does the next one", files_after("CALL lake.maintain()"), 18)
    accepted("a client's compaction", table.commit("replace"))
    check_equal("keeps its other input files", files_after("CALL lake.maintain()"), 18)
    accepted("the commit after that", table.load().commit("append", client=writer))
    check_equal("has compacted the table", files_after(), 1)
    accepted("and its response is current", table.commit("append"))
    check_equal("the rows", sql(f"SELECT count(*) FROM {table.name}"), "18")
    check_equal("many other commits end a lease", files_after(inserts * 2 + "CALL lake.maintain()"), 1)


sql(f"""CREATE EXTENSION lakefdw;
    CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{os.environ["LAKE_WORK"]}');
    CREATE ROLE keeper LOGIN PASSWORD 'secret'; CREATE ROLE writer LOGIN PASSWORD 'secret';
    GRANT EXECUTE ON FUNCTION lake.rest_request TO keeper, writer;
    GRANT USAGE ON FOREIGN SERVER lake TO keeper; GRANT CREATE ON SCHEMA public TO keeper""")
require_passwords("keeper", "writer")
with Gateway() as gateway:
    keeper, writer = (gateway.login(role, "secret") for role in ("keeper", "writer"))
    check_maintenance()
    check_creation()
    check_partitions()
    check_operations()
    check_deletes(2, "positions")
    check_deletes(3, "vector")
    check_upgraded_deletes()
    check_privileges()
finish()
