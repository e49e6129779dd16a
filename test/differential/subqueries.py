"""Correlated subqueries of many forms, in each place where a query can have them."""
import plans
from twins import ORDERED

SCRIPT_QUERIES = 120

COLUMNS = "id, k, i2, i4, n12, free, f8, s, icu, v::text COLLATE libc_locale AS libc, ci, d, b, numbers"
SCHEMA = [
    f"CREATE TABLE local AS SELECT {COLUMNS} FROM facts(1, 40, {{0}})",
    "ALTER TABLE local ADD PRIMARY KEY (id)", "CREATE INDEX ON local (k)",
    f"CREATE TABLE model AS SELECT {COLUMNS.replace('free, ', '')} FROM fact",
    "CALL create_table_like('t', 'model', $$format_version '2'$$, 'hosted')",
    f"INSERT INTO t SELECT {COLUMNS.replace('free, ', '')} FROM facts(1, 90, {{0}} + 50)",
    "CREATE TABLE parent (LIKE local) PARTITION BY HASH (id)",
    *(f"CREATE TABLE part{n} PARTITION OF parent FOR VALUES WITH (MODULUS 2, REMAINDER {n})" for n in (0, 1)),
    "INSERT INTO parent TABLE local", "ANALYZE local, parent, t"]

# "o" is the outer row, and "i" a row of the lake table.
CORRELATIONS = [
    "i.k = o.k", "i.k = o.k", "o.i2 = i.i2", "i.s = o.s", "i.icu = o.icu", "i.ci = o.ci", "i.n12 = o.free", "i.f8 = o.f8",
    "i.libc = o.libc", "i.libc < o.libc",
    "i.i4 = o.i4 + 1", "i.id < o.id", "i.icu > o.icu", "i.d BETWEEN o.d - 2 AND o.d", "i.i2 IS NOT DISTINCT FROM o.i2",
    "(i.k = o.k OR o.k IS NULL)", "i.i2 = ANY (o.numbers)", "i.id <> o.id", "o.b", "i.b", "i.i4 > (SELECT min(i4) FROM t)",
    "EXISTS (SELECT FROM t j WHERE j.k = i.id AND j.i2 <> o.i2)",
    "i.id > (SELECT j.id FROM t j WHERE j.i2 = i.i2 AND j.id > o.id ORDER BY 1 LIMIT 1)"]
TABLES = [
    "t i", "t i", "t i", "t i JOIN local l ON l.id = i.k", "t i LEFT JOIN t j ON j.id = i.k AND j.i2 = o.i2",
    "local l RIGHT JOIN t i ON l.id = i.k", "local l FULL JOIN t i ON l.id = i.k AND l.i2 = o.i2",
    "(SELECT * FROM t WHERE i2 <> o.i2) i", "(SELECT * FROM t WHERE i2 = o.i2 ORDER BY id DESC LIMIT 7) i",
    "t i, generate_series(1, o.i2) g", "(SELECT * FROM t WHERE k = o.k UNION ALL SELECT * FROM t WHERE id = o.id) i"]
# All are integers.  The last ones tell apart outer values that are equal.
VALUES = ["i.id", "i.id", "i.i4", "i.id + o.i2", "length(i.s)", "7", "o.id", "o.i4", "i.id + length(o.free::text)",
          "i.id + length(o.f8::text)", "i.id + ascii(o.ci)"]
AGGREGATES = [
    "count(*)", "count(*) + o.id", "count(DISTINCT i.i2)", "max({value})", "coalesce(sum({value}), o.i2)::int",
    "count(*) FILTER (WHERE i.i4 > o.i4)", "hashtext(string_agg({value}::text, ',' ORDER BY i.{text}, i.id))",
    "hashtext(min(i.{text}))", "hashtext(max(i.{text} || o.id))",
    "percentile_disc(abs(o.i2) / 3.0) WITHIN GROUP (ORDER BY i.id)", "avg(i.id::float8)::int"]
LIMITS = ["", "", "LIMIT 1", "LIMIT 3", "LIMIT 2 OFFSET 1", "OFFSET 2", "LIMIT $1", "LIMIT 0", "LIMIT ALL", "LIMIT abs(o.i2)"]

