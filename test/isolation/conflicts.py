"""The commit conflict matrix, and its test.

    conflicts.py write STRIDE           print an isolation spec
    conflicts.py check STRIDE OUTPUT    compare the spec's output with the matrix

The spec has every STRIDE-th combination of operations.

Two transactions overlap.  Each row of the matrix is an operation that commits
first, and each column is one that tries to commit second.  A cell names the
validation that rejects the second transaction:

    .   none; both commit
    C1  new data files contain rows that match its filter
    C3  a data file in which it deletes or updates rows was removed
    C4  new delete files remove rows that match its filter
    C5  new delete files apply to a data file that it removes
    C7  a data file that it removes was already removed
    P   both transactions delete or update the same row
    H   its base snapshot is not a known ancestor of the current snapshot
    U   the table was upgraded to v3, which forbids new position delete files
    -   not tested: impossible, or equivalent to the column on the left

These are Iceberg's rules, with these exceptions:

- C1, C4 and C5 are decided by the rows of small files, not by their bounds.
- Deletion vectors of one data file are merged.
- C3 and C7 do not apply to a compaction, because deletes follow their rows.
- C3 applies to DELETE even if the file was removed by another delete.
- Position deletes are compared row by row (P).  This replaces C4 under
  snapshot isolation.  It applies to DELETE at both isolation levels, so that
  no row is deleted twice.
- For the same reason, C4 applies to DELETE after equality deletes.

The matrix holds for READ COMMITTED and REPEATABLE READ.  In a SERIALIZABLE
transaction, any concurrent commit to the table is a conflict.
"""

import collections
import random
import re
import sys

from checks import check_equal, finish

# For each column of the matrix: the statement, format version and write mode.
SECOND_OPERATIONS = {
    "ins": ("insert", 2, "merge-on-read"),
    "tru": ("truncate", 2, "merge-on-read"),
    "cow": ("update", 2, "copy-on-write"),
    "cow1": ("update", 1, "copy-on-write"),
    "del2": ("delete", 2, "merge-on-read"),
    "del3": ("delete", 3, "merge-on-read"),
    "upd2": ("update", 2, "merge-on-read"),
    "upd3": ("update", 3, "merge-on-read"),
    "fcow": ("delete_file", 2, "copy-on-write"),
    "fmor": ("delete_file", 2, "merge-on-read"),
}
LEVELS = {"se": "serializable", "sn": "snapshot"}

# The columns are defined in SECOND_OPERATIONS.  "se" and "sn" are the table's
# isolation level (see LEVELS).  The rows are defined in test/support/races.sql.
TABLE = """
                      ins tru cow    cow1   del2   del3   upd2   upd3   fcow   fmor
                              se sn  se sn  se sn  se sn  se sn  se sn  se sn  se sn
append_match          .   C1  C1 .   C1 .   C1 .   -  -   C1 .   -  -   C1 .   C1 .
append_other          .   C1  .  .   .  .   .  .   -  -   .  .   -  -   .  .   .  .
cow_update            .   C1  C7 C7  C7 C7  C3 C3  -  -   C3 C3  -  -   C7 C7  C7 C7
cow_delete            .   C1  C7 C7  C7 C7  C3 C3  -  -   C3 C3  -  -   C7 C7  C7 C7
delete_file           .   .   C7 C7  C7 C7  C3 C3  -  -   C3 C3  -  -   C7 C7  C7 C7
truncate              .   .   C7 C7  C7 C7  C3 C3  -  -   C3 C3  -  -   C7 C7  C7 C7
cow_update_other      .   C1  C1 .   C1 .   C1 .   -  -   C1 .   -  -   C1 .   C1 .
cow_delete_other      .   C1  .  .   .  .   .  .   -  -   .  .   -  -   .  .   .  .
delete_other_file     .   .   .  .   .  .   .  .   -  -   .  .   -  -   .  .   .  .
mor_delete_same       .   .   C5 C5  -  -   P  P   P  P   C4 P   C4 P   C5 C5  C5 C5
mor_delete_row        .   .   C5 C5  -  -   .  .   .  .   .  .   .  .   C5 C5  C5 C5
mor_delete_other      .   .   .  .   -  -   .  .   .  .   .  .   .  .   .  .   .  .
mor_delete_both       .   .   C5 C5  -  -   .  .   .  .   .  .   .  .   C5 C5  C5 C5
mor_update_same_match .   C1  C1 C5  -  -   C1 P   C1 P   C1 P   C1 P   C1 C5  C1 C5
mor_update_same       .   C1  C5 C5  -  -   P  P   P  P   C4 P   C4 P   C1 C5  C1 C5
mor_update_row_match  .   C1  C1 C5  -  -   C1 .   C1 .   C1 .   C1 .   C1 C5  C1 C5
mor_update_row        .   C1  C5 C5  -  -   .  .   .  .   .  .   .  .   C5 C5  C5 C5
mor_update_other      .   C1  .  .   -  -   .  .   .  .   .  .   .  .   .  .   .  .
equality_delete       .   .   C5 C5  -  -   C4 C4  C4 C4  C4 C4  C4 C4  C5 C5  C4 C4
upsert                .   C1  C1 C5  -  -   C1 C4  C1 C4  C1 C4  C1 C4  C1 C5  C1 C4
compact               .   .   .  .   .  .   .  .   .  .   .  .   .  .   .  .   .  .
compact_other         .   .   .  .   .  .   .  .   .  .   .  .   .  .   .  .   .  .
overwrite             .   C1  C7 C7  C7 C7  C3 C3  C3 C3  C3 C3  C3 C3  C7 C7  C7 C7
rewrite_manifests     .   .   .  .   .  .   .  .   .  .   .  .   .  .   .  .   .  .
expire                .   .   .  .   .  .   .  .   -  -   .  .   -  -   .  .   .  .
expire_base           .   C1  .  .   .  .   .  .   -  -   .  .   -  -   .  .   .  .
expire_later          .   H   H  H   H  H   H  H   -  -   H  H   -  -   H  H   H  H
rollback              .   H   H  H   H  H   H  H   -  -   H  H   -  -   H  H   H  H
property              .   .   .  .   .  .   .  .   -  -   .  .   -  -   .  .   .  .
tag                   .   .   .  .   .  .   .  .   -  -   .  .   -  -   .  .   .  .
add_column            .   .   .  .   -  -   .  .   -  -   .  .   -  -   .  .   .  .
add_partition_field   .   .   .  .   -  -   .  .   -  -   .  .   -  -   .  .   .  .
upgrade               .   .   .  .   -  -   U  U   -  -   U  U   -  -   .  .   .  .
"""

