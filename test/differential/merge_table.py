"""Compares cherry-picks and merges with a three-way merge of heap twins (merges.sql).

A line has the form "merges: NUMBER STEP ARGUMENTS", as in history_table.py.  A table's rows are
identified by its primary key k, by row ids, or only by their values.  With row ids, column n is
unique and never updated, so the twins use it as their key.  lakefdw does not know that.
"""
import collections
import copy
import dataclasses
import itertools
import json
import pathlib
import re

from history_model import difference
from history_table import COMPACTIONS, REFUSED, Session, Skip, require, values_sql
from twins import Failure

# What one rule demands of a call.  It must fail if there is an obstacle, and may if there is an
# excuse.  "query" returns the resulting rows.
Outcome = collections.namedtuple("Outcome", "rule query rows conflicts obstacle excuse")


class Commit:
    """kind is insert, update, delete, upsert, pick, revert, restore, or neutral."""

    def __init__(self, kind, parent, twin, sources=(), reads=None, reverted=None):
        self.kind, self.parent, self.twin = kind, parent, twin
        self.reads = reads          # the recorded condition of its statement
        self.reverted = reverted
        self.changes = {self}.union(*(source.changes for source in sources))
        self.applied = self.changes | (parent.applied if parent else set())
        self.lineage = [*parent.lineage, self] if parent else [self]


EMPTY = Commit("neutral", None, 0)


@dataclasses.dataclass
class State:
    """The part of the model that a transaction or savepoint rolls back."""
    heads: dict         # branch -> Commit
    ids: dict           # Commit -> snapshot id, including expired ones
    pending: list       # Commits that have no snapshot yet
    bases: dict         # branch -> its newest Commit that has been on main


def first_reason(**reasons):
    return next((name.replace("_", " ") for name, holds in reasons.items() if holds), None)


def repeats_id(rows):
    return len({json.loads(row)["n"] for row in rows}) < rows.total()


