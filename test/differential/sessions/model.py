"""Checks that each statement on the tables t, u and h saw one instant.

An instant is the number of commits so far.  A statement must do what it does on heap
tables that hold the rows of one instant, with its transaction's changes.  In READ COMMITTED
that is any instant during the statement, and otherwise the start of the first statement.
A commit must remove only rows that still exist, and leave all keys and constraints intact.

A result does not always reveal the instant, so the model keeps every History that explains
the results so far.  The test fails when none is left.
"""
import collections
import dataclasses
import itertools
import json
import re
from collections import Counter

import twins
from .heap import Effect, Violation, tables_in

# The uncommitted changes of a transaction.  "obstacle" is a reason why it must not commit.
Changes = collections.namedtuple("Changes", "removed added ddl obstacle",
                                 defaults=(Counter(), Counter(), (), None))


class Unpredictable(Exception):
    """The rules do not say what the transaction sees, so it has to be rolled back."""


@dataclasses.dataclass(frozen=True)
class Transaction:
    changes: Changes = Changes()
    savepoints: tuple = ()      # of Changes
    pin: int = None             # above READ COMMITTED, the instant of the external table

    def after(self, effect, ddl=()):
        removed, added = self.changes.removed + effect.removed, self.changes.added + effect.added
        return dataclasses.replace(self, changes=self.changes._replace(
            removed=removed - added, added=added - removed, ddl=self.changes.ddl + ddl))


@dataclasses.dataclass(frozen=True)
class History:
    states: tuple               # the committed rows at each instant
    transactions: dict          # by session

    def transaction(self, session):
        return self.transactions.get(session, Transaction())

    def having(self, session, transaction):
        return History(self.states, {**self.transactions, session: transaction})

    def view(self, session, instants):
        """The rows that a session sees, given the instant of each table."""
        changes = self.transaction(session).changes
        rows = sum((of_tables(self.states[instant], table) for table, instant in instants.items()), Counter())
        if of_tables(changes.removed, instants) - rows:
            raise Violation("another transaction has changed the same rows")
        return rows - changes.removed + of_tables(changes.added, instants)


def of_tables(rows, tables):
    return Counter({row: count for row, count in rows.items() if row[0] in tables})


def key_of(row):
    return str(json.loads(row[1])["id"])


def of_key(rows, key):
    return Counter({row: count for row, count in rows.items() if key_of(row) == key})


def has_contradiction(sql):
    """Whether a statement compares one column with different constants."""
    values = set(re.findall(r"\b(id|p) = (\d+)", sql))
    return len(values) > len(dict(values))


def describe(result):
    return result.message or f"{result.tag} {sorted(result.rows, key=str)}"


def is_same(lake, heap):
    # Which of several violations comes first depends on the order of the rows.
    if {lake.state, heap.state} <= {"21000", "23502", "23505", "23514"}:
        return True
    return (lake.state, lake.tag, Counter(lake.rows)) == (heap.state, heap.tag, Counter(heap.rows))


