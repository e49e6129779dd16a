#!/usr/bin/env python3
"""Writes the inputs that test the limits on memory and time; see limits.c.

    make_templates.py CORPUS_DIRECTORY

Needs fastavro and pyarrow.
"""
import io
import json
import sys

import fastavro
import pyarrow

SYNC = b"s" * 16


def put(target, name, text):
    with open(f"{sys.argv[1]}/{target}/large-{name}", "wb") as out:
        out.write(b"%repeat\n" + (text if isinstance(text, bytes) else text.encode()))


def encode(schema, value):
    out = io.BytesIO()
    fastavro.schemaless_writer(out, schema, value)
    return out.getvalue()


def manifest_list():
    """Each of 300 small blocks holds an entry with 4 MB of key_metadata."""
    with open(f"{sys.argv[1]}/manifest/spark_list", "rb") as seed:
        flag = seed.read(1)
        reader = fastavro.reader(io.BytesIO(seed.read()))
    schema = json.loads(reader.metadata["avro.schema"])
    if "key_metadata" not in [field["name"] for field in schema["fields"]]:
        schema["fields"].append({"name": "key_metadata", "type": ["null", "bytes"], "field-id": 519})
    entry = dict(next(reader), key_metadata=bytes(4 << 20))
    header = {"avro.schema": json.dumps(schema).encode(), "avro.codec": b"zstandard"}
    block = pyarrow.compress(encode(schema, entry), "zstd", asbytes=True)
    return (flag + b"Obj\1" + encode({"type": "map", "values": "bytes"}, header) + SYNC +
            b"<<300|" + encode("long", 1) + encode("bytes", block) + SYNC + b">>")


def metadata(columns="", schemas="", spec="", rest=""):
    return ('{"format-version":2,"table-uuid":"9c12d441-03fe-4693-9a96-a0705ddf69c1","location":"/t",'
            '"last-sequence-number":0,"last-updated-ms":1,"last-column-id":999999,"last-partition-id":999999,'
            '"current-schema-id":0,"default-spec-id":0,"default-sort-order-id":0,"sort-orders":[{"order-id":0,"fields":[]}],'
            f'"schemas":[{schemas}{{"type":"struct","schema-id":0,"fields":[{columns}'
            '{"id":999999,"name":"a","required":false,"type":"int"}]}],'
            f'"partition-specs":[{{"spec-id":0,"fields":[{spec}'
            f'{{"source-id":999999,"field-id":999999,"name":"a","transform":"identity"}}]}}]{rest}}}')


COLUMNS = '<<30000|{"id":@@,"name":"c@@","required":false,"type":"int"},>>'
SPEC = '<<999|{"source-id":888888,"field-id":@@,"name":"p@@","transform":"identity"},>>'
SCHEMAS = '<<30000|{"type":"struct","schema-id":@@,"fields":[]},>>'

put("manifest", "key-metadata", manifest_list())
put("metadata_json", "spec-and-columns", metadata(columns=COLUMNS, spec=SPEC))
put("metadata_json", "spec-and-schemas", metadata(schemas=SCHEMAS, spec=SPEC))
put("metadata_json", "empty-objects", metadata(spec="<<500000|{},>>"))
with open(f"{sys.argv[1]}/avro/crash-empty-snappy-block.bin", "wb") as out:
    out.write(b"Obj\1" + encode({"type": "map", "values": "bytes"}, {
        "avro.schema": b'{"type":"record","name":"r","fields":[]}', "avro.codec": b"snappy"}) +
        SYNC + encode("long", 1) + encode("bytes", bytes(5)) + SYNC)