class Table(Session):
    """The table t, its twins and its graph of commits."""

    maps_columns = True     # in Delta, where renaming needs it

    def __init__(self, counts):
        super().__init__(counts)
        self.state = State({"main": EMPTY}, {EMPTY: None}, [], {})
        self.saved = []         # the State at BEGIN and at each savepoint
        self.retained = []      # Commits, oldest first
        self.outdated = {EMPTY}     # Commits whose snapshots lack a change of their twins' columns
        self.versions = itertools.count(1)
        self.identity = None
        self.column = "v"       # the current name of that column

    def bag(self, sql):
        return collections.Counter(row[0] for row in self.query(sql))

    def exists(self, rows):
        return bool(self.query(f"SELECT 1 FROM {rows}"))

    def read(self, branch):
        source = "t" if branch == "main" else f"lake.at(NULL::t, ref => '{branch}')"
        return self.bag(f"SELECT to_jsonb(x) FROM {source} x")

    def try_to(self, sql, branch="main", record=True):
        """Runs a statement that may fail, without aborting the transaction."""
        if not self.saved:
            setting = "" if branch == "main" else f"SET LOCAL lakefdw.branch = {branch}; "
            return self.attempt(setting + sql, record)
        require(branch == "main")
        self.execute("SAVEPOINT call", record)
        result = self.attempt(sql, record)
        self.execute("ROLLBACK TO call; RELEASE call" if result.state else "RELEASE call", record)
        return result

    # The graph of commits

    def head(self, branch):
        require(branch in self.state.heads)
        return self.state.heads[branch]

    def ancestor(self, branch, distance):
        lineage = self.head(branch).lineage
        require(distance < len(lineage) and lineage[-1 - distance] in self.retained)
        return lineage[-1 - distance]

    def has_expired(self, commits):
        return not set(commits) <= {EMPTY, *self.retained, *self.state.pending}

    def add(self, branch, kind, rows, **details):
        """Records a commit, given a query for its rows."""
        twin = next(self.versions)
        self.query(f"SELECT store({twin}, r) FROM ({rows}) x (r) WHERE r IS NOT NULL")
        self.state.heads[branch] = Commit(kind, self.head(branch), twin, **details)
        self.state.pending.append(self.head(branch))

    def move(self, branch, target):
        """Moves a branch to an existing commit, and updates the recorded bases."""
        heads, bases = self.state.heads, self.state.bases
        if branch == "main":
            for name, base in bases.items():
                own = heads[name].lineage[len(base.lineage):]
                bases[name] = next((c for c in own[::-1] if c in target.lineage), base)
        elif heads.get(branch) is not target:
            shared = [commit for commit in target.lineage if commit in heads["main"].lineage][-1]
            twins = [name for name in sorted(bases) if shared is not target and
                     target in [heads[name], *heads[name].lineage[len(bases[name].lineage):]]]
            if branch in bases and bases[branch] in target.lineage[len(shared.lineage):]:
                twins.append(branch)
            bases[branch] = bases[twins[0]] if twins else shared
        heads[branch] = target

    def bind_snapshots(self):
        """A snapshot that the model does not expect must leave the rows as they were."""
        state = self.state
        commits = {id: commit for commit, id in state.ids.items()}
        snapshots = self.query("SELECT snapshot_id, parent_id FROM lake.snapshots('t')")
        for position, (id, parent_id) in enumerate(snapshots):
            if id not in commits:
                parent = commits[parent_id]
                commits[id] = (state.pending.pop(0) if state.pending else
                               Commit("neutral", parent, parent.twin))
                if commits[id].parent is not parent:
                    raise Failure("wrong parent", f"of snapshot {id}")
                state.ids[commits[id]] = id
                self.name_snapshot(id, position)
        self.retained = [commits[id] for id, _ in snapshots]
        for name, id in self.query("SELECT name, snapshot_id FROM lake.refs('t')"):
            if state.heads[name] not in state.pending or not self.saved:
                if commits[id].twin != state.heads[name].twin:
                    raise Failure("wrong snapshot", f"{name} is at {id}")
                state.heads[name] = commits[id]

    def synchronize(self):
        if not (self.saved and self.format == "delta"):
            self.bind_snapshots()
        for branch, head in self.state.heads.items():
            expected, actual = self.bag(f"SELECT twin_rows({head.twin})"), self.read(branch)
            if actual != expected:
                raise Failure("wrong rows", f"in {branch}\n{difference(expected, actual)}")

    # Tables and transactions

    def step_create(self, format, identity, mode, partitioning):
        self.identity = identity
        self.query(pathlib.Path(__file__).with_name("merges.sql").read_text("utf-8"))
        self.create("k int NOT NULL, p int, v int, n int", format, mode, partitioning,
                    ", primary_key 'k'" if identity == "key" else "", self.maps_columns)

    def step_begin(self):
        self.execute("SAVEPOINT step" if self.saved else "BEGIN")
        self.saved.append(State(*map(copy.copy, vars(self.state).values())))

    def step_end(self, keep):
        require(self.saved)
        saved, parts = self.saved.pop(), self.state.pending
        self.execute(("RELEASE step" if keep else "ROLLBACK TO step; RELEASE step") if self.saved
                     else "COMMIT" if keep else "ROLLBACK")
        if not keep:
            self.state = saved
        elif self.format == "delta" and not self.saved and len(parts) > 1:
            # All of a transaction is one version.
            parts[:] = [Commit("pick", parts[0].parent, parts[-1].twin, parts)]
            self.state.heads["main"] = parts[0]

    # Writes

    def write(self, branch, kind, sql, reads=None):
        """Runs a statement on t and on a copy of its twin, unless it would fail or do nothing."""
        # Consecutive statements of a transaction would share a snapshot.
        require(all(commit.kind == "pick" for commit in self.state.pending[-1:]))
        self.query(f"DELETE FROM draft; SELECT store(-1, twin_rows({self.head(branch).twin}))")
        require(not self.execute(sql.replace("@", "draft"), record=False).tag.endswith(" 0"))
        require(self.identity != "key" or not self.exists("draft GROUP BY k HAVING count(*) > 1"))
        if self.write_outside(branch, kind, sql, reads):
            reads = None
        else:
            result = self.try_to(re.sub(r"\bv\b", self.column, sql.replace("@", "t")), branch)
            # An exchange of two keys passes through a duplicate.
            require(not (result.state == "23505" and "SET k" in sql))
            if result.state:
                raise Failure(f"unexpected error {result.state}", result.message)
        self.add(branch, kind, "SELECT twin_rows(-1)", reads=reads)

    def write_outside(self, branch, kind, sql, condition):
        """Returns true if another engine has made the change.  See test/interop."""
        return False

    def insertion(self, rows, skips_existing):
        rows = [(*row, self.number * 10 + row[0] if self.identity == "ids" else 0) for row in rows]
        return (f"INSERT INTO @ SELECT * FROM ({values_sql(rows)}) s (k)" +
                (" WHERE k NOT IN (SELECT k FROM @)" if skips_existing else ""))

    def step_insert(self, branch, rows):
        self.write(branch, "insert", self.insertion(rows, self.identity == "key"))

    def step_delete(self, branch, condition):
        self.write(branch, "delete", f"DELETE FROM @ WHERE {condition}", condition)

    def step_update(self, branch, condition, change):
        self.write(branch, "update", f"UPDATE @ SET {change} WHERE {condition}", condition)

    def step_upsert(self, branch, rows):
        condition = f"k IN {tuple(row[0] for row in rows)}"
        self.write(branch, "upsert",
                   f"UPDATE @ SET v = 3 WHERE {condition}; {self.insertion(rows, True)}", condition)

    # Commands that change no row

    def step_compact(self, kind):
        require(not self.saved)
        self.execute("SELECT lake." + re.sub(r"\bv\b", self.column, COMPACTIONS[kind]))

    def step_expire(self, count, all_older):
        others = [commit for commit in self.retained if commit not in self.state.heads.values()]
        require(not self.saved and count < len(others))
        ids = [self.state.ids[commit] for commit in others[::-1][count:][:None if all_older else 1]]
        self.execute(f"SELECT lake.expire_snapshots('t', snapshot_ids => ARRAY{ids})")
        self.execute("SELECT lake.process_deletions()")

    def alter(self, action, rewrites=False):
        require(not self.saved)
        self.execute(f"ALTER TABLE t {action}")
        self.query(f"ALTER TABLE twin {action}")
        if rewrites or self.format == "delta":
            self.outdated.update(self.retained)

    def step_add_column(self, default):
        self.alter(f"ADD c{self.number} int" + (f" DEFAULT {default}" if default else ""),
                   default and self.format != "v3")

    def step_rename(self):
        require(self.format != "delta" or self.maps_columns)
        self.alter(f"RENAME {self.column} TO v{self.number}")
        self.column = f"v{self.number}"

    def step_partition(self, fields):
        require(not self.saved)
        self.execute(f"ALTER FOREIGN TABLE t OPTIONS (partition_by '{fields}')")

    # Branches, rollbacks and reverts

    def step_fork(self, branch, origin):
        require(not self.saved)
        head, verb = self.ancestor(origin, 0), "replace" if branch in self.state.heads else "create"
        self.execute(f"SELECT lake.{verb}_branch('t', '{branch}', {self.state.ids[head]})")
        self.move(branch, head)

    def step_rollback(self, distance):
        target = self.ancestor("main", distance)
        require(not self.saved and target not in self.outdated)
        self.execute(f"SELECT lake.set_current_snapshot('t', {self.state.ids[target]})")
        if self.format != "delta":
            self.move("main", target)
        elif self.count_snapshots() > len(self.retained):
            self.add("main", "restore", f"SELECT twin_rows({target.twin})")
            self.head("main").applied = target.applied | {self.head("main")}

    def count_snapshots(self):
        return self.query("SELECT count(*) FROM lake.snapshots('t')")[0][0]

    def step_revert(self, branch, distance):
        """history_model.py and undo_model.py decide when a revert must succeed."""
        commit = self.ancestor(branch, distance)
        require(not self.saved and commit.parent not in self.outdated)
        id = self.state.ids[commit]
        listed = self.try_to(f"SELECT * FROM lake.conflicts(NULL::t, revert => {id})", branch)
        result = self.try_to(f"SELECT lake.revert_snapshot('t', {id})", branch)
        require(result.state not in (REFUSED, "23505"))
        if result.state or listed.state or listed.rows:
            raise Failure("revert disagrees with lake.conflicts", f"{result}\n{listed}")
        require(self.count_snapshots() > len(self.retained))
        twins = commit.twin, self.head(branch).twin, commit.parent.twin
        rule = f"key{*twins, 'k', 'error'}" if self.identity == "key" else f"value{twins}"
        self.add(branch, "revert", f"SELECT result FROM merge_by_{rule}", reverted=commit)

    # The rules of cherry-picks and merges

    def evaluate(self, rule, call, on_conflict):
        rows = self.query(f"SELECT * FROM {call}")
        result, conflicts = (collections.Counter(row[i] for row in rows if row[i]) for i in (0, 1))
        return Outcome(rule, f"SELECT result FROM {call}", result, conflicts,
                       first_reason(conflict=conflicts and on_conflict == "error"), None)

    def by_value(self, twins, changes, on_conflict, force):
        require(not self.exists(f"is_ambiguous{twins} x WHERE x"))
        base, current, incoming = twins
        outcome = self.evaluate("values", f"merge_by_value{twins}", on_conflict)

        def has_gained(conditions):
            return conditions and self.exists(
                f"gained({base}, {current}), jsonb_populate_record(NULL::twin, r) "
                f"WHERE {' OR '.join(conditions)}")

        kinds = {commit.kind for commit in changes}
        adds, is_changed = self.exists(f"gained({base}, {incoming})"), has_gained(["true"])
        is_unpaired = outcome.conflicts and (on_conflict == "skip" or is_changed)
        is_stale = not force and has_gained([commit.reads for commit in changes if commit.reads])
        return outcome._replace(
            obstacle=outcome.obstacle or first_reason(
                possible_duplicate=is_unpaired and (adds or on_conflict == "overwrite"),
                conditions=is_stale and (adds or on_conflict != "skip") and
                not self.has_expired(changes)),
            # An UPDATE adds rows even if it changes no value.
            excuse=first_reason(
                possible_duplicate=is_unpaired and kinds - {"delete", "neutral"},
                conditions=is_stale,
                wider_conditions=not force and is_changed and kinds & {"upsert", "revert", "pick"}))

    def with_conditions(self, outcome, twins, changes, on_conflict):
        """Row ids do not show that both sides have inserted or reloaded the same item."""
        base, current, incoming = ({json.loads(row)["n"] for row in
                                    self.bag(f"SELECT twin_rows({twin})")} for twin in twins)
        is_doubtful = incoming - base and any(c.reads for c in changes)
        has_gained = self.exists(f"gained({twins[0]}, {twins[1]})")
        loser, inserted = (2, incoming - base) if on_conflict == "skip" else (1, current - base)
        may_reload = inserted and any(json.loads(row)[loser] is None for row in outcome.conflicts)
        may_reload = may_reload or base - current - incoming and (current | incoming) - base
        return outcome._replace(excuse=first_reason(conditions=is_doubtful and has_gained,
                                                    possible_duplicate=may_reload))

    def outcomes(self, commits, source, head, on_conflict, force):
        """Lists what the rules that may apply demand."""
        twins = (commits[0].parent if commits else source).twin, head.twin, source.twin
        apart = set(source.lineage) ^ set(head.lineage)
        outcomes = []
        if key := {"key": "k", "ids": "n"}.get(self.identity):
            outcomes.append(self.evaluate(self.identity, f"merge_by_key{*twins, key, on_conflict}",
                                          on_conflict))
        changes = set().union(*(commit.changes for commit in commits))
        if self.identity == "ids" and not force:
            outcomes[0] = self.with_conditions(outcomes[0], twins, changes, on_conflict)
        # Cherry-picks and reverts can assign new row ids.
        if not key or self.identity == "ids" and (
                self.has_expired(source.lineage + head.lineage) or
                any(commit.kind in ("pick", "revert") for commit in apart)):
            outcomes.append(self.by_value(twins, changes, on_conflict, force))
            # If "overwrite" has brought a later version of a row, its values do not show that.
            require(not (key and repeats_id(outcomes[-1].rows) and source not in head.applied and
                         any(source in commit.lineage for commit in head.applied)))
        return outcomes

    def judge_history(self, commits, source, head, is_merge, force):
        """Returns an obstacle and an excuse that do not depend on the rows."""
        changes = set().union(*(commit.changes for commit in commits))
        repeated = set() if is_merge and self.identity == "key" else changes & head.applied
        apart = set(source.lineage) ^ set(head.lineage) | changes
        is_incomplete = self.has_expired(other for commit in apart
                                         for other in (commit.parent, *commit.changes))
        # The caller vouches that this is not so.
        require(not (is_incomplete and force and repeated))
        kinds = {commit.kind for commit in changes}
        is_delta = self.format == "delta"
        undoes_restore = any(commit.reverted and commit.reverted.kind == "restore"
                             for commit in apart)
        # Does a side lack some of the changes of a commit that both have received?
        is_undone = not force and self.identity == "key" and any(
            self.bag(f"SELECT twin_rows({side.twin})") != self.evaluate(
                "key", f"merge_by_key{commit.parent.twin, side.twin, commit.twin, 'k', 'skip'}",
                "skip").rows
            for commit in commits if commit.changes & head.applied for side in (head, source))
        return (first_reason(applied_twice=any(commit.kind != "neutral" for commit in repeated)),
                first_reason(applied_twice=repeated, expired_history=is_incomplete,
                             repeats_a_version=is_delta and kinds & {"restore", "revert", "pick"},
                             reverted_restore=undoes_restore, undone_pick=is_undone,
                             revert_without_a_key="revert" in kinds and self.identity != "key"))

    def apply(self, name, call, arguments, commits, source, into, on_conflict, force):
        """Checks a call that applies commits, and lake.conflicts with the given arguments."""
        head = self.head(into)
        # The files of an append can still be added, but not compared or given a newer default.
        lacks_base = commits and self.has_expired([commits[0].parent])
        require(not (lacks_base and source in self.outdated))
        obstacle, excuse = self.judge_history(commits, source, head, name == "merge", force)
        outcomes = self.outcomes(commits, source, head, on_conflict, force)
        listed = self.try_to("SELECT jsonb_build_array(base, current, incoming) "
                             f"FROM lake.conflicts(NULL::t, {arguments})")
        result = self.try_to(f"SELECT current_snapshot_id, conflicts FROM lake.{call}, "
                             f"on_conflict => '{on_conflict}', force => {force})")
        states = {None, REFUSED, "23505" if lacks_base and on_conflict == "error" else None}
        if {listed.state, result.state} - states or listed.state and not (
                lacks_base or result.state and excuse or
                not commits and self.has_expired(self.state.ids)):
            raise Failure(f"{name} fails with {result.state}, its listing with {listed.state}",
                          f"{result.message}\n{listed.message}")
        # After a merge, lake.conflicts lists the conflicts that it has resolved.
        if not listed.state and not obstacle and (commits or source.kind != "pick"):
            conflicts = collections.Counter(row[0] for row in listed.rows)
            detail = difference(outcomes[0].conflicts, conflicts)
            outcomes = [outcome for outcome in outcomes if outcome.conflicts == conflicts]
            if not outcomes:
                raise Failure("wrong conflicts", detail)
        if result.state:
            required = obstacle or outcomes[0].obstacle
            reason = required or excuse or outcomes[-1].obstacle or next(
                (outcome.excuse for outcome in outcomes if outcome.excuse), None)
            if not reason:
                raise Failure(f"{name} is refused", result.message)
            self.counts["required refusals" if required else "permitted refusals", reason] += 1
            raise Skip
        actual, (id, count) = self.read(into), map(int, result.rows[0])
        outcome = min(outcomes, key=lambda other: (bool(other.obstacle), other.rows != actual))
        if obstacle or outcome.obstacle:
            raise Failure(f"{name} is not refused: {obstacle or outcome.obstacle}", str(actual))
        if (actual, count) != (outcome.rows, outcome.conflicts.total()):
            raise Failure(f"wrong {name}", f"{count} conflicts\n{difference(outcome.rows, actual)}")
        if self.identity == "ids" and repeats_id(actual):
            raise Failure("two versions of a row", str(actual))
        if id == self.state.ids[source] and self.format != "delta":
            self.move(into, source)
            self.counts["succeeded", "fast-forward"] += source is not head
        elif "no changes to apply" not in self.notices:
            self.add(into, "pick", outcome.query, sources=commits)
            self.counts.update(("succeeded", what) for what in (name, self.format, outcome.rule))
        if count:
            self.counts["resolved conflicts", f"{on_conflict} by {outcome.rule}"] += 1

    def step_pick(self, age, length, may_repeat, on_conflict, force):
        """Picks "length" commits.  "age" counts the newer candidates for the last of them."""
        ids, applied = self.state.ids, self.head("main").applied
        others = [commit for commit in self.retained if may_repeat or commit not in applied]
        require(others)
        source = others[-1 - age % len(others)]
        first = next(commit for commit in source.lineage[-length:] if commit in others)
        commits = source.lineage[source.lineage.index(first):]
        through = f", through => {ids[source]}" if first is not source else ""
        self.apply("range" if through else "pick",
                   f"cherrypick_snapshot('t', {ids[first]}{through}",
                   f"cherrypick => {ids[first]}{through}", commits, source, "main", on_conflict,
                   force)

    def step_merge(self, branch, into, on_conflict, force):
        source, head = self.head(branch), self.head(into)
        commits = [commit for commit in source.lineage if commit not in head.lineage]
        # What main has rolled back stays away, unless expiration has hidden the base.
        if into == "main" and self.state.bases[branch] in commits:
            require(not self.has_expired(self.state.ids))
            del commits[:commits.index(self.state.bases[branch]) + 1]
            # With nothing else, the merge needs force.
            require(commits or force)
        # Others that it has rolled back need force, which lake.conflicts lacks.
        require(not self.rolled_back() & {self.state.ids.get(commit) for commit in commits})
        # The base follows the commits that the target has taken already, and not reverted.
        reverted = set().union(*(commit.reverted.changes for commit in head.applied
                                 if commit.reverted in head.lineage))
        require(not (head.applied & set(commits) and self.has_expired(head.applied)))
        while commits and commits[0] in head.applied - reverted:
            del commits[0]
        self.apply("merge", f"merge_branch('t', '{branch}', '{into}'",
                   f"merge => '{branch}', \"into\" => '{into}'", commits, source, into, on_conflict,
                   force)
        self.move(branch, self.head(into))
