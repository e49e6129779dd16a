"""Query templates for plan shapes that the grammar of analytics.py does not produce.

{a}, {b} and {c} stand for tables, {key} for a join column, and {join} and {outer} for types of join.
"""
import re

KEYS = ["id", "id", "k", "k", "i4", "name", "s", "n12", "d", "u"]
OUTER_JOINS = ["LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"]

TEXT = """
-- Whole rows, system columns and no columns
SELECT x, y.id FROM {a} x {join} {b} y USING ({key});
SELECT count(y), count(DISTINCT x), count(*) FILTER (WHERE y IS NULL) FROM {a} x {join} {b} y USING ({key});
SELECT x, count(*) FROM {a} x GROUP BY x;
SELECT x.tableoid::regclass, count(y.tableoid) FROM parent x {join} plain y USING ({key}) GROUP BY 1;
SELECT count(x.ctid), count(y.id) FROM local x {join} {b} y USING ({key});
SELECT FROM {a} x {join} {b} y USING ({key});
SELECT 1 FROM {a} HAVING count(*) > 3;
SELECT 1 FROM {a} HAVING true;
SELECT x.id, x.s, x.n12, count(y.i4) FROM local x {join} {b} y USING ({key}) GROUP BY x.id;

-- Joins on arrays and patterns
SELECT x.id, y.id FROM {a} x {join} {b} y ON {member};
SELECT x.id, y.id FROM {a} x {join} {b} y ON {member} AND x.b = y.b;
SELECT x.id FROM {a} x WHERE {exists} (SELECT FROM {b} y WHERE {member});
SELECT x.id, count(y.id) FROM {a} x {join} {b} y ON {pattern} GROUP BY 1;
SELECT x.id FROM {a} x WHERE {exists} (SELECT FROM {b} y WHERE {pattern});

-- Placeholders and reordered outer joins
SELECT x.id, y.one, y.v, z.id FROM {a} x {outer} (SELECT {key}, 1 AS one, coalesce(i2, 0) AS v FROM {b}) y
    USING ({key}) {join} {c} z ON z.id = y.v;
SELECT y.v, count(y.one), sum(x.i4) FROM {a} x {outer}
    (SELECT p.{key}, 1 AS one, coalesce(p.i2, q.i2) AS v FROM {b} p {join} {c} q USING (id)) y
    USING ({key}) GROUP BY 1;
SELECT x.id, y.id, z.id, z.s FROM {a} x LEFT JOIN {b} y ON x.{key} = y.{key} LEFT JOIN {c} z ON y.k = z.id;
SELECT x.id, y.i4 + z.i4 FROM {a} x LEFT JOIN ({b} y LEFT JOIN {c} z ON y.k = z.id) ON x.{key} = y.{key}
    WHERE coalesce(z.i2, y.i2, 0) >= 0;
SELECT x.id, y.id FROM {a} x {outer} {b} y USING ({key}) WHERE y.i4 IS NULL OR x.i4 IS NULL;
SELECT x.id, y.s FROM {a} x LEFT JOIN {b} y ON x.{key} = y.{key} WHERE y.{key} IS NULL;
SELECT x.id, y.id, z.s FROM {a} x LEFT JOIN {b} y ON x.{key} = y.{key} LEFT JOIN {c} z ON x.k = z.id
    WHERE y.{key} IS NULL AND z.i2 IS DISTINCT FROM y.i2;
SELECT k, count(*) FROM {a} x FULL JOIN {b} y USING (k) {join} (SELECT id AS k FROM {c}) z USING (k) GROUP BY k;
SELECT x.id, y.* FROM {a} x LEFT JOIN LATERAL
    (SELECT x.i2 AS passed, p.id, q.s FROM {b} p {join} {c} q USING ({key}) WHERE p.k = x.k) y ON true;
SELECT x.id, y.id, z.v FROM {a} x {join} {b} y USING ({key})
    LEFT JOIN LATERAL (SELECT coalesce(x.i2, y.i2) AS v, id FROM {c}) z ON z.id = y.k;
SELECT x.id, y.v FROM {a} x {outer} (SELECT {key}, (SELECT max(id) FROM {c} z WHERE z.i2 = w.i2) AS v FROM {b} w) y
    USING ({key}) WHERE y.v IS NULL OR y.v > 5;

-- Redundant keys, constant conditions and initplans
SELECT i2, b, count(*) FROM {a} WHERE i2 = 1 GROUP BY i2, b, i2;
SELECT i2, sum(i4) FROM {a} WHERE i2 = 1 GROUP BY i2;
SELECT DISTINCT i2, i2, 5 FROM {a} WHERE i2 = 1;
SELECT 7, count(*) FROM {a} WHERE i4 > 100 GROUP BY 1;
SELECT x.id, y.id FROM {a} x {join} {b} y ON x.{key} = y.{key} AND x.i2 = y.i2 WHERE x.i2 = 1;
SELECT x.id, y.id FROM {a} x {join} {b} y ON x.{key} = y.{key} AND EXISTS (SELECT FROM {c});
SELECT x.id, y.id FROM {a} x {join} {b} y ON x.{key} = y.{key} WHERE (SELECT count(*) FROM {c}) > 22;
SELECT b, sum(i4 + (SELECT max(i2) FROM {b})) FROM {a} GROUP BY b HAVING count(*) > (SELECT min(id) FROM {c});
SELECT b, count(*) FROM {a} GROUP BY b HAVING EXISTS (SELECT FROM {b});
SELECT x.id, y.id FROM {a} x {join} {b} y ON x.id = y.k + (SELECT min(i2) FROM {c});

-- Subplans in the expressions of a vector node
SELECT x.id, y.id FROM {a} x {join} {b} y ON x.id = (SELECT count(*) FROM {c} z WHERE z.{key} = y.{key});
SELECT x.id, y.id FROM {a} x {join} {b} y ON x.{key} = y.{key} AND x.i4 + y.i2 NOT IN (SELECT id FROM {c} WHERE b);
SELECT x.id, y.id FROM {a} x {join} {b} y ON x.{key} = y.{key} AND (x.b OR EXISTS (SELECT FROM {c} z WHERE z.id = y.k));
SELECT (SELECT max(id) FROM {b} y WHERE y.i2 = x.i2), sum((SELECT count(*) FROM {c} z WHERE z.k = x.k))
    FROM {a} x GROUP BY 1;
SELECT i2, (SELECT count(*) FROM {b} y WHERE y.id < sum(x.qty)) FROM {a} x GROUP BY i2
    HAVING max(k) IN (SELECT id FROM {c} WHERE i2 <> x.i2);
SELECT count(*) FILTER (WHERE b OR EXISTS (SELECT FROM {b} y WHERE y.{key} = x.{key})) FROM {a} x;

-- Rescans, with parameters in each part of a node
SELECT g, s.* FROM generate_series(0, 3) g, LATERAL
    (SELECT count(*), sum(y.i4 * g), count(DISTINCT x.i2 + g) FROM {a} x {join} {b} y ON x.id = y.k + g) s;
SELECT g, s.* FROM generate_series(0, 3) g, LATERAL
    (SELECT x.i2 + g, count(*) FROM {a} x {join} {b} y ON x.{key} = y.{key} AND x.i4 > y.i2 + g
     GROUP BY 1 HAVING count(*) > g) s;
SELECT g, (SELECT sum(x.id + z.id) FROM (SELECT * FROM {a} WHERE id % 4 = g) x {join} {b} y USING ({key})
    {join} {c} z ON z.id = y.id) FROM generate_series(0, 4) g;
SELECT g, (SELECT sum(x.id + y.top) FROM {a} x JOIN (SELECT {key}, max(id) AS top FROM {b} GROUP BY 1) y USING ({key})
    WHERE x.id BETWEEN g * 5 AND g * 5 + 3) FROM generate_series(0, 5) g;
SELECT g, EXISTS (SELECT FROM {a} x {join} {b} y USING ({key}) WHERE coalesce(x.id, y.id) = g OFFSET 0)
    FROM generate_series(0, 9) g;
SELECT g, (SELECT count(y.s) FROM parent x {join} {b} y USING ({key}) WHERE x.id = g * 4) FROM generate_series(0, 7) g;
SELECT g, (SELECT sum(i4 + (SELECT max(id) FROM {b} WHERE i2 = g)) FROM {a}) FROM generate_series(-1, 2) g;
SELECT g, (SELECT count(*) FROM {a} x {join} {b} y
    ON x.id = y.id + (SELECT count(*) FROM {c} WHERE i2 = g)) FROM generate_series(-1, 2) g;
SELECT g, s.* FROM generate_series(0, 2) g LEFT JOIN
    (SELECT x.i2, count(*) FROM {a} x {join} {b} y USING ({key}) JOIN {c} z ON z.id = y.id GROUP BY 1) s ON s.i2 < g;
WITH RECURSIVE r(id, depth) AS (SELECT id, 0 FROM {a} WHERE id < 4 UNION
    SELECT y.k::int, depth + 1 FROM r JOIN {b} y USING (id) WHERE depth < 4) TABLE r;

-- Moving aggregates
SELECT id, count(*) OVER w, sum(n12) OVER w, avg(f8) OVER w, min(i4) OVER w FROM {a} WINDOW w AS ({range});
SELECT id, sum(f8) OVER w, max(s) OVER w FROM {a} WINDOW w AS (PARTITION BY b {range});
SELECT id, sum(f8 / 3) OVER w, avg(f8 / 7) OVER w FROM {a} WINDOW w AS (ORDER BY id, f8 ROWS 3 PRECEDING);

-- Dashboards: ratios, filter values, pagination and star joins
SELECT b, sum(n12 / nullif(k, 0) * 100), trim_scale(max(n12 / nullif(k, 0))), sum(round(n12 / nullif(k, 0), 2)),
    avg(n12 / nullif(k, 0)) FILTER (WHERE i2 > 0) FROM large GROUP BY 1;
SELECT i4, avg(CASE WHEN i2 = 0 THEN wide38 ELSE n15 / i2 END), trim_scale(min(coalesce(n5 / nullif(n12, 0), 0)))
    FROM {a} GROUP BY 1;
SELECT id FROM large ORDER BY n12 / nullif(k, 0) DESC NULLS LAST, id LIMIT 7;
SELECT DISTINCT {key} FROM large ORDER BY 1 LIMIT 20;
SELECT k, id FROM large WHERE (k, id) > (40, 1000) ORDER BY k, id LIMIT 20;
SELECT id FROM large WHERE (k, i2) IN ((1, 0), (2, 1), (3, 2), (3, -1), (5, 0), (8, 1), (13, 2), (21, 0), (34, 1),
    (55, 2), (89, 0), (144, 1), (233, 2), (377, 0), (610, 1), (987, 2), (4, NULL));
SELECT x.id, round(x.n12 / 1.19, 2), y.tz::date FROM large x {join} local y ON x.i4 = y.id
    ORDER BY x.{key}, 1, 2, 3 LIMIT 5;
SELECT y.s, z.b, count(*), sum(x.n12 * (1 - x.n5)) FROM large x {join} local y ON x.i4 = y.id
    JOIN large_local z ON x.k = z.id WHERE z.i2 > 0 GROUP BY 1, 2;

-- Other nodes above and below
SELECT i2, generate_series(1, count(*) % 3), rank() OVER (ORDER BY sum(i4)) FROM {a} GROUP BY i2;
SELECT generate_series(1, i2) AS g, count(*) FROM {a} GROUP BY g;
SELECT DISTINCT count(*) OVER (PARTITION BY x.b), y.i2 FROM {a} x {join} {b} y USING ({key});
SELECT DISTINCT count(*), max(i2) FROM {a} GROUP BY {key};
SELECT DISTINCT generate_series(1, i2) FROM {a};
SELECT id, s FROM {a} ORDER BY i4 * 1.5 DESC, id LIMIT 5 OFFSET 2;
SELECT x.id, y.id FROM large x {join} {b} y ON x.k = y.id ORDER BY x.{key} DESC, x.id, y.id LIMIT 9;
SELECT x.id, y.id FROM {a} x {join} {b} y USING ({key}) ORDER BY x.i4, y.s, x.id, y.id LIMIT 2;
SELECT DISTINCT b, i2 FROM {a} ORDER BY i2 DESC, b LIMIT 4;
SELECT i2 FROM {a} GROUP BY i2 ORDER BY sum(i4), i2 LIMIT 3;
SELECT volatile_identity(x.id), y.id FROM {a} x {join} {b} y USING ({key}) ORDER BY x.id, y.id LIMIT 7;
SELECT i2, count(*) FROM {a} GROUP BY 1 UNION SELECT x.i2, y.k FROM {b} x {join} {c} y USING ({key});
SELECT DISTINCT i2 FROM {a} EXCEPT ALL SELECT x.i2 FROM {b} x {join} {c} y USING ({key});
SELECT n, count(*), sum(z.id) FROM (SELECT count(*) AS n FROM {a} GROUP BY i2 UNION ALL SELECT i4 FROM {b}
    UNION ALL SELECT 3) s {join} {c} z ON z.id = n GROUP BY n;
SELECT x.b, y.i2, grouping(x.b), count(*) FROM {a} x {join} {b} y USING ({key}) GROUP BY CUBE (x.b, y.i2);
SELECT x.id FROM {a} x WHERE (x.i2, x.{key}) IN (SELECT y.i2, z.{key} FROM {b} y {join} {c} z USING (id));
SELECT x.id, y.id FROM {a} x, {b} y WHERE (x.id, y.id) IN (SELECT id, k FROM {c});
SELECT x.id, count(y.s), avg(y.n12) FROM parent x {join} parent y USING (id) GROUP BY x.id;
SELECT x.b, count(y.s), avg(y.i8) FROM parent x {join} parent y USING (id) GROUP BY x.b;
SELECT x, y.i2 FROM parent x {join} parent y USING (id) WHERE x.id > 11 OR x.id IS NULL;
SELECT x.id FROM parent x WHERE NOT EXISTS (SELECT FROM parent y WHERE y.id = x.id AND y.b);
SELECT x.i2, y.v, count(*) FROM parent x {outer} (SELECT id, 1 AS v FROM parent WHERE b) y USING (id) GROUP BY 1, 2;
SELECT ARRAY[x.i2], max(ARRAY[y.i4]), min(x.ts - y.ts), sum(x.tm - y.tm) FROM {a} x {join} {b} y
    ON ARRAY[x.{key}] = ARRAY[y.{key}] GROUP BY 1;
"""

