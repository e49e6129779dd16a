"""Reads and restores past instants of an ordinary table.  The heap database keeps copies instead."""
STEPS = 10

KEYS = ["id", "id, m", "k", "k, id"]
TABLES = ["CREATE TABLE t (LIKE source, PRIMARY KEY ({key}))"] * 2 + [
    "CREATE TABLE t (LIKE source, PRIMARY KEY ({key})) PARTITION BY HASH ({first}); " + "; ".join(
        f"CREATE TABLE t_{number} PARTITION OF t FOR VALUES WITH (MODULUS 2, REMAINDER {number})" for number in (0, 1))]
ROWS = "SELECT 'k' || id AS k, * FROM sample({0}, {0} + {1}, {2})"
CONDITIONS = ["true", "id = {0}", "id < {0}", "id IN ({0}, 3, NULL)", "k = 'k{0}'", "k > 'k{0}'",
              "id = {0}::bigint AND m = {0} % 5", "id = {0} OR n = 1", "id = (SELECT {0})",
              "n IS NULL", "e = 'low'", "s LIKE 'a%'"]
COLUMNS = ["n", "s", "d", "f", "ts", "b", "a", "c", "pad", "e", "j", "span", "q"]
QUERIES = ["SELECT * FROM {v} WHERE {where}"] * 3 + [
    "SELECT x FROM {v} x WHERE {where}",
    "SELECT e, count(*), sum(d) FROM {v} WHERE {where} GROUP BY e",
    "SELECT x.id, y.* FROM t x LEFT JOIN (SELECT * FROM {v} WHERE {where}) y USING (id)",
    "SELECT g, (SELECT max(s) FROM {v} WHERE id = g) FROM generate_series(1, 3) g"]


def script(random):
    labels = []

    def condition():
        return random.choice(CONDITIONS).format(random.randrange(40))

    def change():
        rows = ROWS.format(random.randrange(500), random.randrange(20), random.choice([0, 64, 9000]))
        columns = ", ".join(random.sample(COLUMNS, random.randint(1, 4)))
        return random.choice([
            *[f"INSERT INTO t {rows} ON CONFLICT DO NOTHING"] * 3,
            *[f"UPDATE t SET ({columns}) = (SELECT {columns} FROM ({rows} LIMIT 1) r) WHERE {condition()}"] * 3,
            f"UPDATE t SET id = id + 1000, k = k || 'x' "
            f"WHERE id < 40 AND id + 1000 NOT IN (SELECT id FROM t) AND ({condition()})",
            f"DELETE FROM t WHERE {condition()}", f"TRUNCATE t; INSERT INTO t {rows}",
            *[f"CALL restore_instant('t', '{label}')" for label in random.sample(labels, 1) * 2]])

    def query():
        return random.choice(QUERIES).format(v=random.choice(labels), where=condition())

    key = random.choice(KEYS)
    lines = [f"first: {sql}" for sql in (
        f"CREATE TABLE source AS {ROWS.format(0, 30, 64)}",
        random.choice(TABLES).format(key=key, first=key.split(",")[0]),
        "INSERT INTO t TABLE source", "CALL create_mirror('t')", "CALL keep_history('t')")]
    for step in range(STEPS):
        if step % 3 == 0:
            labels.append(f"instant_{step}")
            lines.append(f"first: CALL save_instant('t', '{labels[-1]}')")
        statements = random.choice([
            [change()],
            ["BEGIN", f"SET LOCAL work_mem = '{random.choice(['64kB', '4MB'])}'",
             change(), "SAVEPOINT s", change(), query(),
             random.choice(["ROLLBACK TO s", "RELEASE s"]), change(), random.choice(["COMMIT", "COMMIT", "ROLLBACK"])]])
        lines += [f"first: {sql}" for sql in statements]
        lines += ["first lake: CALL lake.refresh_mirrors()"] * (random.random() < 0.4)
        lines += [f"first: {query()}", f"first: SELECT * FROM changes_after(NULL::t, '{random.choice(labels)}')"]
    return lines + [f"first: SELECT * FROM {name}" for name in ("t", "t_lake", *labels)]
