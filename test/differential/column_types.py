"""Generates the transactions of transactions.py on tables with the types of comparisons.py.

t is an Iceberg table, u another or a Delta table, and "source" a heap table with a mirror.  Any
column can be a partition or sort key.  Rows are inserted through t_raw and u_raw, which declare
char(n) as text, and so store trailing spaces as other engines do.
"""
import comparisons
import plans
import transactions
from transactions import first

BATCH_ROWS = 16
BATCH_COUNT = 5
# The number of conditions that one query counts the rows of
CONDITION_COUNT = 8
PLANS = [[], [], plans.EXPENSIVE_ROWS + plans.HASH_ONLY, ["enable_hashjoin = off", "enable_mergejoin = off"]]


class Generator(comparisons.Comparisons, transactions.Generator):
    def __init__(self, random):
        super().__init__(random)
        self.choose_columns(self.pick(*comparisons.CLOCK_CHANGES), self.servers["u"] != "delta")
        self.actions = [self.survey] * 4 + [self.read] * 3 + [self.trial] * 3 + [self.write, self.prepared]
        self.actions += [self.second] * self.pick(0, 2, 3)

    def choose_tables(self):
        return {"t": "hosted", "u": self.pick("hosted", "file", "delta")}, self.pick("t", "u")

    # Parts of statements

    def table(self):
        return self.favorite if self.chance(0.8) else self.pick("t", "u")

    def relation(self):
        return self.table() if self.chance(0.8) else self.pick("t_tag", "source_lake")

    def stored_value(self, column_type):
        if self.chance(0.05):
            return f"NULL::{column_type.sql}"
        if column_type in comparisons.PADDED:
            return f"E'{self.text(column_type)}'::text"
        return self.value(column_type)

    def rows(self, count):
        """One column has a single value, so that a condition can match the whole file."""
        name = self.column()
        shared = {name: self.stored_value(self.columns[name])}
        rows = []
        for _ in range(count):
            self.serial += 1
            values = (shared.get(name) or self.stored_value(column_type)
                      for name, column_type in self.columns.items())
            rows.append(f"({self.serial}, 0, {', '.join(values)})")
        return f"VALUES {', '.join(rows)}"

    def join(self):
        """Returns an equality of x and y.

        Times get one type.  Skipped local times are out of order with the instants that they equal,
        so PostgreSQL's own merge joins and semijoins would depend on the plan.
        """
        operand, kind, other = self.join_operands()
        return f"{operand} = {other}{f'::{kind}' if kind in comparisons.TIME_TYPES else ''}"

    def few_rows(self):
        return f"(SELECT * FROM {self.pick('t', 'u', 'source')} WHERE id % 16 = {self.random.randrange(16)}) y"

    def change(self, relation):
        column = self.column()
        assignment = self.pick("n = x.n + 1", f"n = x.n + 1, {column} = {self.value(self.columns[column])}")
        return self.pick(
            *[lambda: f"DELETE FROM {relation} x WHERE {self.condition('x.')}"] * 4,
            *[lambda: f"UPDATE {relation} x SET {assignment} WHERE {self.condition('x.')}"] * 2,
            lambda: f"DELETE FROM {relation} x USING {self.few_rows()} WHERE {self.join()}",
            lambda: f"UPDATE {relation} x SET {assignment} FROM {self.few_rows()} WHERE {self.join()}",
            lambda: f"SELECT run_merge($$MERGE INTO {relation} x USING (SELECT * FROM source WHERE id = "
                    f"{self.random.randrange(80)}) y ON {self.join()} "
                    "WHEN MATCHED THEN UPDATE SET n = x.n + 1$$)",
            lambda: f"CALL overwrite_rows('{relation}', $${self.rows(3)}$$, $${self.condition()}$$)")()

    def change_source(self):
        """Leaves the mirror's files with rows that match other conditions than the queued ones."""
        column = self.column()
        return f"UPDATE source SET {column} = {self.value(self.columns[column])} WHERE id % 9 = {self.pick(1, 2, 3)}"

    def query(self):
        relation, (operand, _, other) = self.relation(), self.join_operands()
        column, where = self.column(), self.pick("", f" WHERE {self.condition('x.')}")
        key = column + ("::grade" if self.columns[column].kind == "enum" else "")
        if self.columns[column].kind == "string":
            key += ' COLLATE "C"'
        order = f"ORDER BY {key}{self.pick('', ' DESC', ' NULLS FIRST', ' DESC NULLS LAST')}"
        extremes = "count(*)" if self.columns[column].kind == "uuid" else f"min({key}), max({key})"
        return self.pick(
            f"SELECT * FROM {relation} x WHERE {self.condition('x.')}",
            f"SELECT {column} FROM {relation} x{where} {order} LIMIT {self.pick(1, 3, 12)}",
            f"SELECT id, {column} FROM {relation} x{where} {order}, id LIMIT {self.pick(1, 3, 12)}",
            f"SELECT {extremes} FROM {relation} x{where}",
            f"SELECT {column}, count(*) FROM {relation} x{where} GROUP BY 1",
            f"SELECT x.id, y.id FROM {relation} x JOIN {self.few_rows()} ON {self.join()}",
            f"SELECT x.id FROM {relation} x WHERE EXISTS (SELECT FROM {self.few_rows()} WHERE {self.join()})",
            f"SELECT y.id, (SELECT count(*) FROM {relation} x WHERE {operand} {self.pick('=', '<', '>=')} {other}) "
            f"FROM {self.few_rows()}")

    # Actions

    def survey(self):
        """Tests several conditions in one statement, which is cheaper."""
        return self.guarded("SELECT " + ", ".join(
            f"(SELECT {self.pick('count(*)', 'sum(id)')} FROM {self.relation()} x WHERE {self.condition('x.')})"
            for _ in range(CONDITION_COUNT)))

    def read(self):
        return self.guarded(*(f"SET LOCAL {setting}" for setting in self.pick(*PLANS)), self.query(),
                            "ROLLBACK TO guard")

    def trial(self):
        """Undoes its change, so that the table keeps its rows."""
        table = self.table()
        return first("SAVEPOINT trial", self.change(table), f"SELECT id, n FROM {table}", "ROLLBACK TO trial")

    def write(self):
        table = self.table()
        return self.guarded(self.change(table), f"INSERT INTO {table} {self.rows(BATCH_ROWS)}")

    def second(self):
        table = self.table()
        return [f"second: UPDATE {table} x SET n = n + 1 WHERE {self.condition('x.')}"]

    def prepared(self):
        """Runs one plan in two time zones."""
        name, table, self.parameters = self.name("statement"), self.table(), []
        sql = self.pick("SELECT id", "DELETE") + f" FROM {table} x WHERE {self.condition('x.')}"
        types, values = zip(*self.parameters, ("integer", "0"))
        self.parameters = None
        execute = f"EXECUTE {name}({', '.join(values)})"
        return first("SAVEPOINT trial", "SET LOCAL plan_cache_mode = force_generic_plan",
                     "SET LOCAL TimeZone = 'Asia/Kolkata'", f"PREPARE {name}({', '.join(types)}) AS {sql}",
                     "SAVEPOINT planned", execute, "ROLLBACK TO planned", f"SET LOCAL TimeZone = '{self.zone}'",
                     execute, "ROLLBACK TO trial")

    # Scripts

    def layout(self, server):
        partition, sort = self.column(), self.column()
        if server == "delta":
            # An empty string in a partition column would be read as NULL.
            is_partitioned = self.columns[partition].kind != "string" and self.chance(0.5)
            return f"partition_by '{partition}'" if is_partitioned else "properties '{}'"
        options = f"format_version '{self.pick(2, 3)}', properties {self.properties()}"
        if self.chance(0.7):
            options += f", partition_by '{self.pick(*self.columns[partition].transforms).format(partition)}'"
        if self.chance(0.5):
            options += f", sort_by '{sort}{self.pick('', ' DESC')}'"
        return options

    def schema(self):
        columns = ", ".join(f"{name} {column_type.sql}" for name, column_type in self.columns.items())
        batches = [self.rows(BATCH_ROWS) for _ in range(BATCH_COUNT)]
        statements = [f"CREATE TABLE source (id integer PRIMARY KEY, n integer, {columns})"]
        statements += [f"INSERT INTO source {rows}" for rows in batches[1:]]
        statements += ["CALL create_mirror('source')", f"INSERT INTO source {batches[0]}",
                       *(self.change_source() for _ in range(3))]
        for table, server in self.servers.items():
            statements += [f"CALL create_table_like('{table}', 'source', $${self.layout(server)}$$, '{server}')",
                           f"CALL create_raw_alias('{table}', '{server}')"]
            statements += [f"INSERT INTO {table}_raw {rows}" for rows in batches]
        return [f"second: {sql}" for sql in (*statements, "CALL create_tag('t')")]

    def script(self):
        lines = [f"{session}: SET TimeZone = '{self.zone}'" for session in ("first", "second")]
        lines += self.schema() + first(f"SET {plans.REPORT}")
        for _ in range(10):
            lines += self.transaction()
        return lines + [f"second: TABLE {name}" for name in ("t", "u")]


def script(random):
    return Generator(random).script()