# These exceed a small hash memory.
SPILLING_TEXT = """
SELECT count(DISTINCT {key}), count(DISTINCT name), sum(DISTINCT cost), avg(DISTINCT k) FILTER (WHERE b) FROM large;
SELECT i2, count(DISTINCT {key}), count(DISTINCT u), sum(DISTINCT id), max(s) FROM large GROUP BY 1;
SELECT k, count(DISTINCT {key}), sum(wide38), min(name), var_pop(n12) FROM large GROUP BY 1;
SELECT g, s.* FROM generate_series(0, 2) g, LATERAL
    (SELECT k + g, count(DISTINCT {key}) FROM large WHERE id % 3 <> g GROUP BY 1) s;
SELECT g, (SELECT count(x.s) + count(y.u) FROM large x {join} large y ON x.id = y.k AND y.id % 3 <> g)
    FROM generate_series(0, 2) g;
SELECT g, EXISTS (SELECT FROM large x {join} large y USING (name) WHERE coalesce(x.id, y.id) = g * 3000 OFFSET 0)
    FROM generate_series(0, 2) g;
WITH c AS MATERIALIZED (SELECT id, k, name, s, wide38 FROM large)
    SELECT x.id, x.s, y.wide38 FROM c x {join} c y ON x.id = y.k;
SELECT id, name FROM large WHERE k NOT IN (SELECT id * 2 FROM large);
SELECT id, (SELECT sum(cost) FROM large y WHERE y.k = x.id) FROM large x WHERE id % 50 = 0;
SELECT k, name, grouping(k, name), count(*), sum(cost), count(DISTINCT {key}) FROM large GROUP BY CUBE (k, name);
SELECT {key}, percentile_cont(0.25) WITHIN GROUP (ORDER BY k), string_agg(name, '' ORDER BY name) FROM large GROUP BY 1;
SELECT id, s, sum(cost) OVER (PARTITION BY b), rank() OVER (PARTITION BY b ORDER BY s, {key}), count(*) OVER ()
    FROM large;
SELECT name, u FROM large EXCEPT SELECT name, u FROM large WHERE id % 3 = 0;
SELECT x.id, y.name FROM {few} x {join} large y ON y.id BETWEEN x.id * 100 AND x.id * 100 + x.k AND x.key = y.i2;
SELECT y.id, x.id FROM large y LEFT JOIN {few} x ON x.id = y.k OR x.k = y.id;
SELECT id, count(*) OVER w, sum(cost) OVER w FROM large WINDOW w AS ({range});
SELECT count(*) FROM large GROUP BY {key}, k ORDER BY 1 DESC LIMIT 5;
SELECT k, i2, count({key}), sum(cost) FROM large GROUP BY 1, 2 ORDER BY 3 DESC, 1, 2 LIMIT 12;
SELECT k, i2, count(DISTINCT {key}) FROM large GROUP BY 1, 2 ORDER BY 3 DESC, 1, 2 LIMIT 3;
SELECT DISTINCT ON (k) id, s, name FROM large ORDER BY k, {order} DESC, id;

-- Text in a locale, with enough comparisons for its weights to be used, and joins on arrays
SELECT k, min({text}), max({text}) FROM large, generate_series(1, 3) g GROUP BY k;
SELECT id, g, rank() OVER (ORDER BY {text}) FROM large, generate_series(1, 2) g;
SELECT id, g, sum(k) OVER (PARTITION BY {text} ORDER BY id) FROM large, generate_series(1, 2) g;
SELECT DISTINCT ON ({text}) id, g FROM large, generate_series(1, 2) g ORDER BY {text}, id, g;
SELECT k, count(*) FILTER (WHERE {text} < s || g), count(*) FILTER (WHERE {text} >= 'b')
    FROM large, generate_series(1, 3) g GROUP BY k;
SELECT x.id, count(y.id) FROM large x LEFT JOIN changed y ON {member} GROUP BY 1;
SELECT x.id FROM changed x WHERE {exists} (SELECT FROM large y WHERE {member});

-- The first rows of each key, prefetched or from the rescan cache
SELECT g, y.* FROM generate_series(-9, 99) g LEFT JOIN LATERAL
    (SELECT id, s FROM large WHERE i4 = g % 20 ORDER BY {order}, id LIMIT 2) y ON true;
SELECT g, (SELECT id FROM large WHERE i2 = g % 4 AND qty = g % 9 AND b ORDER BY {order}, id LIMIT 1)
    FROM generate_series(-50, 99) g;
SELECT g, (SELECT id FROM large WHERE i2 = g % 4 AND k < g * 9 ORDER BY {order}, id LIMIT 1 OFFSET g / 70)
    FROM generate_series(0, 99) g;

-- The same for the keys of a lake table
SELECT x.id, y.* FROM large x LEFT JOIN LATERAL
    (SELECT id, s FROM large WHERE {key} = x.{key} ORDER BY {order}, id LIMIT 1) y ON true WHERE x.id < 90;
SELECT x.i2, sum(y.id) FROM large x, LATERAL
    (SELECT id FROM large WHERE {key} = x.{key} AND i2 = x.i2 ORDER BY {order}, id LIMIT 3) y WHERE x.id < 90 GROUP BY 1;

-- One key exceeds it alone.  The planner builds on that side, because it expects almost no rows.
SELECT x.id + y.id, x.k, y.name FROM {few} x {join} {skewed} y ON {match};
SELECT x.id + y.id, x.k, y.name FROM {few} x {outer} {skewed} y ON {match};
SELECT * FROM {few} x WHERE {exists} (SELECT FROM {skewed} y WHERE {match});
SELECT * FROM {skewed} y WHERE {exists} (SELECT FROM {few} x WHERE {match});
"""
FEW = "(SELECT id, k, nullif(id % 4, 3) AS key FROM changed)"
SKEWED = """(SELECT id, name, s, CASE WHEN id % 10 < {} THEN 1 ELSE k END AS key FROM large
    WHERE id + 0 = id AND id * 1 = id)"""