class Model:
    def __init__(self, heap):
        self.heap = heap
        self.histories = [History((Counter(),), {})]
        self.tables = set()
        self.external = set()       # the table outside the hosted catalog, if any
        self.altered = Counter()    # table -> instant of its last DDL
        self.objections = []        # why histories were rejected in this step

    @property
    def now(self):
        return len(self.histories[0].states) - 1

    def define(self, sql):
        self.heap.define(sql)
        self.tables |= tables_in(sql)
        if re.search("USING delta|server = 'file'", sql):
            self.external |= tables_in(sql)

    def advance(self, successors):
        """Replaces each history with those that a function yields for it."""
        self.objections, histories = [], []
        for history in self.histories:
            for successor in successors(history):
                if successor not in histories:
                    histories.append(successor)
        if not histories:
            raise twins.Failure(self.objections[0][0], "\n".join(dict.fromkeys(
                line for _, detail in self.objections for line in detail.splitlines())))
        self.histories = histories

    # ---- transactions ----

    def change_transaction(self, session, change):
        self.advance(lambda history: [history.having(session, change(history.transaction(session)))])

    def savepoint(self, session):
        self.change_transaction(session, lambda old: dataclasses.replace(
            old, savepoints=(*old.savepoints, old.changes)))

    def rollback_to_savepoint(self, session):
        self.change_transaction(session, lambda old: dataclasses.replace(old, changes=old.savepoints[-1]))

    def rollback(self, session):
        self.change_transaction(session, lambda old: Transaction())

    def commit(self, session):
        def successors(history):
            removed, added, _, obstacle = history.transaction(session).changes
            state = history.states[-1] - removed + added
            if obstacle:
                self.objections.append(("missed conflict", obstacle))
            elif lost := removed - history.states[-1]:
                self.objections.append(("lost update", f"already changed: {list(lost)}"))
            elif violation := self.violation(state, {table for table, _ in added}):
                self.objections.append(("committed rows violate the definition", violation))
            else:
                yield History((*history.states, state), history.transactions).having(session, Transaction())

        for sql in self.histories[0].transaction(session).changes.ddl:
            self.heap.define(sql)
            for table in tables_in(sql):
                self.altered[table] = self.now + 1
        self.advance(successors)

    def violation(self, state, tables):
        """Scripts never assign "unit", and convert it together with its default."""
        for table in sorted(tables - {"h"}):
            try:
                effect = self.heap.evaluate((), of_tables(state, table), f"UPDATE {table} SET unit = DEFAULT")
            except Violation as violation:
                return str(violation)
            if effect.removed:
                return f"not converted: {list(effect.removed)}"
        return None

    def observe(self, rows):
        """Checks the committed rows of all tables."""
        def successors(history):
            if history.states[-1] == rows:
                yield history
            self.objections.append(("different committed rows", f"missing: {list(history.states[-1] - rows)}\n"
                                    f"unexpected: {list(rows - history.states[-1])}"))

        self.advance(successors)

    def has_changed(self, tables, since):
        return any(len(self.distinct_instants(history, tables, since)) > 1 for history in self.histories)

    # ---- statements ----

    def distinct_instants(self, history, tables, first):
        """The instants from first until now, without those that left the tables unchanged."""
        first = max(first, *(self.altered[table] for table in tables))
        return [instant for instant in range(first, self.now + 1) if instant == first or
                of_tables(history.states[instant], tables) != of_tables(history.states[instant - 1], tables)]

    def snapshots(self, history, statement):
        """Yields the possible instants of a statement's tables, each with the transaction's pin."""
        tables, pin = tables_in(statement.sql), history.transaction(statement.session).pin
        if statement.snapshot is None:
            for instant in self.distinct_instants(history, tables, statement.start):
                yield dict.fromkeys(tables, instant), None
            return
        if any(self.altered[table] > statement.snapshot for table in tables):
            raise Unpredictable("DDL since the snapshot")
        # Outside the hosted catalog, the transaction's first use of a table chooses its version.
        is_first_use = pin is None and tables & self.external
        for pin in self.distinct_instants(history, self.external, statement.snapshot) if is_first_use else [pin]:
            instants = {table: pin if table in self.external else statement.snapshot for table in tables}
            yield instants, pin
            # A scan that the planner has removed is not a use.
            if is_first_use and has_contradiction(statement.sql):
                yield instants, None

    def check(self, statement, result):
        """Applies a statement that has ended, if some instant explains its result."""
        def successors(history):
            transaction = history.transaction(statement.session)
            if transaction.changes.obstacle:
                yield history
                return
            for instants, pin in self.snapshots(history, statement):
                for after in Explanation(self, history, statement, result).transactions(instants):
                    yield history.having(statement.session, dataclasses.replace(after, pin=pin))

        try:
            self.advance(successors)
        except Violation:
            raise Unpredictable("conflict before COMMIT") from None


