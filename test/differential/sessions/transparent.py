"""Runs a script on the transparent table m, and compares each statement with the untiered twin.

The lines are those of runner.py, with three more kinds:

  read       returns rows of m and of the twin, which must be equal
  lock       does the same with a locking clause
  change     an UPDATE, DELETE or MERGE, whose triggers report the rows; see transparent.sql

The condition of the last two follows in a comment.  In READ COMMITTED, 40001 needs one of the
causes in CONFLICTS.
"""
import json
from collections import Counter

import twins
from . import refusals
from .databases import HERE, require
from .runner import Runner
from .scheduler import CANCELED
from .transparent_scripts import ALL_ROWS

COMPARED = ("read", "lock", "change")
# The migrations that are counted separately
COUNTED = ("stop_tiering", "truncate_with_twin", "check_constraint")
# part of a command -> the kind of tiering that it leaves
TIERING = {"transparent => true": "transparent", "transparent => false": "opaque", "stop_tiering": "none"}
# cause of 40001 in READ COMMITTED -> part of its message
CONFLICTS = {"an UPDATE has changed the partition": "already moved to another partition due to concurrent update",
             "DDL since the snapshot": "since the snapshot was taken"}


def rows_by_table(rows):
    """Splits the result of with_twin() into two lists of dictionaries."""
    return ([json.loads(row) for table, row in rows if table == name] for name in ("m", "twin"))


def check_read(rows):
    ours, theirs = rows_by_table(rows)
    # The twin lacks the column that scripts add.
    if any(row.pop("c0", 3) != 3 for row in ours):
        raise twins.Failure("a row lacks the default of a new column", "")
    ours, theirs = (Counter(json.dumps(row) for row in table) for table in (ours, theirs))
    for problem, found in ("a query has lost rows", theirs - ours), ("a query has extra rows", ours - theirs):
        if found:
            raise twins.Failure(problem, "\n".join(sorted(found)[:4]))


def reported(session, label):
    prefix = f"NOTICE:  {label} "
    return [json.loads(notice.removeprefix(prefix)) for notice in session.connection.notices if notice.startswith(prefix)]


class TransparentRunner(Runner):
    def __init__(self, counts):
        super().__init__(counts)
        self.tiering = "none"       # a value of TIERING
        self.pending = {}           # session -> that value once it commits
        self.outdated = set()       # sessions whose snapshot may lack rows of the twin
        self.truncating = set()     # sessions that have yet to commit a TRUNCATE

    def create(self, sql):
        require(self.scheduler.monitor, sql)
        require(self.scheduler.monitor, (HERE / "transparent.sql").read_text("utf-8"))

    def check(self):
        connection = self.scheduler.monitor
        require(connection, "SELECT lake.set_tiering('m', 'at', transparent => true)")
        check_read(require(connection, ALL_ROWS))
        require(connection, "CALL lake.refresh_mirrors()")
        check_read(require(connection, ALL_ROWS))

    def is_applicable(self, session, kind, sql):
        # After another statement, DDL would upgrade a lock, and could deadlock on any table.
        if kind == "migrate":
            return self.blocks[session.name].start is None
        return super().is_applicable(session, kind, sql)

    def check_wait(self, session, lock, blockers):
        statement = self.statements[session.name]
        statement.waits.add(lock)
        # On other tables, DDL locks the mirror first, and a transaction may have locked the source.
        if statement.kind != "migrate" or self.tiering != "transparent":
            return
        for blocker in blockers:
            (is_cycle,), = require(self.scheduler.monitor, f"SELECT {session.pid} = ANY (pg_blocking_pids({blocker.pid}))")
            # A refresh gives up after a timeout.
            if is_cycle == "t" and not blocker.is_procedure():
                raise twins.Failure("deadlock with DDL", f"{statement.sql}\n{blocker.sql}")

    def end_transaction(self, session, is_committed):
        super().end_transaction(session, is_committed)
        tiering = self.pending.pop(session.name, self.tiering)
        self.outdated.discard(session.name)
        has_truncated = session.name in self.truncating
        self.truncating.discard(session.name)
        if not is_committed:
            return
        # An older snapshot still sees the table as it was then, with only its hot rows.
        # TRUNCATE ignores snapshots on any table.
        if has_truncated or (self.tiering, tiering) == ("opaque", "none"):
            self.outdated |= {name for name, block in self.blocks.items() if block.start is not None}
        self.tiering = tiering

    def check_success(self, block, statement, result):
        self.pending |= {statement.session: kind for text, kind in TIERING.items() if text in statement.sql}
        if "truncate_with_twin" in statement.sql:
            self.truncating.add(statement.session)
        if statement.kind not in COMPARED:
            self.counts["succeeded", next((name for name in COUNTED if name in statement.sql), statement.kind)] += 1
        elif self.tiering != "opaque" and statement.session not in self.outdated:
            self.compare(statement, result)
            self.counts[f"compared {statement.kind}", block.level] += 1
            self.counts["compared as", statement.session] += 1
            self.counts.update(("compared after waiting", lock) for lock in statement.waits)

    def compare(self, statement, result):
        if statement.kind == "read":
            check_read(result.rows)
        elif statement.kind == "lock":
            ours, theirs = rows_by_table(result.rows)
            self.check_affected(statement, [row["id"] for row in ours], {row["id"]: row["v"] for row in theirs})
        else:
            session = self.scheduler.sessions[statement.session]
            expected = {int(key): version for key, version in reported(session, "expected")[0].items()}
            self.check_affected(statement, reported(session, "affected"), expected)

    def check_affected(self, statement, affected, expected):
        """affected is a list of ids, and expected maps ids to the versions that the statement saw."""
        if extra := Counter(affected) - Counter(expected.keys()):
            raise twins.Failure("a statement has affected extra rows", f"{statement.sql}\n{list(extra)}")
        for key in expected.keys() - set(affected):
            # READ COMMITTED skips a row that no longer qualifies after the application has changed it.
            is_superseded = statement.snapshot is None and require(
                self.scheduler.monitor, f"SELECT id FROM m_twin WHERE (sign, id, v) = (-1, {key}, {expected[key]})")
            if not is_superseded:
                raise twins.Failure("a statement has missed a row", f"{statement.sql}\nid {key}")
        self.counts["rows", "affected"] += len(affected)

    def check_error(self, block, statement, result):
        self.counts[f"errors of {statement.kind or 'COMMIT'}", result.state] += 1
        if result.state == CANCELED or refusals.is_expected(statement.kind, result):
            return
        if result.state == twins.SERIALIZATION_FAILURE and self.may_conflict(block, statement, result):
            return
        # Only the mirror of a transparent table passes over hot rows.
        if "still in its source" in result.message and self.tiering != "transparent":
            return
        raise refusals.unexpected(result, statement.sql)

    def may_conflict(self, block, statement, result):
        if block.level != "READ COMMITTED" or statement.kind not in COMPARED or self.tiering != "transparent":
            return True
        causes = [cause for cause, text in CONFLICTS.items() if text in result.message]
        self.counts.update(("40001 in READ COMMITTED", cause) for cause in causes)
        return bool(causes)
