"""What a revert must do, given copies of the tables before and after a transaction, and now.

A state is a dictionary of Copies by table.  Columns are known by their numbers, which a rename keeps.
"""
import collections

from psycopg2 import errorcodes

from .application import DEFAULT

# "rows" maps each id to a dictionary of values by column number.
Copy = collections.namedtuple("Copy", "columns rows")
# "errors" has the SQLSTATEs of which the revert must raise one.
Outcome = collections.namedtuple("Outcome", "rows conflicts errors")

# Columns of "account", and of "note"
EMAIL, N, TWICE = "2", "3", "19"
ACCOUNT = "2"


def reshape(copy, columns):
    """Returns the rows of a copy as they appear after DDL has led to these columns."""
    return {key: {column: row.get(column, DEFAULT) for column in columns} for key, row in copy.rows.items()}


def difference(found, expected):
    """Describes the first rows that differ, or returns an empty string."""
    keys = [key for key in sorted(found.keys() | expected.keys()) if found.get(key) != expected.get(key)]
    return "; ".join(f"id {key}: {found.get(key)} instead of {expected.get(key)}" for key in keys[:3])


def merge_row(before, after, current, overwrites, ignored):
    """Returns the merged row and whether it conflicts.  A missing row is None."""
    if before == after or current == before:
        return current, False
    if current == after:
        return before, False
    if None in (before, after, current):
        return before if overwrites else current, True
    changed = {column for column in current if before[column] != after[column]} - ignored
    disputed = {column for column in changed if current[column] not in (before[column], after[column])}
    taken = changed if overwrites else changed - disputed
    return current | {column: before[column] for column in taken}, bool(disputed)


def revert(before, after, current, action, doubtful):
    """Returns an Outcome.  "doubtful" has the pairs of a table and an id that conflict whatever their values."""
    rows, conflicts = {}, collections.Counter()
    for table, copy in current.items():
        old, new = reshape(before[table], copy.columns), reshape(after[table], copy.columns)
        rows[table] = {}
        for key in old.keys() | new.keys() | copy.rows.keys():
            row, is_conflict = merge_row(old.get(key), new.get(key), copy.rows.get(key), action == "overwrite",
                                         {TWICE} if table == "account" else set())
            if (table, key) in doubtful:
                row, is_conflict = None if action == "overwrite" else copy.rows[key], True
            conflicts[table] += is_conflict
            if row:
                rows[table][key] = row
    accounts = rows["account"]
    for key, row in accounts.items():
        accounts[key] = row | {TWICE: row[N] and str(2 * int(row[N]))}
    referenced = {row[ACCOUNT] for row in rows["note"].values()} - {None}
    if action != "overwrite":
        for key in (referenced & current["account"].rows.keys()) - accounts.keys():
            accounts[key] = current["account"].rows[key]
            conflicts["account"] += 1
    if action == "error" and conflicts.total():
        return Outcome(rows, conflicts, {errorcodes.OBJECT_NOT_IN_PREREQUISITE_STATE})
    emails = [row[EMAIL] for row in accounts.values() if row[EMAIL]]
    violations = {errorcodes.FOREIGN_KEY_VIOLATION: referenced - accounts.keys(),
                  errorcodes.UNIQUE_VIOLATION: len(emails) - len(set(emails))}
    return Outcome(rows, conflicts, {state for state, is_violated in violations.items() if is_violated})


def unchanged_insertions(before, after, current):
    """Returns the pairs of a table and an id that the transaction has inserted, and that still have its values."""
    return {(table, key) for table, copy in current.items()
            for key, row in reshape(after[table], copy.columns).items()
            if key not in before[table].rows and copy.rows.get(key) == row}
