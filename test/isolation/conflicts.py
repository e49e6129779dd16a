#!/usr/bin/env python3
"""Generate and check the isolation specs for the commit conflict matrix.

    conflicts.py write      write the specs listed in SPECS
    conflicts.py check      check that the specs are up to date, and that their
                            expected output agrees with the matrix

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

import os
import re
import sys

HERE = os.path.dirname(os.path.abspath(__file__))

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

SPECS = {
    "conflicts_append": (["ins", "tru"], "INSERT and TRUNCATE"),
    "conflicts_rewrite": (["cow", "cow1"], "UPDATE and DELETE that rewrite files"),
    "conflicts_delete": (["del2", "del3"], "DELETE that adds delete files"),
    "conflicts_update": (["upd2", "upd3"], "UPDATE that adds delete files"),
    "conflicts_files": (["fcow", "fmor"], "DELETE of all rows of a file"),
    # The commit is built on the old snapshot and paused before the catalog
    # update, so it has to retry.
    "conflicts_late": (list(SECOND_OPERATIONS), "paused before the catalog update"),
}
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


def comment(columns, table):
    """Format the given columns of the matrix as a spec comment."""
    cells = [key for key in next(iter(table.values())) if key[0] in columns]
    lines = ["%-22s" % "" + "".join("%-9s" % (" ".join(key).strip())
                                    for key in cells)]
    for first, row in table.items():
        lines.append("%-22s" % first + "".join("%-9s" % row[key]
                                               for key in cells))
    return "".join("#     %s\n" % line.rstrip() for line in lines)


def setup(column, level):
    _, version, mode = SECOND_OPERATIONS[column]
    name = "v%d_%s" % (version, "mor" if mode == "merge-on-read" else "cow")
    return name if level == "" else "%s_%s" % (name, level)


def is_late(name):
    return name == "conflicts_late"


def permutations(name, table):
    """Yield (first operation, second statement, setup step, cell)."""
    columns = SPECS[name][0]
    for first, row in table.items():
        if is_late(name) and first not in LATE:
            continue
        for (column, level), cell in row.items():
            if column not in columns or cell == "-":
                continue
            if is_late(name) and level == "se":
                continue
            # A TRUNCATE outside a transaction block takes effect at its commit.
            if is_late(name) and column == "tru":
                cell = "."
            statements = [SECOND_OPERATIONS[column][0]]
            if column == "cow":
                statements.append("delete")
            for statement in statements:
                yield first, statement, setup(column, level), cell


def header(name, table):
    columns, what = SPECS[name]
    rules = "Generated by conflicts.py; do not edit"
    if is_late(name):
        return ("# A commit is paused before the catalog update while another "
                "one succeeds,\n# which forces a retry.\n#\n# %s.\n\n" % rules)
    return ("# Conflicts with a concurrent commit for %s.\n"
            "#\n# %s.  That script explains the cells:\n#\n%s#\n"
            "# test/support/races.sql defines the tables and first commits."
            "\n\n" % (what, rules, comment(columns, table)))


def second_sessions(name, rows):
    """Return the spec text for the sessions that commit second."""
    statements = dict.fromkeys(row[1] for row in rows)
    out = []
    if is_late(name):
        out.append("session rc\n"
                   "setup\t{ SET lakefdw.injection_point = 'before-swap'; }\n")
        for statement in statements:
            out.append("step rc_%s\t{ %s }\n" % (
                statement, STATEMENTS[statement] % "t_rc"))
        return out + ["\n"]
    for session, level in SESSIONS.items():
        out.append("session %s\n" % session)
        for statement in statements:
            out.append("step %s_%s\t{ BEGIN ISOLATION LEVEL %s; %s }\n" % (
                session, statement, level,
                STATEMENTS[statement] % ("t_" + session)))
        out.append("step %s_commit\t{ COMMIT; }\n\n" % session)
    return out


def spec(name, table):
    rows = list(permutations(name, table))
    out = [header(name, table)] + second_sessions(name, rows)
    out.append("session other\n")
    for label in dict.fromkeys(row[2] for row in rows):
        version, mode, *level = label.split("_")
        out.append("step %s\t{ CALL create_races(%s, '%s', '%s'); }\n" % (
            label, version[1:],
            "merge-on-read" if mode == "mor" else "copy-on-write",
            LEVELS[level[0]] if level else "serializable"))
    for first in dict.fromkeys(row[0] for row in rows):
        out.append("step %s\t{ CALL first('%s'); }\n" % (first, first))
    order = ("permutation {2} rc_{1} rr_{1} ser_{1} {0} "
             "rc_commit rr_commit ser_commit rows\n")
    if is_late(name):
        out.append("step hold\t"
                   "{ SELECT pg_advisory_lock(hashtext('before-swap')); }\n"
                   "step release\t{ SELECT pg_advisory_unlock_all(); }\n")
        order = "permutation {2} hold rc_{1} {0} release rows\n"
    out.append("step rows\t{ TABLE race_rows; }\n\n")
    return "".join(out + [order.format(*row) for row in rows])


def rows_after(first, statement, cell):
    """Return the expected final rows, formatted as in race_rows."""
    rows = dict(BASE)
    rows.update(FIRST_EFFECTS.get(first, {}))
    if cell == ".":
        second = SECOND_EFFECTS[statement]
        if second is None:
            rows = {}
        else:
            # Whenever an update can commit, its target row still exists.
            rows.update(second)
    return " ".join("%d:%d" % (i, val) for i, val in sorted(rows.items())
                    if val is not None)


def outcomes(name, text):
    """Parse output into [(steps, {session: error}, {session: rows})]."""
    result = []
    sessions, end = SESSIONS, r"%s_commit: COMMIT;"
    if is_late(name):
        sessions, end = ["rc"], r"%s_\w+: <... completed>"
    for part in text.split("\nstarting permutation: ")[1:]:
        steps, _, rest = part.partition("\n")
        errors, rows = {}, {}
        for session in sessions:
            match = re.search(r"^step %s\n(ERROR: .*)?" % (end % session),
                              rest, re.M)
            errors[session] = match.group(1)
            match = re.search(r"^%s *\|(.*)$" % session, rest, re.M)
            rows[session] = match.group(1).strip()
        result.append((steps.split(), errors, rows))
    return result


def check(name, table):
    problems = []
    path = os.path.join(HERE, "specs", name + ".spec")
    if not os.path.exists(path) or open(path).read() != spec(name, table):
        problems.append("%s: out of date; run conflicts.py write" % path)
    path = os.path.join(HERE, "expected", name + ".out")
    found = outcomes(name, open(path).read())
    wanted = list(permutations(name, table))
    if len(found) != len(wanted):
        return problems + ["%s: %d permutations, not %d"
                           % (path, len(found), len(wanted))]
    for outcome, (first, statement, label, cell) in zip(found, wanted):
        steps, errors, rows = outcome
        for session, error in errors.items():
            if session == "ser":
                cell = "S"
            if (error is not None) != (cell != "."):
                problems.append("%s: %s after %s in %s, %s: %s, but the table "
                                "says %s" % (name, statement, first, label,
                                             session, error, cell))
            elif error and "could not serialize access" not in error:
                problems.append("%s: %s" % (" ".join(steps), error))
            expected = rows_after(first, statement, cell)
            if rows[session] != expected:
                problems.append("%s: %s after %s in %s, %s: rows %s, not %s"
                                % (name, statement, first, label, session,
                                   rows[session], expected))
    return problems


def main():
    table = read_table()
    if sys.argv[1:] == ["write"]:
        for name in SPECS:
            with open(os.path.join(HERE, "specs", name + ".spec"), "w") as f:
                f.write(spec(name, table))
    elif sys.argv[1:] == ["check"]:
        problems = [p for name in SPECS for p in check(name, table)]
        print("\n".join(problems))
        sys.exit(1 if problems else 0)
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main()
