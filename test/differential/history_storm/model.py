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
# A row of test.writes
Write = collections.namedtuple("Write", "table key xid changes")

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


def merge_row(before, after, current, overwrites, ignored, rewritten):
    """Returns the merged row and whether it conflicts.  A missing row is None.

    The columns in "rewritten" have been updated since, so their present values do not matter.
    """
    if None in (before, after, current):
        if before == after or current == before:
            return current, False
        if current == after:
            return before, False
        return before if overwrites else current, True
    changed = {column for column in current if before[column] != after[column]} - ignored
    disputed = {column for column in changed if column in rewritten or current[column] != after[column]}
    taken = changed if overwrites else changed - disputed
    return current | {column: before[column] for column in taken}, bool(disputed)


def revert(before, after, current, action, rewrites):
    """Returns an Outcome.

    "rewrites" has the triples of a table, an id and a column that conflict whatever their values.
    The column is None for a row that the transaction has inserted.
    """
    rows, conflicts = {}, collections.Counter()
    for table, copy in current.items():
        old, new = reshape(before[table], copy.columns), reshape(after[table], copy.columns)
        rows[table] = {}
        for key in old.keys() | new.keys() | copy.rows.keys():
            rewritten = {column for *place, column in rewrites if place == [table, key]}
            row, is_conflict = merge_row(old.get(key), new.get(key), copy.rows.get(key), action == "overwrite",
                                         {TWICE} if table == "account" else set(), rewritten)
            if None in rewritten:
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


def suspects(before, after, current):
    """Yields the triples, as for revert(), whose values do not tell whether they have been written since."""
    for table, copy in current.items():
        old, new = reshape(before[table], copy.columns), reshape(after[table], copy.columns)
        for key in new.keys() & copy.rows.keys():
            row = copy.rows[key]
            if key in old:
                yield from ((table, key, column) for column in row
                            if old[key][column] != new[key][column] and (table, column) != ("account", TWICE)
                            and row[column] == new[key][column])
            elif row == new[key]:
                yield table, key, None


def has_changed(writes, column):
    """Tells whether one transaction's writes of a row have changed a column on balance.  None means perhaps."""
    if column is None or any(write.changes is None for write in writes):
        return None
    changes = [write.changes[column] for write in writes if column in write.changes]
    return bool(changes) and changes[0][0] != changes[-1][1]


def find_rewrites(triples, later_writes, perhaps_reverted):
    """Returns those of the triples that certainly conflict, and those that may."""
    by_row = collections.defaultdict(lambda: collections.defaultdict(list))
    for write in later_writes:
        by_row[write.table, write.key][write.xid].append(write)
    certain, doubtful = [], []
    for table, key, column in triples:
        answers = {xid: has_changed(writes, column) for xid, writes in by_row[table, key].items()}
        if any(answer and xid not in perhaps_reverted for xid, answer in answers.items()):
            certain.append((table, key, column))
        elif any(answer is not False for answer in answers.values()):
            doubtful.append((table, key, column))
    return certain, doubtful
