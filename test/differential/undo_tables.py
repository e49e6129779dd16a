"""Runs reverts, cherry-picks and rollbacks on a schema, and compares them with undo_model.py.

A line has the form "undo: NUMBER STEP ARGUMENTS", as in history_table.py.  A time is the NUMBER of
the step that it follows.  A table's identity is one of these:

  key         an enforced primary key
  lax         a primary key that is not enforced, and so can repeat
  nullable    an identifier field that can also be null
  none
"""
import collections
import dataclasses
import json
import pathlib
import time
import uuid

import undo_model as model
from history_table import COMPACTIONS, REFUSED, Session, Skip, require
from merge_table import first_reason
from twins import Failure
from undo_model import Commit, Values, new_row

# The model's rows have this value in column c even before the table has the column.
DEFAULT_C = 7
OUTCOME = "rel, previous_snapshot_id, current_snapshot_id, rows_added - rows_removed, " \
          "rows_combined, conflicts"

# A call must fail if there is an obstacle, and may if there is an excuse.
Plan = collections.namedtuple("Plan", "table runs verdict obstacle excuse")


def parse(text):
    row = text and {"c": DEFAULT_C} | json.loads(text)
    return row and Values(*map(row.get, Values._fields))


def changed_keys(commit):
    return {row.values.k for row in commit.rows ^ commit.before.rows}


def sides(conflicts):
    """The versions of a repeated key are paired arbitrarily."""
    return [collections.Counter(side) for side in zip(*conflicts or ())]


@dataclasses.dataclass
class Table:
    name: str
    identity: str
    head: Commit
    commits: dict = dataclasses.field(default_factory=dict)     # by snapshot id
    log: dict = dataclasses.field(default_factory=dict)         # step -> the head after it
    added: set = dataclasses.field(default_factory=set)         # columns

    def at(self, step):
        return self.log[max(other for other in self.log if other <= step)]


