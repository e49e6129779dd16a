"""Sorted cursors on tables that are large enough to be sorted in several passes."""
SCRIPT_CURSORS = 8

ROWS = ("SELECT g AS id, g / 700 AS run, CASE WHEN g % 11 > 0 THEN hashint4(g) % 3000 END AS k, "
        "CASE g % 900 WHEN 0 THEN 'NaN' WHEN 1 THEN NULL ELSE (g % 5000)::float8 END AS f, "
        "repeat('x', 20) || g % 4000 AS s FROM generate_series(1, 20000) g")
KEYS = ["id", "run", "k", "f", "s", 's COLLATE "C"']
DIRECTIONS = ["", "DESC", "NULLS FIRST", "DESC NULLS LAST"]
CONDITIONS = ["true", "true", "id > 3000", "k <> 7", "nullif(id, 0) < 900", "s LIKE 'x%'"]
CHANGES = ["DELETE FROM t WHERE id % 97 = {0}", "DELETE FROM t WHERE id < {0} * 20",
           "UPDATE t SET run = {0}, k = -k WHERE id % 211 = {0}"]


def cursor(random):
    """Yields the statements of a transaction."""
    keys = [f"{key} {random.choice(DIRECTIONS)}" for key in random.sample(KEYS, random.randint(1, 2))]
    scroll = random.choice(["", "SCROLL", "NO SCROLL"])
    is_held = random.random() < 0.3

    def change():
        return [random.choice(CHANGES).format(random.randrange(90))] * (random.random() < 0.3)

    def fetch():
        is_backward = scroll != "NO SCROLL" and random.random() < 0.3
        count = random.choice([1, 2, 100, 700, 1023, 1024, 1500])
        return f"FETCH {'BACKWARD ' * is_backward}{count} FROM c"

    yield "BEGIN"
    yield f"SET LOCAL work_mem = '{random.choice(['64kB', '4MB'])}'"
    yield from change()
    yield (f"DECLARE c {scroll} CURSOR {'WITH HOLD ' * is_held}FOR SELECT * FROM t "
           f"WHERE {random.choice(CONDITIONS)} ORDER BY {', '.join(keys)}, {random.choice(['id', '-id'])}")
    for _ in range(4):
        yield fetch()
        yield from change()
    yield from ["COMMIT", fetch(), "CLOSE c"] if is_held else ["ROLLBACK"]


def script(random):
    split = random.choice(["id < 9000", "id % 2 = 0"])
    statements = [
        f"CREATE TABLE local AS {ROWS}",
        f"CALL create_table_like('t', 'local', $$format_version '{random.choice([2, 3])}', "
        """properties '{"write.parquet.page-row-limit": "500"}'$$, 'hosted')""",
        f"INSERT INTO t SELECT * FROM local WHERE NOT {split}",
        f"INSERT INTO t SELECT * FROM local WHERE {split}"]
    for _ in range(SCRIPT_CURSORS):
        statements += cursor(random)
    return [f"first: {sql}" for sql in statements]