class Explanation:
    """Finds the ways in which a statement can have produced its result in one history."""

    def __init__(self, model, history, statement, result):
        self.model, self.history, self.statement, self.result = model, history, statement, result
        self.transaction = history.transaction(statement.session)
        self.target = (re.findall(r"(?:INTO|UPDATE) ([tu])\b", statement.sql) or [None])[0]

    def evaluate(self, instants):
        return self.model.heap.evaluate(self.transaction.changes.ddl,
                                        self.history.view(self.statement.session, instants), self.statement.sql)

    def target_instants(self):
        return self.model.distinct_instants(self.history, self.target, self.statement.start)

    def transactions(self, instants):
        """Yields the possible states of the transaction, if the statement read at these instants."""
        sql, result = self.statement.sql, self.result
        is_read_committed = self.statement.snapshot is None
        if self.statement.kind == "history":
            # It returns the table's new rows.  history_model.py checks which they should be.
            before, after = self.history.view(self.statement.session, instants), Counter(result.rows)
            yield self.transaction.after(Effect(result, before - after, after - before))
        elif "volatile_value" in sql and self.model.has_changed(
                self.target, self.statement.start if is_read_committed else self.statement.snapshot):
            # Each call can have its own snapshot.  These statements return what they insert.
            yield self.transaction.after(Effect(result, Counter(), Counter(
                (self.target, row) for _, row in result.rows)))
        elif self.target and " ON CONFLICT " in sql and not result.state:
            yield from self.upsert(instants) if is_read_committed else self.repeatable_upsert(instants)
        else:
            yield from self.exactly(instants)

    def object(self, effect):
        self.model.objections.append((
            f"no instant explains {self.result.state or 'the result'}",
            f"lake: {describe(self.result)}\nheap: {describe(effect.result)}"))

    def exactly(self, instants):
        effect = self.evaluate(instants)
        # Uniqueness is checked against the latest rows, whatever the snapshot.
        if effect.result.state == "23505" and not self.result.state and self.target and \
                self.model.has_changed(self.target, instants[self.target]):
            if self.statement.snapshot is not None:
                raise Unpredictable("key reused since the snapshot")
            yield from self.reusing_keys(instants)
            effect = self.evaluate({**instants, self.target: self.model.now})
        if is_same(self.result, effect.result):
            is_ddl = self.statement.kind == "ddl" and not self.result.state
            yield self.transaction.after(effect, (self.statement.sql,) if is_ddl else ())
        self.object(effect)

    def reusing_keys(self, instants):
        """An INSERT can reuse the key of a deleted row that its queries still see.  COMMIT checks the keys."""
        ddl = (*self.transaction.changes.ddl, f"ALTER TABLE {self.target} DROP CONSTRAINT IF EXISTS {self.target}_pkey")
        effect = self.model.heap.evaluate(ddl, self.history.view(self.statement.session, instants), self.statement.sql)
        if is_same(self.result, effect.result):
            yield self.transaction.after(effect)

    def upsert(self, instants):
        """In READ COMMITTED, each proposed row meets the latest row with its key.

        These statements return the key first, and their sources do not read the target.
        """
        def returned(result, key):
            return Counter(row for row in result.rows if row[0] == key)

        effects = [self.evaluate({**instants, self.target: instant}) for instant in self.target_instants()]
        for effect in effects:
            self.object(effect)
        effects = [effect for effect in effects if not effect.result.state]
        keys = {row[0] for result in (self.result, *(effect.result for effect in effects)) for row in result.rows}
        choices = [[Effect(None, of_key(effect.removed, key), of_key(effect.added, key)) for effect in effects
                    if returned(effect.result, key) == returned(self.result, key)] for key in sorted(keys)]
        for choice in itertools.product(*choices) if effects else ():
            transaction = self.transaction
            for effect in choice:
                transaction = transaction.after(effect)
            yield transaction

    def repeatable_upsert(self, instants):
        """Above READ COMMITTED, no decision may rest on a row that has changed since the snapshot."""
        def committed(instant, key):
            return of_key(of_tables(self.history.states[instant], self.target), key)

        changes = self.transaction.changes
        # In an empty table, every proposed row is inserted.
        proposed = self.evaluate({table: instants[table] for table in instants if table != self.target}).added
        own = {key_of(row) for row in of_tables(changes.removed + changes.added, self.target)}
        stale = [row for row in proposed if key_of(row) not in own and all(
            committed(instant, key_of(row)) != committed(instants[self.target], key_of(row))
            for instant in self.target_instants())]
        if any((key_of(row), row[1]) in self.result.rows and committed(instants[self.target], key_of(row)) and
               not committed(self.model.now, key_of(row)) for row in proposed):
            raise Unpredictable("key reused since the snapshot")
        if stale and "ON CONFLICT (id)" in self.statement.sql:
            yield dataclasses.replace(self.transaction, changes=changes._replace(
                obstacle=f"ON CONFLICT used an old version of key {key_of(stale[0])}"))
        else:
            yield from self.exactly(instants)
