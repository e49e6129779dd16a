"""A database for one part of type_checks.py, and the checks that the parts share."""

import pathlib

import psycopg2
import pyarrow as pa
import pyarrow.parquet as pq

from checks import check, check_equal, psql


class Database:
    def __init__(self, name, directory):
        self.directory = pathlib.Path(directory) / name
        self.directory.mkdir()
        self.directory.chmod(0o777)
        psql(f"CREATE DATABASE {name}", "-d", "postgres")
        connection = psycopg2.connect(dbname=name)
        connection.autocommit = True
        self.cursor = connection.cursor()
        self.run(f"""CREATE EXTENSION lakefdw;
            CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{self.directory}/warehouse',
                allowed_locations '{self.directory}')""")

    def run(self, sql):
        """Returns the rows of the last statement, if it has any."""
        self.cursor.execute(sql)
        return self.cursor.fetchall() if self.cursor.description else None

    def value(self, sql):
        return self.run(sql)[0][0]

    def expect(self, sql, *values):
        """Compares the first column of a query's rows."""
        check_equal(sql, [row[0] for row in self.run(sql)], list(values))

    def refuse(self, sql, sqlstate, text=""):
        try:
            self.run(sql)
            check(sql, False, "no error")
        except psycopg2.Error as error:
            check(sql, error.pgcode == sqlstate and text in str(error), f"{error.pgcode} {error}")

    def same(self, step, *tables):
        """Compares the text of the rows of tables with those of the first."""
        wanted, *others = (self.run(f"SELECT t::text FROM {table} t ORDER BY 1") for table in tables)
        for table, rows in zip(tables[1:], others, strict=True):
            check_equal(f"{table} after {step}", rows, wanted)

    def write(self, name, columns, metadata=None, **options):
        """Writes a Parquet file, and returns its URL."""
        path = self.directory / name
        path.parent.mkdir(exist_ok=True)
        pq.write_table(pa.table(columns, metadata=metadata), path, **options)
        return f"file://{path}"

    def map(self, table, columns, name):
        self.run(f"""DROP FOREIGN TABLE IF EXISTS {table}; CREATE FOREIGN TABLE {table} ({columns}) SERVER lake
            OPTIONS (format 'parquet', location '{self.directory}/{name}')""")

    def declarations(self, table):
        return [row[0] for row in self.run(f"""SELECT format_type(atttypid, atttypmod) FROM pg_attribute
            WHERE attrelid = '{table}'::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum""")]

    def metadata_location(self, table):
        return self.value(f"SELECT metadata_location FROM lake.iceberg_tables WHERE table_name = '{table}'")

    def data_files(self, table):
        return [row[0].removeprefix("file://") for row in self.run(f"SELECT file_path FROM lake.data_files('{table}')")]

    def check_life_cycle(self, name, column, value, options, retypes):
        """Changes a lake table, a mirror and a tiered table, and compares them with a heap table.

        value is an expression of "id".  retypes lists the new types for ALTER COLUMN, with any USING clause.
        """
        heap, lake, source, tiered = (f"{name}_{suffix}" for suffix in ("heap", "table", "source", "tiered"))
        columns = f"(id int PRIMARY KEY, day date NOT NULL, c {column})"
        settings = "".join(f", {key} = {setting}" for key, setting in options.items())
        as_json = str(options).replace("'", '"')
        self.run(f"CREATE TABLE {lake} {columns} USING iceberg WITH (server = lake{settings})")
        for table in heap, source, tiered:
            self.run(f"CREATE TABLE {table} {columns}")

        def change(statement):
            for table in heap, lake, source, tiered:
                self.run(statement.replace("@", table))
            self.same(statement, heap, lake)

        def refresh(step):
            self.same(step, heap, f"{source}_lake", f"{tiered}_lake")
            self.run("CALL lake.refresh_mirrors()")
            self.same(step + " and a refresh", heap, f"{source}_lake", f"{tiered}_lake")

        change(f"""INSERT INTO @ SELECT id, current_date - id % 2 * 100, CASE WHEN id % 7 > 0 THEN {value} END
            FROM generate_series(1, 40) id""")
        for table in source, tiered:
            self.run(f"SELECT lake.mirror('{table}', 'lake', '{as_json}')")
        self.run(f"SELECT lake.set_tiering('{tiered}', 'day', '30 days', transparent => false)")
        refresh("loading")
        self.run("CALL lake.refresh_mirrors()")
        self.expect(f"SELECT count(*) FROM ONLY {tiered}", 20)
        change(f"UPDATE @ SET c = {value.replace('id', '(id + 1)')} WHERE id % 4 = 0")
        change("UPDATE @ SET day = day + 1 WHERE id % 6 = 0")
        change("DELETE FROM @ WHERE id = 10")
        refresh("changes")
        self.check_undo(heap, lake, value)
        for retype in retypes:
            change(f"ALTER TABLE @ ALTER c TYPE {retype}")
            refresh(retype)
        change(f"ALTER TABLE @ ADD d {column} DEFAULT {value.replace('id', '1')}")
        refresh("adding a column")

    def check_key(self, name, column, value, options):
        """Mirrors and tiers tables whose key has such a type, and reads them with and without a queue."""
        heap, source, tiered = (f"{name}_{suffix}" for suffix in ("heap", "source", "tiered"))
        as_json = str(options).replace("'", '"')

        def change(statement):
            for table in heap, source, tiered:
                self.run(statement.replace("@", table))

        change(f"""CREATE TABLE @ (c {column} PRIMARY KEY, id int, day date NOT NULL);
            INSERT INTO @ SELECT {value}, id, current_date - id % 2 * 100 FROM generate_series(1, 5000) id""")
        for table in source, tiered:
            self.run(f"SELECT lake.mirror('{table}', 'lake', '{as_json}')")
        self.run(f"SELECT lake.set_tiering('{tiered}', 'day', '30 days', transparent => false)")
        for statement in ("SELECT", "UPDATE @ SET day = day + 1 WHERE id % 4 = 0", "DELETE FROM @ WHERE id % 6 = 0",
                          f"UPDATE @ SET c = {value.replace('id', '(-id)')} WHERE id % 10 = 0"):
            change(statement)
            self.same(statement, heap, f"{source}_lake", f"{tiered}_lake")
            self.expect(f"SELECT count(*) FROM {source}_lake", self.value(f"SELECT count(*) FROM {heap}"))
            self.run("CALL lake.refresh_mirrors()")
            self.same(statement + " and a refresh", heap, f"{source}_lake", f"{tiered}_lake")
        self.expect(f"SELECT count(*) FROM ONLY {tiered} WHERE id % 2 = 1", 0)

    def check_undo(self, heap, lake, value):
        latest = f"SELECT snapshot_id FROM lake.snapshots('{lake}') ORDER BY committed_at DESC LIMIT 1"
        before = self.value(latest)
        self.run(f"UPDATE {lake} SET c = {value.replace('id', '99')} WHERE id < 20")
        mistake = self.value(latest)
        self.run(f"""SELECT lake.rewrite_data_files('{lake}', options => '{{"rewrite-all": true}}')""")
        self.run(f"SELECT lake.revert_snapshot('{lake}', {mistake})")
        self.same("a revert", heap, lake)
        self.run(f"SELECT lake.clone_table('{lake}', '{lake}_clone')")
        self.run(f"UPDATE {lake}_clone SET c = {value.replace('id', '98')} WHERE id < 9")
        self.run(f"UPDATE {lake} SET day = day WHERE id < 5")
        self.run(f"SELECT lake.merge_table('{lake}_clone')")
        self.same("a merge", f"{lake}_clone", lake)
        self.run(f"DROP TABLE {lake}_clone")
        self.run(f"SELECT lake.rollback_to_snapshot('{lake}', {before})")
        self.same("a rollback", heap, lake)
