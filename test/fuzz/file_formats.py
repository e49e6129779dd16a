"""Minimal writers of Avro and Parquet files for tests that need no packages."""
import json
import struct


def varint(number):
    out = bytearray()
    while number > 127:
        out.append(number & 127 | 128)
        number >>= 7
    out.append(number)
    return bytes(out)


def text(value):
    return json.dumps(value, separators=(",", ":"))


def avro_value(value):
    """Encodes a tuple as a record, and a list as an array or a map."""
    if isinstance(value, int):
        return varint((value << 1) ^ (value >> 63))
    if isinstance(value, tuple):
        return b"".join(map(avro_value, value))
    if isinstance(value, list):
        return avro_value((len(value), *value, 0) if value else 0)
    return varint(len(value) << 1) + (value.encode() if isinstance(value, str) else value)


def avro_record(name, fields):
    """fields is a list of (id, name, type)."""
    return {"type": "record", "name": name,
            "fields": [{"field-id": i, "name": field, "type": kind} for i, field, kind in fields]}


def avro_array(items):
    return {"type": "array", "items": items}


def avro_file(schema, rows, header=()):
    sync = b"s" * 16
    block = avro_value((len(rows), avro_value(tuple(rows)))) + sync if rows else b""
    return b"Obj\1" + avro_value([*header, ("avro.schema", text(schema))]) + sync + block


class I64(int):
    pass


THRIFT_TYPES = {int: 5, I64: 6, str: 8, list: 9, dict: 12, bytes: 12}


def thrift(value):
    """Encodes in the compact protocol.  A struct is a dict by field id, or already encoded."""
    if isinstance(value, int):
        return varint(value << 1)
    if isinstance(value, str):
        return varint(len(value)) + value.encode()
    if isinstance(value, list):
        head = bytes([0xf0 | THRIFT_TYPES[type(value[0])]]) + varint(len(value))
        return head + b"".join(map(thrift, value))
    if isinstance(value, dict):
        return b"".join([bytes([THRIFT_TYPES[type(member)], i << 1]) + thrift(member)
                         for i, member in value.items()]) + b"\0"
    return value


def parquet_file(columns, members, row_groups=1, extras=1):
    """Returns a file with int columns and a struct "s" of ints, which all share one page."""
    page = thrift({1: 0, 2: 4, 3: 4, 5: {1: 1, 2: 0, 3: 3, 4: 3}}) + struct.pack("<i", 1)
    size = I64(len(page))
    count = len(columns) + len(members)

    def leaves(names):
        return [{1: 1, 3: 0, 4: name} for name in names]

    def chunk(n):
        return thrift({2: I64(4), 3: {1: 1, 2: [0] * n, 3: ["c"], 4: 0, 5: I64(1), 6: size, 7: size,
                                      9: I64(4), 13: [thrift({1: 0, 2: 0, 3: 1})] * n}})

    def group(n):
        return thrift({1: [chunk(n)] + [chunk(1)] * (count - 1), 2: size, 3: I64(1)})

    footer = thrift({
        1: 1,
        2: [{4: "root", 5: len(columns) + 1}, *leaves(columns),
            {3: 0, 4: "s", 5: len(members)}, *leaves(members)],
        3: I64(row_groups),
        4: [group(extras)] + [group(1)] * (row_groups - 1),
        5: [{1: f"k{i}", 2: "v"} for i in range(extras)],
        7: [thrift({1: {}})] * count})
    return b"PAR1" + page + footer + struct.pack("<i", len(footer)) + b"PAR1"
