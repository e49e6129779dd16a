"""Writes valid tables and responses whose lists and maps are long; see limits.c.

    make_large.py DIRECTORY
    make_large.py test/fuzz/corpus seeds

Each generator describes a complete input, in which the length of every list and map is one of
its parameters.  One input is written for each parameter.  Lists that refer to each other share
a parameter, so that a loop over one inside a loop over the other is found.
"""
import functools
import inspect
import os
import struct
import sys

from file_formats import avro_array, avro_file, avro_record, parquet_file, text

LENGTH = 30000
SHORT = 2
SCALES = {"definitions": 0.3, "logs": 2}  # for items that are unusually costly or cheap
SEARCHED = 1000  # for lists whose items each take a linear search, with a check for interrupts
MAX_KEY_FIELDS = 1000  # LAKE_MAX_KEY_FIELDS
MAX_PROPERTIES = 4000  # nearly PROPERTIES_MAX_COUNT
MAX_AVRO_HEADER = 9999
MAX_CREDENTIALS = 64
MAX_HEADERS = 99
UUID = "9c12d441-03fe-4693-9a96-a0705ddf69c1"
ONE = struct.pack("<i", 1)


def names(prefix, count):
    return [f"{prefix}{i:06}" for i in range(count)]


def string_map(prefix, count):
    return dict.fromkeys(names(prefix, count), "1")


def column_names(count):
    return ["id", *names("c", count)]


def column_paths(columns, members):
    return names("c", columns) + names("s.m", members)


@functools.cache
def data_file(columns, members):
    return parquet_file(column_names(columns), names("m", members))


def table(files):
    return b"".join(f"\n--file {name}\n".encode() + (data.encode() if isinstance(data, str) else data)
                    for name, data in sorted(files.items()))


# ---- Iceberg ----

def manifest(keys, rows):
    def metrics(field_id, name, key_id, kind):
        pair = avro_record(name, [(key_id, "key", "int"), (key_id + 1, "value", kind)])
        return field_id, name, dict(avro_array(pair), logicalType="map")

    partition = avro_record("partition", [(1000 + i, f"p{i}", "int") for i in range(keys)])
    file = avro_record("file", [
        (134, "content", "int"), (100, "file_path", "string"), (101, "file_format", "string"),
        (102, "partition", partition), (103, "record_count", "long"), (104, "file_size_in_bytes", "long"),
        metrics(109, "value_counts", 119, "long"), metrics(125, "lower_bounds", 126, "bytes"),
        metrics(128, "upper_bounds", 129, "bytes"), (132, "split_offsets", avro_array("long")),
        (135, "equality_ids", avro_array("int")), (143, "referenced_data_file", ["null", "string"]),
        (144, "content_offset", ["null", "long"]), (145, "content_size_in_bytes", ["null", "long"])])
    entry = avro_record("entry", [(0, "status", "int"), (1, "snapshot_id", "long"), (2, "data_file", file)])
    return avro_file(entry, [(1, 1, row) for row in rows])


def manifest_list(keys, manifests):
    """manifests is a list of (name, content, number of files)."""
    summary = avro_record("summary", [(509, "contains_null", "boolean"), (510, "lower_bound", "bytes"),
                                      (511, "upper_bound", "bytes")])
    numbers = [(i, f"n{i}", "long") for i in (501, 515, 516, 503, 512, 513, 514, 520)]
    numbers += [(i, f"n{i}", "int") for i in (502, 517, 504, 505, 506)]
    schema = avro_record("manifest", [(500, "manifest_path", "string"), *numbers,
                                      (507, "partitions", avro_array(summary))])
    return avro_file(schema, [
        (f"/lake/t/metadata/{name}", 1000, 1 + content, 1 + content, 1, count, 0, 0, 0,
         0, content, count, 0, 0, [(0, ONE, b"\xff\xff\xff\x7f")] * keys)
        for name, content, count in manifests])


def iceberg_files(ids, keys, files, manifests, data):
    """Each absent data file has its own partition, and a vector in one Puffin file or a delete file."""
    def entry(content, path, kind, partition, ids=(), equality=(), target=(0, 0, 0)):
        bounds = [(i, ONE) for i in ids]
        return (content, f"/lake/t/{path}", kind, (partition,) * keys, 1, len(data), [(i, 1) for i in ids],
                bounds, bounds, sorted(ids), list(equality), *target)

    live = [entry(0, "data", "PARQUET", 1, ids[::-1])]
    deletes = []
    for i in range(2, files + 3):
        live.append(entry(0, f"d{i}", "PARQUET", i))
        if i % 3 == 0:
            deletes.append(entry(1, "vectors", "PUFFIN", i, target=(1, f"/lake/t/d{i}", 1, 40 * i, 1, 40)))
        else:
            deletes.append(entry(i % 3, f"x{i}", "PARQUET", i, equality=ids[-keys:] if i % 3 == 2 else ()))
    empty = names("e", min(manifests, SEARCHED))
    listed = [("live", 0, len(live)), ("deletes", 1, len(deletes))] + [(name, 0, 0) for name in empty]
    return {"data": data, "metadata/live": manifest(keys, live), "metadata/deletes": manifest(keys, deletes),
            "metadata/list": manifest_list(keys, listed), "metadata/old": manifest_list(keys, []),
            **dict.fromkeys((f"metadata/{name}" for name in empty), manifest(keys, []))}