ORDERS = ["id", "k", "wide8", "n12", "wide38", "f4", "f8", "d", "tz", "name", "b"]
OFFSETS = {"k": "3", "i2": "1", "wide8": "4294967297", "f8": "0.5", "f4": "1", "d": "'2 days'", "ts": "'1 month'",
           "tz": "'1 day'", "tm": "'4 hours'"}
RANGES = ["{0} PRECEDING", "BETWEEN {0} PRECEDING AND '0' PRECEDING", "BETWEEN UNBOUNDED PRECEDING AND {0} PRECEDING",
          "BETWEEN {0} PRECEDING AND {0} PRECEDING"]
DIRECTIONS = ["", " DESC", " NULLS FIRST", " DESC NULLS LAST"]
MATCHES = ["x.key = y.key", "x.key = y.key AND y.id % 97 = x.id", "x.key = y.key AND y.id > x.id * 200"]

MEMBERS = ["{}.i4 = ANY ({}.numbers)", "{}.i8 = ANY ({}.numbers)", "{}.s = ANY ({}.tags)", "{}.ci = ANY ({}.tags)",
           "{}.icu = ANY ({}.tags)", "{}.s COLLATE libc_locale = ANY ({}.tags)"]
PATTERNS = ["{}.s LIKE {}.v || '%'", "{}.icu ILIKE '_' || {}.s", "{}.s NOT LIKE {}.s", "{}.name ~ {}.i2::text",
            "{}.icu LIKE {}.v || '%'", "{}.icu ~* {}.ch", "{}.s COLLATE libc_locale LIKE '%' || {}.v",
            "{}.s COLLATE libc_locale ILIKE {}.v || '%'", "{}.s COLLATE libc_locale ~* {}.ch"]
