"""A clone and its source, which an engine changes and cleans up through lakefdw-rest."""

import contextlib

from rest_scenario import ROLE, run


class SharedClone:
    """Both tables belong to an ordinary role.  check_equal is as for rest_scenario.play()."""

    def __init__(self, engine, schema, check_equal, version=2, server="lake"):
        self.engine, self.check_equal = engine, check_equal
        self.source, self.clone = f"{schema}.source", f"{schema}.clone"
        # The clone shares two data files, and the deletes of one.
        for sql in (f"""CREATE SCHEMA {schema}; SET lakefdw.default_server = {server};
                        CREATE TABLE {self.source} (id int, n int) USING iceberg
                        WITH (format_version = {version})""",
                    f"INSERT INTO {self.source} SELECT generate_series(0, 3), 0",
                    f"DELETE FROM {self.source} WHERE id = 3",
                    f"INSERT INTO {self.source} VALUES (4, 0)",
                    f"SELECT lake.clone_table('{self.source}', '{self.clone}')"):
            run(sql, ROLE)
        self.base_rows = [(0, 0), (1, 0), (2, 0), (4, 0)]

    def expect(self, step, table, rows):
        """Each run() has a new backend, whose caches cannot hide the loss of a file."""
        results = {"SQL": run(f"TABLE {table}", ROLE), "the engine": self.engine.rows(table)}
        for reader, found in results.items():
            self.check_equal(f"{table} in {reader} after {step}", sorted(found), rows)

    def expect_refusal(self, reason, function, *arguments):
        try:
            outcome = str(function(*arguments))
        except Exception as error:
            outcome = str(error)
        self.check_equal(f"{self.clone}: {arguments}", reason if reason in outcome else outcome,
                         reason)

    def change_and_merge(self, *maintenance):
        """maintenance has the engine's statements to run before the merge, with @ for the clone."""
        self.engine.insert(self.clone, 5)
        self.engine.increment(self.clone)
        self.engine.delete(self.clone, 1)
        for sql in maintenance:
            self.engine.run(sql.replace("@", self.clone))
        rows = [(0, 1), (2, 0), (4, 0), (5, 0)]
        self.expect("changing it", self.clone, rows)
        self.expect("changing the clone", self.source, self.base_rows)

        run(f"INSERT INTO {self.source} VALUES (6, 0)", ROLE)
        run(f"SELECT lake.merge_table('{self.clone}')", ROLE)
        self.base_rows = rows + [(6, 0)]
        for table in self.source, self.clone:
            self.expect("the merge", table, self.base_rows)

    @contextlib.contextmanager
    def cleaning(self, table):
        """Empties one table, and checks that the block's cleanup of it does not harm the other.

        Only the server's owner can expire recent snapshots, so the role borrows its privileges.
        """
        run(f"TRUNCATE {table}; GRANT postgres TO {ROLE}")
        try:
            yield
        finally:
            run(f"REVOKE postgres FROM {ROLE}")
        run("SELECT lake.process_deletions()")
        other = self.clone if table == self.source else self.source
        self.expect(f"the cleanup of {table}", other, self.base_rows)

    def expect_expired_source(self):
        self.check_equal(f"{self.source} has only its current and its cloned snapshot",
                         run(f"SELECT count(*) FROM lake.snapshots('{self.source}')"), [(2,)])
