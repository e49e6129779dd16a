"""Compares the mirror m_lake with its source and with the twin that untiered.sql maintains."""
import json
from collections import Counter

import twins

HOT_DAYS = 20       # No valid policy or partition of a script makes younger rows cold,
KEPT_DAYS = 400     # and keep_lake is never shorter than this.


def query(condition="true"):
    """One statement that reads all three tables."""
    return " UNION ALL ".join(
        f"SELECT '{table}', at > ago({HOT_DAYS}), at < ago({KEPT_DAYS}), to_jsonb(r) FROM {table} r WHERE {condition}"
        for table in ("m_lake", "m", "m_twin"))


def check(rows, has_key, has_retention):
    """Checks the result of query(), and returns the number of cold rows."""
    rows = [(*row[:3], json.loads(row[3])) for row in rows]
    # The mirror also has the columns that were dropped from the source.
    columns = next((values.keys() - {"sign"} for table, *_, values in rows if table == "m_twin"), {"id", "at"})
    mirror, source, twin, young, expired = Counter(), Counter(), Counter(), set(), set()
    for table, is_young, is_old, values in rows:
        row = tuple((name, values.get(name, "no such column")) for name in sorted(columns))
        {"m_lake": mirror, "m": source, "m_twin": twin}[table][row] += values.get("sign", 1)
        if is_young != "f":
            young.add(row)
        if is_old == "t" and has_retention:
            expired.add(row)
    # In REPEATABLE READ, a heap table too shows a key twice if it was deleted concurrently and inserted again.
    keys, hot_keys = (Counter((dict(row)["id"], dict(row)["at"]) for row in table.elements()) for table in (mirror, source))
    for problem, found in (
            ("the mirror has lost rows", (twin - mirror).keys() - expired),
            ("the mirror has extra rows", mirror - twin),
            ("the mirror lacks hot rows", source - mirror),
            ("recent rows have left the source", (mirror - source).keys() & young),
            ("the mirror has a key twice", [key for key in keys if has_key and keys[key] > max(1, hot_keys[key])])):
        if found:
            raise twins.Failure(problem, "\n".join(sorted(map(str, found))[:4]))
    return sum((mirror - source).values())
