"""Generates the scripts of transactions.py with a Delta table as u or p_low.

A transaction can change only one Delta table, so the others are hosted Iceberg tables.
"""
import json

import transactions
from transactions import first

# Column s is missing, because a partition value cannot be an empty string.
PARTITIONING = ["m", "b, n", "d", "ts", "f"]


class Generator(transactions.Generator):

    def __init__(self, random):
        super().__init__(random)
        self.versions = []
        self.has_mapping = self.chance(0.5)

    def choose_tables(self):
        self.delta = self.pick("u", "u", "p_low")
        return {**dict.fromkeys(("t", "u", "p_low", "p_high"), "hosted"), self.delta: "delta"}, self.delta[0]

    def delta_properties(self, fixed=()):
        properties = {**dict(fixed),
                      "delta.checkpointInterval": self.pick("1", "3", "10"),
                      "delta.dataSkippingNumIndexedCols": self.pick("0", "32", "32"),
                      "delta.enableChangeDataFeed": self.pick("true", "false"),
                      "delta.enableDeletionVectors": self.pick("true", "true", "false")}
        if properties["delta.checkpointInterval"] == "1":
            properties |= {"delta.checkpoint.writeStatsAsStruct": "true", "delta.checkpoint.writeStatsAsJson": "false"}
        return f"'{json.dumps(properties)}'"

    def create(self, table, server):
        if table != self.delta:
            return super().create(table, server)
        mapping = {"delta.columnMapping.mode": self.pick("name", "id")} if self.has_mapping else {}
        options = f"properties {self.delta_properties(mapping)}"
        if self.chance(0.5):
            options += f", partition_by '{self.pick(*PARTITIONING)}'"
        return [f"second: CALL create_table('{table}', 2, '{server}', $${options}$$)"]

    def ddl(self):
        """Columns can be renamed or dropped only under column mapping."""
        lines = super().ddl()
        unsupported = () if self.has_mapping else ("RENAME n ", "RENAME spare", "DROP COLUMN")
        return [] if any(words in line for words in unsupported for line in lines) else lines

    def metadata_change(self):
        return self.pick(
            f"SELECT lake.set_properties('{self.delta}', {self.delta_properties()})",
            f"""SELECT lake.rewrite_data_files('{self.delta}', options => '{{"rewrite-all": true}}')""")

    def history(self):
        if not self.versions:
            return []
        label = self.pick(*self.versions)
        return first(self.pick(f"TABLE {label}", f"CALL restore_version('{self.delta}', '{label}')"))

    def transaction(self):
        lines = []
        if self.history in self.actions:
            self.versions.append(self.name("version"))
            lines = first(f"CALL save_version('{self.delta}', '{self.versions[-1]}')")
        return lines + super().transaction()

    def cleanup(self):
        return self.metadata()


def script(random):
    return Generator(random).script()