def iceberg_history(count, schemas, extras):
    ids = range(1, count + 1)
    snapshots = [{"snapshot-id": i, "parent-snapshot-id": i - 1 or None, "sequence-number": i, "timestamp-ms": i,
                  "schema-id": i % schemas, "manifest-list": "/lake/t/metadata/old",
                  "summary": {"operation": "append"}} for i in ids]
    snapshots[-1]["manifest-list"] = "/lake/t/metadata/list"
    snapshots[-1]["summary"].update(string_map("k", extras))
    kinds = [{"type": "tag"}, {"type": "tag", "max-ref-age-ms": 1},
             {"type": "branch", "max-snapshot-age-ms": 1 << 50}]
    refs = {f"r{i}": {"snapshot-id": (i + 1) // 2, **kinds[i % 3]} for i in ids}
    statistics = [{"snapshot-id": i, "statistics-path": f"/lake/t/s{i}"} for i in ids]
    blobs = [{"type": "apache-datasketches-theta-v1", "snapshot-id": count, "sequence-number": count,
              "fields": [i], "properties": {"ndv": "1"}} for i in range(extras)]
    return {"current-snapshot-id": count, "last-sequence-number": count, "last-updated-ms": count,
            "snapshots": snapshots, "refs": dict(refs, main={"type": "branch", "snapshot-id": count}),
            "snapshot-log": [{"snapshot-id": i, "timestamp-ms": i} for i in ids],
            "metadata-log": [{"metadata-file": f"/lake/t/m{i}", "timestamp-ms": i} for i in ids],
            "statistics": statistics[:-1] + [{**statistics[-1], "blob-metadata": blobs}],
            "partition-statistics": statistics,
            "encryption-keys": [{"key-id": key, "encrypted-key-metadata": ""} for key in names("k", extras)]}


def iceberg(columns, members, definitions, snapshots, files, extras):
    def fields(labels, first):
        return [{"id": i, "name": name, "required": True, "type": "int"} for i, name in enumerate(labels, first)]

    def mapping(mapped):
        return [{"field-id": field["id"], "names": [field["name"]]} for field in mapped]

    def spec(spec_id, sources, first):
        return {"spec-id": spec_id, "fields": [
            {"source-id": source, "field-id": i, "name": f"p{i}", "transform": "identity"}
            for i, source in enumerate(sources, first)]}

    def order(order_id, sources):
        return {"order-id": order_id, "fields": [
            {"source-id": i, "transform": "identity", "direction": "asc", "null-order": "nulls-first"}
            for i in sources]}

    top, inner = fields(column_names(columns), 1), fields(names("m", members), columns + 2)
    ids = list(range(1, len(top) + len(inner) + 1))
    keys = ids[-min(max(columns, members), MAX_KEY_FIELDS):]
    parent = {"id": len(ids) + 1, "name": "s", "required": True, "type": {"type": "struct", "fields": inner}}
    old = range(len(ids) + definitions + 1, len(ids) + 1, -1)
    properties = {f"write.metadata.metrics.column.{path}": "full"
                  for path in column_paths(columns, min(members, SEARCHED))}
    properties.update({f"lakefdw.replaces.{i}": str(i + 1) for i in range(1, extras)})
    properties["schema.name-mapping.default"] = text(
        mapping(top) + [{"field-id": parent["id"], "names": names("a", extras) + ["s"], "fields": mapping(inner)}])
    metadata = {
        "format-version": 3, "table-uuid": UUID, "location": "/lake/t", "next-row-id": 0,
        "last-column-id": old[0], "last-partition-id": 2000 + old[0], "properties": properties,
        "current-schema-id": 0, "default-spec-id": 0, "default-sort-order-id": 1,
        "schemas": [{"type": "struct", "schema-id": n, "fields": fields([f"o{i}"], i)} for n, i in enumerate(old, 1)] +
                   [{"type": "struct", "schema-id": 0, "fields": top + [parent], "identifier-field-ids": ids}],
        "partition-specs": [spec(i, [1], 2000 + i) for i in old] + [spec(0, keys, 1000)],
        # The order is as long as can be used in one case, and too long in the other.
        "sort-orders": [order(i, [i]) for i in old] + [order(1, keys if members > columns else ids[-1:] * columns)],
        **iceberg_history(snapshots, definitions, extras), **string_map("unknown", extras)}
    return table({"metadata/v1.metadata.json": text(metadata),
                  **iceberg_files(ids, len(keys), files, definitions, data_file(columns, members))})


def avro(fields, symbols):
    """An Iceberg table whose data file is in Avro, with named types that later fields refer to."""
    types = [{"type": "fixed", "name": name, "size": 0} for name in names("t", fields // 2)]
    types += names("t", fields // 2)
    types.append({"type": "enum", "name": "e", "symbols": names("s", symbols), "aliases": names("a", symbols)})
    schema = avro_record("row", [(1, "id", "int"), *((i, f"f{i}", kind) for i, kind in enumerate(types, 2))])
    data = avro_file(schema, [(1, 0)], string_map("k", min(symbols, MAX_AVRO_HEADER)).items())
    metadata = {"format-version": 1, "table-uuid": UUID, "location": "/lake/t", "last-column-id": 1,
                "current-schema-id": 0, "schemas": [{"type": "struct", "schema-id": 0, "fields": [
                    {"id": 1, "name": "id", "required": True, "type": "int"}]}],
                "partition-specs": [{"spec-id": 0, "fields": []}], "default-spec-id": 0, "last-partition-id": 999,
                "last-updated-ms": 1, "current-snapshot-id": 1,
                "default-sort-order-id": 0, "sort-orders": [{"order-id": 0, "fields": []}],
                "snapshots": [{"snapshot-id": 1, "timestamp-ms": 1, "manifest-list": "/lake/t/metadata/list"}]}
    entry = (0, "/lake/t/data", "AVRO", (), 1, len(data), [], [], [], [], [], 0, 0, 0)
    return table({"metadata/v1.metadata.json": text(metadata), "metadata/live": manifest(0, [entry]),
                  "metadata/list": manifest_list(0, [("live", 0, 1)]), "data": data})


# ---- other formats ----

def delta(columns, members, actions, versions, extras):
    def field(i, name, kind="integer"):
        return {"name": name, "type": kind, "nullable": True,
                "metadata": {"delta.columnMapping.id": i, "delta.columnMapping.physicalName": name}}

    def add(path, partition, **more):
        return {"add": {"path": path, "size": len(data), "modificationTime": 1, "dataChange": True,
                        "partitionValues": dict.fromkeys(keys, str(partition)), **more}}

    data = data_file(columns, members)
    inner = [field(i, name) for i, name in enumerate(names("m", members), columns + 3)]
    fields = [field(i, name) for i, name in enumerate(column_names(columns), 2)]
    fields[0]["metadata"].update(string_map("k", extras))
    fields[0]["metadata"]["delta.typeChanges"] = [{"fromType": "short", "toType": "integer"}] * extras
    fields.append(field(1, "s", {"type": "struct", "fields": inner}))
    keys = names("c", columns)[-50:]  # each adds a directory to the paths of files
    values = dict(dict.fromkeys(column_names(columns)[::-1], 1), s=dict.fromkeys(names("m", members)[::-1], 1))
    configuration = {f"delta.constraints.{name}": f"{name} > 0" for name in names("c", columns)[-SEARCHED:]}
    configuration.update({"delta.columnMapping.mode": "name",
                          "delta.columnMapping.maxColumnId": str(columns + members + 2),
                          "delta.dataSkippingStatsColumns": ",".join(column_paths(columns, members))})
    features = ["columnMapping", "typeWidening"] * (extras // 2)
    first = [{"protocol": {"minReaderVersion": 3, "minWriterVersion": 7, "readerFeatures": features,
                           "writerFeatures": features + ["checkConstraints", "domainMetadata"]}},
             {"metaData": {"id": UUID, "format": {"provider": "parquet", "options": string_map("k", extras)},
                           "schemaString": text({"type": "struct", "fields": fields}),
                           "partitionColumns": keys, "configuration": configuration}},
             add("data", 1, tags=string_map("k", extras),
                 stats=text({"numRecords": 1, "minValues": values, "maxValues": values}))]
    second = [{"commitInfo": {"timestamp": 1, "operation": "WRITE", "operationParameters": string_map("k", extras),
                              "operationMetrics": string_map("k", extras), **string_map("k", extras)}}]
    for i, name in enumerate(names("f", actions)):
        first += [add(name, i), {"txn": {"appId": name, "version": 1}},
                  {"domainMetadata": {"domain": name, "configuration": "{}", "removed": False}}]
        if i % 2:
            second.append({"remove": {"path": name, "deletionTimestamp": 4000000000000, "dataChange": True}})
    later = [[add(name, 1)] for name in names("v", versions)]
    return table({"data": data, **{f"_delta_log/{version:020}.json": "\n".join(map(text, log))
                                   for version, log in enumerate([first, second, *later])}})


def hudi(columns, members, partitions, groups, logs, instants, extras):
    def record(name, labels, *more):
        return {"type": "record", "name": name, "fields": [{"name": x, "type": "int"} for x in labels] + [*more]}

    def write(partition, name, **more):
        return {"path": f"{partition}/{name}", "numWrites": 1, "numInserts": 1, "fileSizeInBytes": len(data), **more}

    def base(partition, group):
        return write(partition, f"{group}_0-0-0_{instant}.parquet", prevCommit="null")

    def commit(writes, **more):
        return text({"partitionToWriteStats": writes, "operationType": "UPSERT", **more})

    instant = 20200101000000000
    data = data_file(columns, members)
    schema = text(record("r", column_names(columns), {"name": "s", "type": record("s", names("m", members))}))
    keys = ",".join(names("c", columns)[-MAX_KEY_FIELDS:])
    properties = {"name": "t", "type": "MERGE_ON_READ", "version": 6, "partition.fields": "id",
                  "recordkey.fields": keys, "precombine.field": keys, "keygenerator.type": "COMPLEX",
                  "timeline.timezone": "UTC", **string_map("k", min(extras, MAX_PROPERTIES))}
    writes = {str(i): [base(i, "f")] for i in range(3, partitions + 3)}
    writes["2"] = [base(2, group) for group in names("g", groups)]
    appended = [write(4, f".f_{instant}.log.{i}_0-0-0", prevCommit=str(instant), fileSizeInBytes=0)
                for i in range(logs, 0, -1)]
    replaced = {"2": names("g", groups)[::2], **{str(i): ["f"] for i in range(5, partitions, 2)}}
    return table({
        ".hoodie/hoodie.properties": "".join(f"hoodie.table.{key}={value}\n" for key, value in properties.items()),
        f".hoodie/{instant}.deltacommit": commit(writes, extraMetadata=dict(string_map("k", extras), schema=schema)),
        f".hoodie/{instant + 1}.deltacommit": commit({"4": appended}),
        f".hoodie/{instant + 2}.replacecommit": commit({}, partitionToReplaceFileIds=replaced),
        **dict.fromkeys((f".hoodie/{instant + 3 + i}.deltacommit" for i in range(instants)), commit({})),
        **{file["path"]: data for files in writes.values() for file in files},
        **{f"{partition}/.hoodie_partition_metadata": "" for partition in writes},
        **{file["path"]: "" for file in appended}})


def parquet(columns, members, row_groups, extras):
    """Two files whose schemas must be merged, and have opposite orders."""
    return table({"a.parquet": data_file(columns, members),
                  "b.parquet": parquet_file(column_names(columns)[::-1], names("m", members)[::-1],
                                            row_groups, extras)})


def rest(properties, lists):
    """One object with the members of all responses."""
    config = string_map("s3.k", min(properties, MAX_PROPERTIES))
    metadata = {"format-version": 2, "table-uuid": UUID, "location": "s3://b/t", "last-column-id": 1,
                "schemas": [], "current-schema-id": 0, "partition-specs": [], "default-spec-id": 0,
                "last-partition-id": 999, "sort-orders": [], "default-sort-order-id": 0,
                "table-type": "EXTERNAL",
                "properties": string_map("k", properties), **iceberg_history(SHORT, 1, lists)}
    return text({
        "defaults": config, "overrides": config, "config": config, "endpoints": names("GET /v1/", lists),
        "metadata-location": "s3://b/t/metadata/m", "metadata": metadata,
        "storage-credentials": [{"prefix": prefix, "config": {"s3.access-key-id": "a"}}
                                for prefix in names("s3://b/t/", min(properties, MAX_CREDENTIALS))],
        "uri": "https://host/b/k",
        "headers": {"Authorization": names("v", lists), **dict.fromkeys(names("h", min(lists, MAX_HEADERS)), ["v"])},
        "error": {"type": "E", "message": "m", "code": 400, "stack": names("f", lists)}}).encode()


def main(directory, mode=None):
    for generate in iceberg, avro, delta, hudi, parquet, rest:
        folder = os.path.join(directory, "rest" if generate is rest else "table")
        short = dict.fromkeys(inspect.signature(generate).parameters, SHORT)
        os.makedirs(folder, exist_ok=True)
        if mode == "seeds":
            with open(f"{folder}/{generate.__name__}.bin", "wb") as out:
                out.write(generate(**short))
            continue
        for name in short:
            with open(f"{folder}/{generate.__name__}-{name}", "wb") as out:
                out.write(b"%valid\n" + generate(**{**short, name: int(LENGTH * SCALES.get(name, 1))}))


if __name__ == "__main__":
    main(*sys.argv[1:])