class Schema(Session):
    """The tables of schema "test", and their models."""

    def __init__(self, counts):
        super().__init__(counts)
        self.tables = {}
        self.times = {}     # step -> literal
        self.altered = 0    # the last step that added a column
        self.has_segments = False

    def attempt(self, sql, record=False):
        """There is no transcript, since psql could not repeat the times."""
        return super().attempt(sql, False)

    def read(self, table):
        texts = [text for text, in self.query(f"SELECT to_jsonb(x) FROM {table.name} x")]
        rows = list(map(json.loads, texts))
        if any(row.get(name, row["a"] + row["b"]) != row["a"] + row["b"]
               for row in rows for name in "gh"):
            raise Failure("wrong generated column", str(rows))
        if self.format == "v3" and len({row["_row_id"] for row in rows} - {None}) < len(rows):
            raise Failure("repeated row id", str(rows))
        return list(map(parse, texts))

    def record(self, table, kind, rows, role=None, **details):
        """Adds a Commit if the table has a new snapshot."""
        new = [row for row in self.query(
            "SELECT snapshot_id, operation, summary->>'lakefdw.copied-records' "
            f"FROM lake.snapshots('{table.name}')") if row[0] not in table.commits]
        if len(new) > 1 and kind != "maintenance":
            raise Failure("several snapshots", str(new))
        for id, operation, copied in new:
            if kind == "alter":
                kind = ("maintenance" if operation == "replace" else
                        "fill" if copied == "all" else kind)
            table.head = table.commits[id] = Commit(kind, id, self.number, role, table.head,
                                                    frozenset(rows), **details)

    def synchronize(self):
        for table in self.tables.values():
            if self.has_segments:
                self.execute(f"CALL lake.maintain('{table.name}')")
                self.record(table, "maintenance", table.head.rows)
            table.log[self.number] = table.head
            if table.head.kind == "write" and table.head.step == self.number:
                continue
            actual, expected = self.read(table), list(map(model.values, table.head.rows))
            if collections.Counter(actual) != collections.Counter(expected):
                raise Failure("wrong rows", f"{table.name} has {actual}\ninstead of {expected}")
        self.times[self.number] = self.query("SELECT quote_literal(clock_timestamp())")[0][0]
        # Commit times have milliseconds, or in Delta the file system's resolution.
        time.sleep(0.02 if self.format == "delta" else 0.002)

    def time(self, step):
        require(step >= min(self.times))
        return self.times[max(other for other in self.times if other <= step)]

    # Definitions and maintenance

    def edit_metadata(self, table, edit):
        """Commits a new metadata file, as another engine would."""
        entry = f"WHERE table_name = '{table.name}'"
        (location,), = self.query(f"SELECT metadata_location FROM lake.iceberg_tables {entry}")
        path = pathlib.Path(location)
        metadata = json.loads(path.read_bytes())
        edit(metadata)
        path = path.with_name(f"00001-{uuid.uuid4()}.metadata.json")
        path.write_text(json.dumps(metadata), "utf-8")
        self.execute(f"UPDATE lake.iceberg_tables SET metadata_location = '{path}' {entry}")

    def step_create(self, format, definitions):
        for name, (identity, mode, partitioning) in definitions.items():
            options = {"key": ", primary_key 'k'",
                       "lax": ", primary_key 'k', enforce_key 'false'"}.get(identity, "")
            self.create(f"k int {options and 'NOT NULL'}, n int, a int, b int, "
                        "g int GENERATED ALWAYS AS (a + b) STORED",
                        format, mode, partitioning, options, name=name)
            self.execute(f"GRANT ALL ON {name} TO job, app")
            table = self.tables[name] = Table(name, identity, Commit("maintenance"))
            self.record(table, "maintenance", ())
            if format == "v3":
                self.execute(f"ALTER FOREIGN TABLE {name} ADD _row_id bigint")
            if identity == "nullable":
                self.edit_metadata(table, lambda metadata: metadata["schemas"][-1].update(
                    {"identifier-field-ids": [1]}))

    def step_add_column(self, name, column):
        table = self.tables[name]
        require(column not in table.added and table.identity != "nullable")
        clause = f"DEFAULT {DEFAULT_C}" if column == "c" else "GENERATED ALWAYS AS (a + b) STORED"
        self.execute(f"ALTER TABLE {name} ADD {column} int {clause}")
        table.added.add(column)
        self.altered = self.number
        self.record(table, "alter", table.head.rows)

    def step_limit_snapshots(self, limit):
        """From now on, maintenance moves nearly all of the history into segments."""
        properties = json.dumps({"lakefdw.snapshot-limit": str(limit)})
        for name in self.tables:
            self.execute(f"SELECT lake.set_properties('{name}', '{properties}')")
        self.has_segments = True

    def step_compact(self, name):
        self.execute("SELECT lake." + COMPACTIONS["all"].replace("'t'", f"'{name}'"))
        self.record(self.tables[name], "maintenance", self.tables[name].head.rows)

    # Writes.  A change_* method returns SQL, the Rows that it removes, and the values that it adds.

    def insertion(self, table, rows):
        width = 4 + ("c" in table.added)
        listed = ", ".join(str(row[:width]) for row in sorted(rows, key=str))
        return f"INSERT INTO {table.name} ({', '.join(Values._fields[:width])}) " \
               f"VALUES {listed.replace('None', 'NULL')}"

    def change_insert(self, table, keys, value, repeats):
        present = {row.values.k for row in table.head.rows}
        keys = [k for k in keys if (k is not None or table.identity in ("nullable", "none")) and
                (k not in present or repeats and table.identity != "key")]
        rows = [(k, 0 if table.identity == "key" else self.number * 10 + i, value, 0, DEFAULT_C)
                for i, k in enumerate(keys)]
        return self.insertion(table, rows), [], rows

    def matching(self, table, keys, test=lambda row: True):
        """Returns a condition and its rows.  Those are only one of each key, if it repeats."""
        rows = sorted((row for row in table.head.rows if row.values.k in keys and test(row.values)),
                      key=lambda row: row.values.n * (-1) ** self.number)
        rows = list({row.values.k: row for row in rows}.values())
        column = "k" if table.identity == "key" else "n"
        return f"{column} = ANY (ARRAY{sorted(getattr(row.values, column) for row in rows)})", rows

    def change_delete(self, table, keys):
        condition, rows = self.matching(table, keys)
        return f"DELETE FROM {table.name} WHERE {condition}", rows, []

    def change_update(self, table, keys, changes):
        # Equal rows without a key are left to history_model.py.
        changes = {column if column in {"a", *table.added} else "b":
                   value if table.identity == "key" else 10 + self.number
                   for column, value in changes.items()}
        condition, rows = self.matching(table, keys, lambda row: row._replace(**changes) != row)
        assignments = ", ".join(f"{column} = {value}" for column, value in changes.items())
        return (f"UPDATE {table.name} SET {assignments} WHERE {condition}", rows,
                [row.values._replace(**changes) for row in rows])

    def change_key(self, table, keys):
        k = next((k for k in keys if k is not None and not model.find(table.head.rows, "k", k)), -1)
        condition, rows = self.matching(table, keys[:1] * (table.identity == "key" and k >= 0))
        return (f"UPDATE {table.name} SET k = {k} WHERE {condition}", rows,
                [row.values._replace(k=k) for row in rows])

    def change_reload(self, table, keys):
        delete, rows, _ = self.change_delete(table, keys * (table.identity == "key"))
        equal = [row.values for row in rows]
        return f"{delete}; {self.insertion(table, equal)}", rows, equal

    def step_write(self, role, names, kind, *arguments):
        """Changes some tables in one transaction."""
        changes = [(table, *getattr(self, f"change_{kind}")(table, *arguments))
                   for table in map(self.tables.get, names)]
        self.execute(f"SET SESSION AUTHORIZATION {role};" +
                     "".join(f"{sql};" for _, sql, old, new in changes if old or new))
        self.execute("RESET SESSION AUTHORIZATION")
        for table, _, old, new in changes:
            self.record(table, "write", table.head.rows - set(old) | set(map(new_row, new)), role)

    def step_replace(self, name, keys, value):
        """Leaves what Spark's REPLACE TABLE does: an append without a parent, in the old log."""
        def remove_main(metadata):
            del metadata["refs"]["main"], metadata["current-snapshot-id"]

        def edit(metadata):
            snapshot = metadata["snapshots"][-1]
            snapshot["summary"] = {key: text for key, text in snapshot["summary"].items()
                                   if "lakefdw" not in key + text} | {"engine-name": "spark"}

        table = self.tables[name]
        empty = dataclasses.replace(table, head=Commit("write"))
        insert, _, rows = self.change_insert(empty, keys, value, False)
        require(self.format != "delta" and table.head.rows and rows)
        self.edit_metadata(table, remove_main)
        self.execute(insert)
        self.edit_metadata(table, edit)
        self.record(table, "replacement", map(new_row, rows))

    # Checking a call

    def list_conflicts(self, plan, arguments):
        """Returns the conflicts, or None after a permitted refusal."""
        result = self.attempt("SELECT to_jsonb(base), to_jsonb(current), to_jsonb(incoming) "
                              f"FROM lake.conflicts(NULL::{plan.table.name}, {arguments})")
        if result.state and not (result.state == REFUSED and (plan.obstacle or plan.excuse)):
            raise Failure(f"lake.conflicts fails with {result.state}", result.message)
        return None if result.state else [tuple(map(parse, row)) for row in result.rows]

    def check_conflicts(self, verdict, listed):
        """Narrows the verdict's choices to those that agree with lake.conflicts."""
        # The listing assumes that a row's earlier conflicts are skipped.
        known = 1 if verdict.overwrites else None
        by_key = collections.defaultdict(list)
        for conflict in listed:
            by_key[next(filter(None, conflict)).k].append(conflict)
        for unit, k in verdict.keys.items():
            if k not in verdict.contested:
                choices, found = verdict.choices[unit], tuple(by_key.get(k, ()))
                verdict.choices[unit] = [c for c in choices if c.conflict[:known] == found[:known]]
                if not verdict.choices[unit]:
                    raise Failure("wrong conflict" if choices[0].conflict else "needless conflict",
                                  f"listed {found}\nexpected {choices[0].conflict}")

    def check_refusal(self, plans, result, on_conflict):
        stops = on_conflict == "error"
        obstacle = excuse = None
        for _, _, verdict, required, permitted in plans:
            obstacle = obstacle or required or first_reason(
                conflict=stops and verdict.must_conflict)
            excuse = excuse or permitted or first_reason(
                no_key=verdict.contested, unproven=stops and verdict.may_conflict)
        if obstacle and not result.state:
            raise Failure(f"not refused: {obstacle}", str(result.rows))
        if result.state and not (result.state == REFUSED and (obstacle or excuse)):
            raise Failure(f"needless refusal {result.state}", result.message)
        if result.state:
            self.counts[f"{'required' if obstacle else 'permitted'} refusals",
                        obstacle or excuse] += 1
            raise Skip

    def check_rows(self, plan):
        """Returns the Choices that the call has made."""
        actual, chosen = collections.defaultdict(list), []
        for row in self.read(plan.table):
            actual[plan.verdict.unit(row)].append(row)
        for unit, choices in plan.verdict.choices.items():
            found = actual.get(unit, [None])
            chosen.append(next((c for c in choices if [model.values(c.row)] == found), None))
            if not chosen[-1]:
                raise Failure("wrong merge", f"{plan.table.name} has {found}\nexpected {choices}")
        return chosen

    def accept(self, plan, kind, outcome):
        """Checks the table and its row of the result, and records the commit."""
        table, verdict, before = plan.table, plan.verdict, plan.table.head
        previous_id, current_id, growth, combined, conflicts = (n and int(n) for n in outcome)
        chosen, commits = self.check_rows(plan), sum(plan.runs, [])
        rows = {choice.row for choice in chosen} - {None}
        if commits and kind == "pick" and current_id == commits[-1].id:
            table.head, growth = commits[-1], None
        else:
            self.record(table, kind, rows, obscures={verdict.keys[u] for u in verdict.changed},
                        **{"undoes" if kind == "revert" else "picks": commits})
        is_exact = not (verdict.contested or plan.excuse)
        if ((previous_id, current_id) != (before.id, table.head.id) or
                growth not in (None, len(rows) - len(before.rows)) or is_exact and (
                    conflicts != sum(len(choice.conflict) for choice in chosen) or
                    len(verdict.merges) == 1 and combined != sum(c.is_combined for c in chosen))):
            raise Failure("wrong result", f"{outcome}\n{chosen}")
        if table.head is not before:
            features = {"several runs": len(plan.runs) > 1, "combined rows": combined,
                        "added column": table.added and commits[0].step < self.altered,
                        "ambiguous key": table.identity != "none" and
                        verdict.ambiguous & table.head.obscures}
            self.counts.update((kind, name) for name in {
                self.format, table.identity, *filter(features.get, features),
                *(f"of {commit.kind}" for commit in commits)})
        return conflicts

    def apply(self, kind, plans, call, arguments, on_conflict):
        """Checks a call, and lake.conflicts with the given arguments before and after it."""
        # Without a key, that is like reverting a DELETE after the row was inserted again.
        require(not any(plan.verdict.repeats_item for plan in plans))
        listings = [self.list_conflicts(plan, arguments) for plan in plans]
        for plan, listed in zip(plans, listings):
            # For commits that have been undone or picked, it lists the conflicts of that call.
            if plan.runs and not (plan.obstacle or plan.excuse):
                self.check_conflicts(plan.verdict, listed)
        result = self.attempt(f"SELECT {OUTCOME} FROM lake.{call}, on_conflict => '{on_conflict}')")
        self.check_refusal(plans, result, on_conflict)
        outcomes = {name: outcome for name, *outcome in result.rows}
        for plan, listed in zip(plans, listings):
            conflicts = self.accept(plan, kind, outcomes[plan.table.name])
            self.counts["resolved conflicts", on_conflict] += conflicts
            if plan.runs and not plan.excuse and bool(listed) != bool(conflicts):
                raise Failure("call disagrees with lake.conflicts", f"{conflicts}\n{listed}")
            if conflicts and sides(after := self.list_conflicts(plan, arguments)) != sides(listed):
                raise Failure("other conflicts afterwards", f"{after}\ninstead of {listed}")

    # Reverts, rollbacks and cherry-picks

    def period(self, since, until, role):
        """Returns SQL arguments, and a function that tests a Commit."""
        return (f"since => {self.time(since)}" + (f", until => {self.time(until)}" if until else "")
                + (f", committed_by => '{role}'" if role else ""),
                lambda c: since < c.step <= (until or c.step) and role in (None, c.role))

    def plan_revert(self, table, is_wanted, on_conflict, since=None):
        lineage = table.head.lineage()
        runs = model.select_runs(lineage, is_wanted, since is not None)
        selected = set().union(*runs)
        later = lineage[lineage.index(runs[0][0]):] if runs else []
        others = [commit for commit in later if commit not in selected]
        verdict = model.Verdict(table.head.rows, model.inverse_merges(runs, lineage),
                                table.identity != "none", True, on_conflict)
        is_cut = since and any(c.kind == "replacement" and c.step > since and
                               c.before is not table.at(since) for c in lineage)
        return Plan(table, runs, verdict, first_reason(replaced_since=is_cut), first_reason(
            reverted_before=(since is None or table.identity != "key") and
            any(selected.intersection(commit.undoes) for commit in others),
            restore=any(commit.kind == "restore" for commit in later),
            reverted_out_of_order=any(
                undone.step < c.step < commit.step and changed_keys(undone) & changed_keys(c)
                for commit in others for undone in commit.undoes for c in selected)))

    def step_revert(self, name, since, until, role, on_conflict):
        """Reverts a period in one table, or in the schema if name is None."""
        arguments, is_wanted = self.period(since, until, role)
        plans = [self.plan_revert(table, is_wanted, on_conflict, since)
                 for table in self.tables.values() if name in (None, table.name)]
        call = f"revert_snapshot('{name}'" if name else "revert_schema('test'"
        self.apply("revert", plans, f"{call}, {arguments}", arguments, on_conflict)
        self.counts["revert", "several tables"] += sum(bool(plan.runs) for plan in plans) > 1

    def step_revert_ids(self, name, age, length, on_conflict):
        table = self.tables[name]
        commits = [c for c in table.head.lineage() if c.kind != "maintenance"][::-1][age:][:length]
        require(commits)
        arguments = f"{commits[-1].id}, through => {commits[0].id}"
        self.apply("revert", [self.plan_revert(table, commits.__contains__, on_conflict)],
                   f"revert_snapshot('{name}', {arguments}", arguments, on_conflict)

    def step_rollback(self, step):
        require(step >= self.altered and all(t.at(step).before for t in self.tables.values()))
        self.execute(f"SELECT lake.rollback_schema('test', {self.time(step)})")
        for table in self.tables.values():
            target, head = table.at(step), table.head
            while head is not target and head.kind == "maintenance" and head.before:
                head = head.before
            if self.format == "delta":
                undone = [commit for commit in table.head.lineage() if commit.step > step]
                self.record(table, "restore", target.rows, target=target, undoes=undone,
                            obscures={r.values.k for c in undone for r in c.rows ^ c.before.rows})
            elif head is not target:
                table.head = target

    def step_pick(self, name, since, until, role, on_conflict):
        table = self.tables[name]
        main, in_period = table.head.lineage(True), self.period(since, until, None)[1]
        arguments, is_wanted = self.period(since, until, role)
        lost = [commit for commit in table.commits.values()
                if commit not in main and commit.kind != "maintenance" and in_period(commit)]
        line = lost[-1].lineage(True) if lost else []
        runs = model.select_runs(line, lambda commit: commit in lost and is_wanted(commit), True)
        selected = set().union(*runs)
        # merge_table.py picks the other kinds.
        require(all(commit.kind in ("write", "replacement") for commit in selected))
        merges = [model.Merge(run[0].before.rows, run[-1].rows, ()) for run in runs]
        verdict = model.Verdict(table.head.rows, merges, table.identity != "none", False,
                                on_conflict)
        excuse = first_reason(
            picked_before=any(selected.intersection(commit.picks) for commit in main),
            replaced=runs and any(c.kind == "replacement" and c not in line for c in main))
        plan = Plan(table, runs, verdict, first_reason(several_lines=set(lost) - set(line)), excuse)
        # Without a key, the statements' conditions would have to hold too.
        self.apply("pick", [plan], f"cherrypick_snapshot('{name}', {arguments}, "
                   f"force => {table.identity == 'none'}",
                   f"{arguments}, operation => 'cherrypick'", on_conflict)