TEXTS = ["(s || k % 97 || v || g)", "(v || ' ' || u || g)", "(tag || i2 * g)"]
COLLATIONS = ['"en-x-icu"', '"da-x-icu"', "libc_locale", "libc_locale"]

TEMPLATES, SPILLING = (re.sub("--.*", "", text).split(";")[:-1] for text in (TEXT, SPILLING_TEXT))


def query(random, templates, tables):
    column, direction = random.choice(list(OFFSETS)), random.choice(DIRECTIONS)
    return " ".join(random.choice(templates).format(
        **{name: random.choice(tables) for name in "abc"}, key=random.choice(KEYS),
        join=random.choice(["JOIN"] * 3 + OUTER_JOINS), outer=random.choice(OUTER_JOINS),
        range=f"ORDER BY {column}{direction} RANGE {random.choice(RANGES).format(OFFSETS[column])}",
        order=random.choice(ORDERS) + direction,
        few=FEW, skewed=SKEWED.format(random.choice([7, 10])), match=random.choice(MATCHES),
        member=random.choice(MEMBERS).format(*random.sample("xy", 2)),
        pattern=random.choice(PATTERNS).format(*random.sample("xy", 2)),
        text=f"{random.choice(TEXTS)} COLLATE {random.choice(COLLATIONS)}",
        exists=random.choice(["EXISTS", "NOT EXISTS"])).split())