# These also commit while the second transaction is paused before the catalog update.
# It has then built its commit on the old snapshot, and has to retry.
LATE = ["append_match", "append_other", "cow_update", "delete_file",
        "mor_delete_same", "mor_delete_row", "mor_update_row", "upsert",
        "compact", "rewrite_manifests", "expire_later", "rollback"]

STATEMENTS = {
    "insert": "INSERT INTO %s VALUES (99, 'a', 990);",
    "truncate": "TRUNCATE %s;",
    "update": "UPDATE %s SET val = val + 1000 WHERE val = 20;",
    "delete": "DELETE FROM %s WHERE val = 20;",
    "delete_file": "DELETE FROM %s WHERE val <= 30;",
}

# The initial rows and the effect of each commit, as {id: val}; None is a delete.
BASE = {i: i * 10 for i in range(1, 10)}
FIRST_EFFECTS = {
    "append_match": {10: 20},
    "append_other": {10: 100},
    "cow_update": {1: 11},
    "cow_delete": {1: None},
    "delete_file": {1: None, 2: None, 3: None},
    "truncate": dict.fromkeys(BASE),
    "cow_update_other": {4: 20},
    "cow_delete_other": {4: None},
    "delete_other_file": {4: None, 5: None, 6: None},
    "mor_delete_same": {2: None},
    "mor_delete_row": {1: None},
    "mor_delete_other": {4: None},
    "mor_delete_both": {1: None, 4: None},
    "mor_update_same_match": {2: None, 12: 20},
    "mor_update_same": {2: 21},
    "mor_update_row_match": {1: 20},
    "mor_update_row": {1: 41},
    "mor_update_other": {4: 41},
    "equality_delete": {2: None},
    "upsert": {2: 22, 11: 20},
    "overwrite": {2: None, 3: None, 4: None, 5: None, 6: None, 12: 20},
    "expire_base": {10: 100},
    "expire_later": {10: 100},
    "rollback": {1: None, 2: None, 3: None},
}
SECOND_EFFECTS = {
    "insert": {99: 990},
    "truncate": None,           # deletes all rows
    "update": {2: 1020},
    "delete": {2: None},
    "delete_file": {1: None, 2: None, 3: None},
}

SESSIONS = {"rc": "READ COMMITTED", "rr": "REPEATABLE READ",
            "ser": "SERIALIZABLE"}

Race = collections.namedtuple("Race", "first second setup cell is_late")


def read_table():
    """Parse TABLE into {first: {(column, level): cell}}; level may be ""."""
    heads, levels, *rows = TABLE.strip("\n").split("\n")
    columns = [(match.start(), match.group())
               for match in re.finditer(r"\S+", heads)]
    cells = []
    for match in re.finditer(r"\S+", rows[0][22:]):
        place = match.start() + 22
        name = [name for start, name in columns if start <= place][-1]
        cells.append((name, levels[place:place + 2].strip()))
    table = {}
    for row in rows:
        first, *values = row.split()
        assert len(values) == len(cells), row
        table[first] = dict(zip(cells, values))
    return table


