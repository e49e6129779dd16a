"""Runs of commits, which lake.changes plans together, and runs of equal keys, which GROUP BY looks up once."""
import json

COMMITS = 24
KEYS = ["run", "nullif(run % 400, 7)", "s", "run / 2", "f", "id % 2"]
ROW = '_change_type, _commit_snapshot_id, "row"::text'

# A single commit is too short for a run, so its changes are planned in the other way.
COMPARE_WITH_SINGLE_COMMITS = """DO $$ BEGIN ASSERT NOT EXISTS (
    WITH together AS (SELECT {row} FROM lake.changes(NULL::t, obj_description('v0'::regclass)::bigint) c WHERE {0}),
    single AS (SELECT {row} FROM lake.snapshots('t') s, lake.changes(NULL::t, s.parent_id, s.snapshot_id) c
               WHERE s.parent_id IS NOT NULL AND {0})
    (TABLE together EXCEPT ALL TABLE single) UNION ALL (TABLE single EXCEPT ALL TABLE together));
    END $$""".replace("\n", "")


def rows(first, count, length):
    return (f"SELECT g AS id, g / {length} AS run, 's' || g / {2 * length} AS s, "
            f"nullif(g / {length} % 500, 0)::float8 AS f FROM generate_series({first}, {first + count - 1}) g")


def commit(random, number):
    """Most commits only add files.  The others end a run."""
    key = random.choice([random.randrange(9000), 10000 + 10 * random.randrange(number + 1)])
    return random.choices([
        f"first: INSERT INTO t {rows(10000 + 10 * number, 3, 2)}",
        f"first: DELETE FROM t WHERE id BETWEEN {key} AND {key + random.randrange(3)}",
        f"first: UPDATE t SET f = {number} WHERE id = {key}",
        "first lake: SELECT FROM lake.rewrite_data_files('t')"], [12, 6, 6, 1])[0]


def script(random):
    properties = {"write.delete.granularity": random.choice(["file", "partition"])}
    options = f"format_version '{random.choice([2, 2, 3])}', properties '{json.dumps(properties)}'"
    lines = [f"first: CREATE TABLE local AS {rows(0, 9000, random.choice([2, 3, 7]))}",
             f"first: CALL create_table_like('t', 'local', $${options}$$, 'hosted')",
             "first: INSERT INTO t TABLE local"]
    for number in range(COMMITS):
        if number % 8 == 0:
            lines.append(f"first: CALL save_version('t', 'v{number}')")
        lines.append(commit(random, number))
    for version in range(0, COMMITS, 8):
        lines.append(f"first: SELECT * FROM changes_since(NULL::t, 'v{version}')")
    for condition in "true", f'("row").id {random.choice(["=", "<", ">="])} {10000 + 10 * random.randrange(COMMITS)}':
        lines.append(f"first lake: {COMPARE_WITH_SINGLE_COMMITS.format(condition, row=ROW)}")
    for _ in range(6):
        keys = ", ".join(random.sample(KEYS, random.randint(1, 2)))
        lines.append(f"query: SET LOCAL work_mem = '{random.choice(['64kB', '4MB'])}'; "
                     f"SELECT {keys}, count(*), sum(id), min(s) FROM t GROUP BY {keys}")
    return lines
