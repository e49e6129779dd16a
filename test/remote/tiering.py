"""The requests that a lookup in a tiered table makes.

Servers: s3
"""

import harness


class Tiering(harness.LakeTest):

    def test_lookup_of_cold_row(self):
        self.db.run(f"""CREATE TABLE events (id bigint PRIMARY KEY, at timestamptz, v text);
                        SELECT lake.mirror('events', '{self.name}', '{{"partition_by": "day(at)"}}');
                        SELECT lake.set_tiering('events', 'at', '1 day', transparent => false)""")
        for first in range(0, 100, 10):
            self.db.run(f"""INSERT INTO events SELECT i, now() - (102 - i / 100) * interval '1 day', md5(i::text)
                            FROM generate_series({first * 100}, {first * 100 + 999}) i""")
            self.db.run("CALL lake.refresh_mirrors('events')")
        self.assertEqual(self.db.run("SELECT (SELECT count(*) FROM events), count(*) FROM events_lake"),
                         [(0, 10000)])
        lookup = "SELECT v = md5('4321') FROM events_lake WHERE id = 4321"
        for cache in ("on", "off"):
            session = self.connect()
            session.run(f"SET lakefdw.enable_cache = {cache}")
            session.run(lookup)
            self.s3.clear()
            self.assertEqual(session.run(lookup), [(True,)])
            self.assertLessEqual(len(self.s3.log), 4)


if __name__ == "__main__":
    harness.main()