# Subqueries whose rows have a total order, and those with at most one row
LISTS = [
    "SELECT {value} AS v {rows} ORDER BY i.id {direction} {limit}",
    "SELECT {value} AS v {rows} ORDER BY i.{text} {direction}, i.id {limit}",
    "SELECT hashtext(x::text) AS v FROM (SELECT o.k, o.id, {value} AS w {rows} ORDER BY o.i2, i.id {direction} {limit}) x",
    "SELECT DISTINCT i.i4 AS v {rows} ORDER BY 1 {direction} {limit}",
    "SELECT DISTINCT ON (i.i2) {value} AS v {rows} ORDER BY i.i2, i.id {direction} {limit}",
    "SELECT {aggregate} AS v {rows} GROUP BY i.i2 ORDER BY count(*), i.i2 {direction} {limit}",
    "SELECT {aggregate} AS v {rows} GROUP BY i.k HAVING max(i.id) > o.id ORDER BY i.k {limit}",
    "SELECT (rank() OVER (PARTITION BY i.b ORDER BY i.i4))::int AS v {rows} ORDER BY i.id, 1 {limit}",
    "SELECT i.i2::int AS v {rows} EXCEPT SELECT j.i2 FROM t j WHERE j.k = o.k ORDER BY 1 {limit}"]
SCALARS = [
    "SELECT {aggregate} AS v {rows}", "SELECT {aggregate} AS v {rows}", "SELECT {aggregate} AS v {rows} HAVING count(*) > 2",
    "SELECT {aggregate} AS v {rows} AND i.k = o.k GROUP BY i.k", "SELECT {aggregate} AS v {rows} AND o.ci = i.ci GROUP BY i.ci",
    "SELECT {value} AS v {rows} ORDER BY i.id {direction} LIMIT 1",
    "SELECT {value} AS v {rows} ORDER BY i.{text} {direction}, i.id LIMIT 1",
    "SELECT hashtext(json_agg(x)::text) AS v FROM ({list}) x"]
EXPRESSIONS = [
    "({scalar})", "({scalar})", "hashtext(ARRAY({list})::text)", "(EXISTS (SELECT 1 / 0 {rows}))::int",
    "(EXISTS ({list}))::int", "(o.i4 IN ({list}))::int", "(o.id > ALL ({list}))::int",
    "CASE WHEN o.i2 > 0 THEN ({scalar}) ELSE 1 END", "coalesce(o.i4, ({scalar}))",
    # These fail for some rows, or would without their guard.
    "(SELECT i.id FROM t i WHERE i.k = o.k)", "(SELECT (9 / count(*))::int FROM t i WHERE i.k = o.k AND i.id > o.id)",
    "CASE WHEN o.i2 + 0 <> 0 THEN (SELECT i.id / o.i2 {rows} ORDER BY i.id LIMIT 1) END"]
OUTER = ["local o", "local o", "parent o", "(SELECT t.*, n12 AS free FROM t) o", "(SELECT * FROM local ORDER BY i4, id LIMIT 20) o",
         "(SELECT x.*, y.id AS other FROM local y LEFT JOIN local x ON x.id = y.k) o"]
QUERIES = [
    "SELECT o.id, {e} FROM {outer}", "SELECT o.id, {e}, {f} FROM {outer}",
    "SELECT o.id FROM {outer} WHERE {e} % 2 = 0", "SELECT o.id, {f} FROM {outer} WHERE o.b OR {e} % 2 = 0",
    "SELECT count(v), max(v) FROM (SELECT {e} AS v FROM {outer}) s", "SELECT {e}, count(*) FROM {outer} GROUP BY 1",
    "SELECT o.b, max({e}) FILTER (WHERE o.i2 > 0) FROM {outer} GROUP BY 1",
    "SELECT o.b, count(DISTINCT {e}), max({f}) FROM {outer} GROUP BY ROLLUP (o.b)",
    "SELECT {safe}, o.b, count(*) FROM {outer} GROUP BY CUBE (1, 2)",
    "SELECT max({e}) OVER (PARTITION BY o.b) FROM {outer}",
    "SELECT * FROM (SELECT {safe}, row_number() OVER (ORDER BY o.id) AS n FROM local o) s WHERE n < 6",
    "SELECT o.id, x.v FROM {outer}, LATERAL ({list}) x WHERE x.v > 3",
    "SELECT o.id, {e} FROM local o GROUP BY o.id HAVING count(*) > 0",
    "SELECT o.id, p.id FROM {outer} LEFT JOIN t p ON p.id = o.k AND p.id > {safe}",
    "SELECT o.id, p.id FROM {outer} JOIN t p ON p.id = {safe}",
    f"SELECT o.id, {{safe}} FROM local o ORDER BY o.i4, o.id LIMIT 9 OFFSET 2 {ORDERED}",
    "SELECT id AS a, v AS b FROM (SELECT o.id, {safe} AS v FROM local o ORDER BY o.id LIMIT 30) s",
    f"SELECT o.id FROM local o WHERE {{safe}} % 2 = 0 ORDER BY o.id LIMIT 5 {ORDERED}",
    "SELECT o.id, x.v FROM {outer}, LATERAL ({list}) x", "SELECT o.id, x FROM {outer} LEFT JOIN LATERAL ({list}) x ON x.v > 3",
    "SELECT o.id, x.v, y.v FROM local o LEFT JOIN LATERAL ({scalar}) x ON true LEFT JOIN LATERAL ({other}) y ON true "
    f"ORDER BY o.id LIMIT 11 {ORDERED}",
    "WITH c AS MATERIALIZED (SELECT o.id, {e} AS v FROM {outer}) SELECT * FROM c UNION ALL SELECT * FROM c"]