def setup(column, level):
    _, version, mode = SECOND_OPERATIONS[column]
    name = "v%d_%s" % (version, "mor" if mode == "merge-on-read" else "cow")
    return name if level == "" else "%s_%s" % (name, level)


def races(stride):
    """Return a Race for every stride-th combination."""
    found = []
    for first, row in read_table().items():
        for (column, level), cell in row.items():
            if cell == "-":
                continue
            statement = SECOND_OPERATIONS[column][0]
            for second in [statement, "delete"] if column == "cow" else [statement]:
                race = Race(first, second, setup(column, level), cell, False)
                found.append(race)
                if first in LATE and level != "se":
                    # A TRUNCATE outside a transaction block takes effect at its commit.
                    found.append(race._replace(is_late=True, cell="." if column == "tru" else cell))
    # A fixed stride through the matrix could miss a column altogether.
    return random.Random(1).sample(found, len(found) // stride) if stride > 1 else found


def steps(race):
    if race.is_late:
        return f"{race.setup} hold late_{race.second} {race.first} release rows"
    return (f"{race.setup} rc_{race.second} rr_{race.second} ser_{race.second} {race.first} "
            "rc_commit rr_commit ser_commit rows")


def spec(races):
    lines = []
    for session, level in SESSIONS.items():
        lines.append(f"session {session}")
        lines += [f"step {session}_{name} {{ BEGIN ISOLATION LEVEL {level}; {sql % ('t_' + session)} }}"
                  for name, sql in STATEMENTS.items()]
        lines.append(f"step {session}_commit {{ COMMIT; }}")
    lines += ["session late", "setup { SET lakefdw.injection_point = 'before-swap'; }"]
    lines += [f"step late_{name} {{ {sql % 't_rc'} }}" for name, sql in STATEMENTS.items()]
    lines.append("session other")
    for label in sorted({race.setup for race in races}):
        version, mode, *level = label.split("_")
        lines.append("step %s { CALL create_races(%s, '%s', '%s'); }" % (
            label, version[1:], "merge-on-read" if mode == "mor" else "copy-on-write",
            LEVELS[level[0]] if level else "serializable"))
    lines += [f"step {first} {{ CALL first('{first}'); }}" for first in read_table()]
    lines += ["step hold { SELECT pg_advisory_lock(hashtext('before-swap')); }",
              "step release { SELECT pg_advisory_unlock_all(); }",
              "step rows { TABLE race_rows; }"]
    return "\n".join(lines + ["permutation " + steps(race) for race in races])


def rows_after(race, is_committed):
    """Return the expected final rows, formatted as in race_rows."""
    rows = BASE | FIRST_EFFECTS.get(race.first, {})
    if is_committed:
        # Whenever an update can commit, its target row still exists.
        effect = SECOND_EFFECTS[race.second]
        rows = {} if effect is None else rows | effect
    return " ".join("%d:%d" % (i, val) for i, val in sorted(rows.items())
                    if val is not None)


def expected_lines(race):
    """Return what notable_lines() must find."""
    lines, committed = [steps(race)], []
    if race.is_late:
        lines.append(f"late_{race.second} waits")
    for session in ["rc"] if race.is_late else SESSIONS:
        if race.cell == "." and session != "ser":
            committed.append(session)
        else:
            step = f"late_{race.second}" if race.is_late else f"{session}_commit"
            lines.append(f'{step}: ERROR:  could not serialize access to lake table '
                         f'"db.t_{session}" due to a concurrent commit')
    return lines + [f"{session}|{rows_after(race, session in committed)}" for session in SESSIONS]


def notable_lines(output):
    """Return the steps, waits, messages and final rows in the output of one permutation."""
    title, *rest = output.split("\n")
    lines, step = [title], None
    for line in rest:
        if match := re.match(r"step (\w+):", line):
            step = match[1]
            if line.endswith("<waiting ...>"):
                lines.append(f"{step} waits")
        elif re.search(r"\b(ERROR|WARNING|NOTICE|FATAL):", line):
            lines.append(f"{step}: {line}")
        elif match := re.match(r"(rc|rr|ser) *\|(.*)", line):
            lines.append(f"{match[1]}|{match[2].strip()}")
    return lines


def main():
    if len(sys.argv) == 3 and sys.argv[1] == "write":
        print(spec(races(int(sys.argv[2]))))
    elif len(sys.argv) == 4 and sys.argv[1] == "check":
        selected = races(int(sys.argv[2]))
        with open(sys.argv[3], encoding="utf-8") as file:
            outputs = file.read().split("\nstarting permutation: ")[1:]
        check_equal("number of permutations", len(outputs), len(selected))
        for race, output in zip(selected, outputs):
            check_equal(race, notable_lines(output), expected_lines(race))
        finish()
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main()
