"""Generates the scripts of keys.py with a Hudi table as u, whose record key is the primary key."""
import json

import keys
from transactions import first

AVRO_TYPES = {
    "integer": "int", "bigint": "long", "text": "string",
    "numeric(8, 2)": {"type": "fixed", "name": "small", "size": 4, "logicalType": "decimal", "precision": 8, "scale": 2},
    "numeric(30, 1)": {"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 1},
    "date": {"type": "int", "logicalType": "date"},
}


class Generator(keys.Generator):

    def __init__(self, random):
        super().__init__(random)
        self.types = random.sample(sorted(AVRO_TYPES), len(self.columns))
        self.actions = [action for action in self.actions if action not in (self.ddl, self.compact)]
        self.versions = []

    def choose_tables(self):
        return {"t": "hosted", "u": "hudi"}, "u"

    def texts(self, number):
        """Only a part of a record key can be empty."""
        return [text or "x" * (len(self.types) == 1) for text in super().texts(number)]

    def hudi_properties(self):
        fields = [*zip(self.columns, map(AVRO_TYPES.get, self.types)),
                  ("n", ["null", "int"]), ("s", ["null", "string"]), ("b", ["boolean", "null"])]
        partition = self.pick("", "b", "n", "b,n", "b" if self.types[0] == "text" else "k1")
        is_simple = len(self.columns) == 1 and "," not in partition and self.chance(0.7)
        version = self.pick(6, 8, 9)
        properties = {
            "table.name": "u", "table.version": version, "table.timeline.timezone": "UTC",
            "table.type": self.pick("COPY_ON_WRITE", "MERGE_ON_READ", "MERGE_ON_READ"),
            "table.recordkey.fields": ",".join(self.columns), "table.partition.fields": partition,
            "table.keygenerator.type": "NON_PARTITION" if not partition else "SIMPLE" if is_simple else "COMPLEX",
            "table.precombine.field": self.pick("n", "n", "s", ""),
            "compaction.payload.class": "org.apache.hudi.common.model." +
                self.pick("DefaultHoodieRecordPayload", "OverwriteWithLatestAvroPayload"),
            "datasource.write.hive_style_partitioning": self.pick("true", "false"),
            "table.create.schema": json.dumps({"type": "record", "name": "u", "fields": [
                {"name": name, "type": avro} for name, avro in fields]})}
        return "|".join(f"hoodie.{key}={value}" for key, value in properties.items())

    def create(self, table, server):
        lines = super().create(table, server)
        if server != "hudi":
            return lines
        columns = lines[0].split("$$")[1]
        return [f"second: CALL create_hudi_table('{table}', $${columns}$$, '{self.key}', "
                f"$${self.hudi_properties()}$$)", *lines[1:]]

    def transaction(self):
        """A rollback must be the first change of its transaction."""
        self.versions.append(self.name("version"))
        saved = first(f"CALL save_version('u', '{self.versions[-1]}')")
        lines = super().transaction()
        if self.chance(0.2):
            lines[1:1] = first(f"CALL restore_version('u', '{self.pick(*self.versions)}')")
        return saved + lines + first(f"SELECT * FROM changes_since(NULL::u, '{self.pick(*self.versions)}')")


def script(random):
    return Generator(random).script()