# A page of a join of local tables.  With INDEX_LOOPS, an index supplies the order and the plan stops early.
PAGES = [
    "SELECT o.id, p.id, x.v FROM local o JOIN local p ON p.id = o.k LEFT JOIN LATERAL ({scalar}) x ON true ORDER BY o.id",
    "SELECT p.id, o.id, x.v FROM local p JOIN local o ON o.id = p.k LEFT JOIN LATERAL ({scalar}) x ON true ORDER BY p.id",
    "SELECT p.id, x.v FROM local p JOIN local o ON o.k = p.id LEFT JOIN LATERAL ({list}) x ON true ORDER BY p.id DESC, x.v",
    "SELECT p.id, x.v, y.n FROM local p JOIN local o ON o.id = p.k LEFT JOIN LATERAL ({scalar}) x ON x.v > 3 "
    "LEFT JOIN LATERAL (SELECT count(*) AS n FROM t i WHERE i.k = p.id AND i.i2 <> o.i2) y ON true ORDER BY p.id"]
INDEX_LOOPS = ["enable_hashjoin = off", "enable_mergejoin = off", "enable_seqscan = off", "enable_bitmapscan = off"]


def parts(random):
    """Returns the pieces of one subquery."""
    where = " AND ".join(random.sample(CORRELATIONS, random.choice([1, 1, 2])))
    result = {"rows": f"FROM {random.choice(TABLES)} WHERE {where}", "value": f"({random.choice(VALUES)})",
              "direction": random.choice(["", "DESC"]), "limit": random.choice(LIMITS),
              "text": random.choice(["icu", "libc"])}
    for name, choices in ("aggregate", AGGREGATES), ("list", LISTS), ("scalar", SCALARS):
        result[name] = random.choice(choices).format(**result)
    return result


def line(random):
    def expression(choices):
        return random.choice(choices).format(**parts(random))

    sql = random.choice(QUERIES).format(
        outer=random.choice(OUTER), e=expression(EXPRESSIONS), f=expression(EXPRESSIONS[:-3]),
        safe=expression(EXPRESSIONS[:-3]), other=parts(random)["scalar"], **parts(random))
    settings = ["jit = off", f"plan_cache_mode = force_{random.choice(['generic', 'custom'])}_plan",
                *random.choice([[], plans.EXPENSIVE_ROWS]), *random.choice([[], [], [], ["work_mem = 64"], plans.PARALLEL])]
    if random.random() < 0.15:
        sql = f"{random.choice(PAGES).format(**parts(random))} LIMIT {random.choice([3, 11, 30])} {ORDERED}"
        settings += INDEX_LOOPS
    return ("query: " + "".join(f"SET LOCAL {setting}; " for setting in settings) +
            f"PREPARE correlated (int) AS {sql}; EXECUTE correlated ({random.choice([2, 2, 'NULL'])})")


def script(random):
    seed = random.randrange(1000)
    return ([f"first: {sql.format(seed)}" for sql in SCHEMA] + [line(random) for _ in range(SCRIPT_QUERIES * 3 // 4)] +
            ["first: BEGIN", "first: DELETE FROM t WHERE id % 7 = 0", "first: UPDATE t SET k = id WHERE id % 5 = 0"] +
            [line(random) for _ in range(SCRIPT_QUERIES // 4)] + ["first: COMMIT"])
