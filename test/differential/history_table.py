"""Runs the steps of a history script on a lake table, and compares it with a model.

A line has the form "history: NUMBER STEP ARGUMENTS".  STEP is a step_* method
of Table, and ARGUMENTS are Python literals.  They refer to a snapshot by the
NUMBER of a step that created it.  A step that lacks what it needs is skipped,
so that any lines can be removed from a script.
"""
import ast
import collections
import copy
import dataclasses
import json
import re

import history_model as model
import twins
from history_model import Commit, Counts, Row, values_of
from twins import Failure

REFUSED = "55000"
# The model's branch for a transaction that sets lakefdw.wap_id.
STAGED = "staged"
COMPACTIONS = {
    "all": """rewrite_data_files('t', options => '{"rewrite-all": true}')""",
    "some": """rewrite_data_files('t', options => '{"min-input-files": 2}', "where" => 'p = 0')""",
    "sorted": """rewrite_data_files('t', 'sort', 'v, k DESC', '{"rewrite-all": true}')""",
    "deletes": """rewrite_position_delete_files('t', '{"rewrite-all": true}')""",
    "manifests": "rewrite_manifests('t')"}


class Skip(Exception):
    """The step does not apply, or was rightly refused."""


def require(condition):
    if not condition:
        raise Skip


def values_sql(rows):
    return "VALUES " + ", ".join(map(str, rows))


def condition_sql(condition):
    return f"{condition[0]} IN ({', '.join(map(str, condition[1]))})" if condition else "true"


@dataclasses.dataclass
class State:
    """The part of the model that a transaction or savepoint rolls back."""
    commits: dict       # snapshot id -> Commit, including expired ones; None is the empty table
    refs: dict          # branch or tag -> Commit
    parents: dict = dataclasses.field(default_factory=dict)     # snapshot id -> id of its parent
    pending: list = dataclasses.field(default_factory=list)     # Commits that have no snapshot yet
    reverted: frozenset = frozenset()   # the writes that any revert has concerned
    defaults: tuple = ()                # the values of added columns
    partitioning: str = ""              # "p", "" or "changed"

    def copy(self):
        return State(*map(copy.copy, vars(self).values()))


class Session:
    """Runs steps on the table t.  A subclass defines them, and synchronize()."""

    def __init__(self, counts):
        twins.reset_databases()
        self.connection = twins.connect("lake")
        self.counts = counts
        self.format = None
        self.number = 0
        self.notices = ""       # of the current step
        self.transcript = []    # the script for psql
        self.variables = {}     # snapshot id -> psql variable

    def close(self):
        self.connection.close()

    def attempt(self, sql, record=True):
        if record:
            text = re.sub(r"\d{10,}", lambda id: f":{self.variables[int(id[0])]}", sql)
            self.transcript.append(text.replace("; ", "\\; ") + ";")
        result = twins.execute(self.connection, sql)
        twins.check_internal_error(result)
        twins.check_warnings(self.connection)
        self.notices += "".join(self.connection.notices)
        self.connection.notices.clear()
        return result

    def execute(self, sql, record=True):
        result = self.attempt(sql, record)
        if result.state:
            raise Failure(f"unexpected error {result.state}", f"{sql}\n{result.message}")
        return result

    def query(self, sql, record=False):
        return [tuple(int(value) if value and value.isdigit() else value for value in row)
                for row in self.execute(sql, record).rows]

    def rolled_back(self):
        """Returns the ids of the snapshots that main has had, and has no longer."""
        return set() if self.format == "delta" else {id for (id,) in self.query("""
            SELECT a.snapshot_id FROM lake.history('t') JOIN lake.snapshots('t') s USING (snapshot_id),
                lake.ancestors_of('t', s.snapshot_id) a
            EXCEPT SELECT snapshot_id FROM lake.ancestors_of('t')""")}

    def name_snapshot(self, id, position):
        if self.format != "delta":
            self.variables[id] = f"s{len(self.variables)}"
            self.transcript.append(f"SELECT snapshot_id AS {self.variables[id]} "
                                   f"FROM lake.snapshots('t') OFFSET {position} LIMIT 1 \\gset")

    def create(self, columns, format, mode, partitioning, options="", maps_columns=False, name="t"):
        self.format = format
        if format == "delta":
            server, address = "delta", f"format 'delta', location '%s/delta/{name}'"
            properties = {f"delta.enable{name}": str(mode == "merge-on-read").lower()
                          for name in ("DeletionVectors", "ChangeDataFeed")}
            properties |= {"delta.columnMapping.mode": "name"} if maps_columns else {}
        else:
            server = "hosted"
            address = f"namespace 'test', table '{name}', format_version '{format[1]}'"
            properties = {f"write.{name}.mode": mode for name in ("delete", "update", "merge")}
            properties["write.wap.enabled"] = "true"
        options += f", properties '{json.dumps(properties)}'"
        options += f", partition_by '{partitioning}'" if partitioning else ""
        self.execute(f"SELECT run(format($$CREATE FOREIGN TABLE {name} ({columns}) SERVER {server} "
                     f"OPTIONS (create_if_missing 'true', {address}{options})$$, "
                     "current_setting('differential.directory')))")

    def run(self, line):
        _, number, step, arguments = (line + " ").split(" ", 3)
        self.number, self.notices = int(number), ""
        if self.format or step == "create":
            try:
                getattr(self, f"step_{step}")(*ast.literal_eval(f"[{arguments}]"))
                self.counts["steps", step] += 1
            except Skip:
                pass
            self.synchronize()


class Table(Session):
    """The table t and its model."""

    def __init__(self, counts):
        super().__init__(counts)
        self.state = State({None: Commit()}, {"main": Commit()})
        self.saved = []         # the State at BEGIN and at each savepoint
        self.branch = "main"
        self.has_row_ids = False
        self.retained = []      # the ids of the table's snapshots
        self.heads = {}         # branch or tag -> snapshot id
        self.uncertain = set()  # lineages that the model cannot tell from equal rows

    # Access to the database

    def read(self, source="t"):
        rows = self.query(f"SELECT * FROM {source}")
        # Rows from before ADD COLUMN are null in old snapshots, and when they are restored.
        if any(value not in (default, None) for row in rows for value, default in zip(row[3:], self.state.defaults)):
            raise Failure("wrong value in an added column", f"{source}: {rows}")
        return collections.Counter(row[:3] for row in rows)

    def call(self, name, call, must_succeed, check_refusal=None):
        """Returns the result of a function that may refuse."""
        if self.saved:
            self.execute("SAVEPOINT call")
        result = self.attempt(f"SELECT * FROM lake.{call}")
        if self.saved:
            self.execute("ROLLBACK TO call; RELEASE call" if result.state else "RELEASE call")
        if not result.state:
            self.counts["succeeded", name] += 1
            self.counts["required to succeed", f"{name.split()[0]} in {self.format}"] += must_succeed
            return [int(value) if value and value.isdigit() else value for value in result.rows[0]]
        if result.state != REFUSED or must_succeed:
            raise Failure(f"{name} fails with {result.state}", result.message)
        try:
            reason = check_refusal(result.message) if check_refusal else "not an ancestor"
        except Failure as failure:
            raise Failure(failure.kind, result.message) from None
        self.counts[f"{name.split()[0]} refused", reason] += 1
        raise Skip

    # The model's history

    @property
    def head(self):
        return self.state.refs[self.branch]

    def ancestors(self, id, visible=False):
        """Lists id and its ancestors, or only those that precede the first expired one."""
        ids = []
        while id is not None and (id in self.retained or not visible):
            ids.append(id)
            id = self.state.parents[id]
        return ids

    def find(self, step):
        ids = [id for id in self.retained if step in self.state.commits[id].steps]
        require(ids)
        return ids[0]

    def add(self, kind, rows, applied, reads=(), alone=True, interim=frozenset(), is_undo=False):
        """Records a commit.  Plain statements share one, as does all of a Delta transaction."""
        commit = Commit(kind, self.head, frozenset(rows), applied, tuple(reads), (self.number,), interim, alone, is_undo)
        pending = self.state.pending
        if pending and pending[-1] is self.head and (self.format == "delta" or not alone):
            has_steps = self.format == "delta" and (alone or self.head.is_alone)
            commit = pending.pop().then(commit)
            if has_steps:
                commit = dataclasses.replace(commit, kind="mixed")
        pending.append(commit)
        self.state.refs[self.branch] = commit

    def write(self, erased, written, reads=(), alone=False):
        applied = self.head.applied | ({self.number} if erased or written else set())
        self.add("change" if reads else "append", self.head.rows - erased | written, applied, reads, alone)
        if alone and self.branch == STAGED:
            # A staged overwrite can be read only by its id.
            self.state.refs[STAGED] = self.state.refs["main"]

    def bind(self, id, parent_id, operation):
        """Finds the Commit that a new snapshot stands for."""
        state, parent = self.state, self.state.commits[parent_id]
        if self.format != "delta":
            state.pending = [commit for commit in state.pending
                             if commit.rows != commit.parent.rows or commit.kind == "revert"]
        if (state.pending and state.pending[0].parent.rows == parent.rows and
                (operation != "replace" or self.format == "delta")):
            commit = state.pending.pop(0)
        else:
            commit = Commit("replace" if operation == "replace" else "rewrite", parent,
                            parent.rows, parent.applied, steps=(self.number,))
        state.commits[id], state.parents[id] = commit, parent_id
        self.name_snapshot(id, self.retained.index(id))
        self.compare(f"lake.at(NULL::t, {id})", commit)

    def compare(self, source, commit):
        actual, expected = self.read(source), values_of(commit.rows)
        if actual != expected:
            raise Failure("wrong rows", f"{source}\n{model.difference(expected, actual)}")

    def synchronize(self):
        """Learns the ids of new snapshots, and checks the table and its branches and tags."""
        state = self.state
        self.compare("t", self.head)
        if self.saved and self.format == "delta":
            return
        snapshots = self.query("SELECT snapshot_id, parent_id, operation FROM lake.snapshots('t')")
        self.retained = [snapshot[0] for snapshot in snapshots]
        for snapshot in snapshots:
            if snapshot[0] not in state.commits:
                self.bind(*snapshot)
        self.heads = {"main": None, **dict(self.query("SELECT name, snapshot_id FROM lake.refs('t')"))}
        if self.heads.keys() != state.refs.keys() - {STAGED}:
            raise Failure("wrong branches or tags", str(self.heads))
        if not self.saved:
            state.pending.clear()
        for name, id in self.heads.items():
            if name != self.branch or not state.pending:
                if state.commits[id].rows != state.refs[name].rows:
                    raise Failure("wrong snapshot", f"{name} is at {id}")
                state.refs[name] = state.commits[id]

    # Tables and transactions

    def step_create(self, format, mode, partitioning):
        self.state.partitioning, self.has_row_ids = partitioning, format == "v3"
        self.create("k int, p int, v int", format, mode, partitioning)

    def step_begin(self, branch):
        require(not self.saved and (branch in self.state.refs or branch == STAGED))
        self.saved.append(self.state.copy())
        self.branch = branch
        self.execute("BEGIN")
        if branch == STAGED:
            self.state.refs[STAGED] = self.state.refs["main"]
            self.execute(f"SET LOCAL lakefdw.wap_id = 'w{self.number}'")
        elif branch != "main":
            self.execute(f"SET LOCAL lakefdw.branch = '{branch}'")

    def step_end(self, command):
        require(self.saved)
        self.execute(command)
        if command == "ROLLBACK":
            self.state = self.saved[0]
        self.state.refs.pop(STAGED, None)
        self.saved, self.branch = [], "main"

    def step_savepoint(self):
        require(self.saved)
        self.saved.append(self.state.copy())
        self.execute("SAVEPOINT step")

    def step_release(self, undo):
        require(len(self.saved) > 1)
        self.execute("ROLLBACK TO step; RELEASE step" if undo else "RELEASE step")
        saved = self.saved.pop()
        self.state = saved if undo else self.state

    # Writes

    def matching(self, condition):
        return {row for row in self.head.rows if model.satisfies(row, condition)}

    def step_insert(self, rows):
        self.execute(f"INSERT INTO t {values_sql(rows)}")
        self.write(set(), model.new_rows(rows))

    def step_delete(self, condition):
        self.execute(f"DELETE FROM t WHERE {condition_sql(condition)}")
        self.write(self.matching(condition), set(), [condition])

    def step_truncate(self):
        self.execute("TRUNCATE t")
        self.write(self.head.rows, set(), [None])

    def updated(self, rows, column, value):
        at = model.COLUMNS.index(column)
        return {Row((*row.values[:at], value, *row.values[at + 1:]), row.lineage, self.number) for row in rows}

    def step_update(self, condition, column, value):
        self.execute(f"UPDATE t SET {column} = {value} WHERE {condition_sql(condition)}")
        rows = self.matching(condition)
        self.write(rows, self.updated(rows, column, value), [condition])

    def step_merge(self, keys, p, v, action):
        rows, condition = [(k, p, v) for k in keys], ("k", keys)
        clause = {"update": "UPDATE SET v = s.v", "delete": "DELETE", "keep": "DO NOTHING"}[action]
        self.execute(f"SELECT lake.merge('MERGE INTO t USING ({values_sql(rows)}) s (k, p, v) ON t.k = s.k "
                     f"WHEN MATCHED THEN {clause} WHEN NOT MATCHED THEN INSERT VALUES (s.k, s.p, s.v)')")
        matched = self.matching(condition)
        written = model.new_rows(row for row in rows if all(old.values[0] != row[0] for old in matched))
        self.write(set() if action == "keep" else matched,
                   written | self.updated(matched if action == "update" else (), "v", v), [condition])

    def step_overwrite(self, condition, rows):
        self.execute(f"SELECT lake.overwrite('t', '{values_sql(rows)}', '{condition_sql(condition)}')")
        self.write(self.matching(condition), model.new_rows(rows), [condition], alone=True)

    def step_overwrite_partitions(self, rows):
        require(self.state.partitioning == "p")
        self.execute(f"SELECT lake.overwrite_partitions('t', '{values_sql(rows)}')")
        condition = ("p", [row[1] for row in rows])
        self.write(self.matching(condition), model.new_rows(rows), [condition], alone=True)

    # Commands that change no row

    def step_compact(self, kind):
        require(self.branch == "main")
        self.execute(f"SELECT lake.{COMPACTIONS[kind]}")
        if self.format == "delta":
            self.add("replace", self.head.rows, self.head.applied)

    def step_expire(self, retain_last, step):
        require(self.branch == "main")
        if step:
            require(self.find(step) not in self.heads.values())
            self.execute(f"SELECT lake.expire_snapshots('t', snapshot_ids => ARRAY[{self.find(step)}])")
        else:
            self.execute(f"SELECT lake.expire_snapshots('t', clock_timestamp() + '1 s', {retain_last})")

    def step_alter(self, action):
        require(self.branch == "main")
        self.execute(f"ALTER TABLE t {action}")
        self.has_row_ids |= "format_version" in action

    def step_add_column(self, default):
        # The model cannot tell the snapshot of a table rewrite from others of its transaction.
        require(not (default and self.saved))
        self.step_alter(f"ADD c{self.number} int" + (f" DEFAULT {default}" if default else ""))
        self.state.defaults += (default,)
        if any(row[-1] != default for row in self.query("TABLE t")):
            raise Failure("added column is not filled", "")
        if self.format == "delta":
            self.add("rewrite", self.head.rows, self.head.applied)

    def step_partition(self, field):
        require(self.branch == "main" and self.state.partitioning != "changed")
        old = self.state.partitioning
        new = "" if field == old else f"{old}, {field}" if old else field
        self.execute(f"ALTER FOREIGN TABLE t OPTIONS (partition_by '{new}')")
        self.state.partitioning = "changed"

    # Branches, tags and rollbacks

    def step_ref(self, kind, name, step):
        require(self.branch == "main")
        id = self.find(step)
        self.execute(f"SELECT lake.{'replace' if name in self.heads else 'create'}_{kind}('t', '{name}', {id})")
        self.state.refs[name] = self.state.commits[id]

    def step_drop_ref(self, kind, name):
        require(self.branch == "main" and name in self.heads)
        self.execute(f"SELECT lake.drop_{kind}('t', '{name}')")
        del self.state.refs[name]

    def step_fast_forward(self, name, to):
        require(self.branch == "main" and self.heads.get(name) and self.heads.get(to) and not self.state.pending)
        self.call("fast_forward", f"fast_forward('t', '{name}', '{to}')",
                  self.heads[name] in self.ancestors(self.heads[to], visible=True) and
                  not (name == "main" and self.rolled_back() & set(self.ancestors(self.heads[to]))))
        if self.heads[name] not in self.ancestors(self.heads[to]):
            raise Failure("fast_forward discards commits", "")
        self.state.refs[name] = self.state.refs[to]

    def step_rollback(self, function, step):
        require(self.branch == "main")
        id, anywhere = self.find(step), function == "set_current_snapshot"
        self.call("rollback", f"{function}('t', {id})",
                  anywhere or id in self.ancestors(self.heads["main"], visible=True))
        if not anywhere and id not in self.ancestors(self.heads["main"]):
            raise Failure("rollback to a snapshot that is not an ancestor", "")
        target = self.state.commits[id]
        if self.format == "delta":
            self.add("restore", target.rows, target.applied, interim=self.head.rows)
        else:
            self.state.refs["main"] = target

    # Revert and cherry-pick

    def step_revert(self, step, through, on_conflict):
        require(self.branch != STAGED)
        state, first, last = self.state, self.find(step), self.find(through or step)
        history = self.ancestors(self.heads[self.branch])
        call = (f"revert_snapshot('t', {first}" + (f", through => {last}" if through else "") +
                (f", on_conflict => '{on_conflict}')" if on_conflict != "error" else ")"))
        if first not in history:
            require(not through)
            self.call("revert", call, False)
            raise Failure("revert of a snapshot that is not an ancestor", "")
        require(last in history[:history.index(first) + 1])
        later = history[:history.index(last)]
        target = state.commits[first]
        for id in reversed(history[len(later):history.index(first)]):
            target = target.then(state.commits[id])
        revert = model.Revert(target, [state.commits[id] for id in later] + state.pending, self.head, on_conflict)
        require(not self.uncertain & model.lineages(target.written | target.erased | target.interim))
        is_complete = all(id in self.retained for id in history[:history.index(first) + 2])
        is_first = not state.reverted & target.gained and target.in_effect(self.head)

        def check_refusal(message):
            # Delta's versions are small, and must not be confused with row counts.
            named = {int(id) for ids in re.findall(r"(?i)snapshots? ((?:\d+(?:,| and|, and)? ?)+)", message)
                     for id in re.findall(r"\d+", ids)}
            revert.check_blockers([state.commits[id] for id in later if id in named],
                                  is_complete and is_first and not state.pending and target.kind != "mixed")
            return ("not in effect" if not target.in_effect(self.head) else "conflict" if revert.gone else
                    "expired history" if not is_complete else "unproven")

        name = "revert " + ("of a range" if through else f"of {target.kind}")
        result = self.call(name, call, is_complete and is_first and revert.must_succeed(), check_refusal)
        added, removed, _, conflicts, detail = result[3:]
        matched = sum(map(int, re.findall(r"Rows matched: (\d+)", detail or "")))
        actual, counts = self.read(), Counts(removed - matched, added, conflicts - matched, matched)
        revert.check(actual, counts)
        self.counts.update(("reverts with rows", name) for name, count in counts._asdict().items() if count)
        self.counts["reverts with rows", "moved"] += bool(counts.removed) and any(
            commit.kind == "replace" for commit in revert.later)
        state.reverted |= target.gained | target.lost
        if counts.removed or counts.restored or counts.matched:
            self.uncertain |= revert.ambiguous
            if counts != revert.counts and (counts.matched or revert.counts.matched):
                values = values_of(target.written | target.interim)
                self.uncertain |= model.lineages(row for row in revert.rows | self.head.rows if row.values in values)
            self.add("revert", self.adjust(revert.rows, actual), self.head.applied - target.gained | target.lost,
                     interim=target.interim, is_undo=True)
        elif self.format == "delta" and state.pending:
            # The call has still ended the transaction's current step.
            state.pending[-1] = state.refs[self.branch] = dataclasses.replace(self.head, is_alone=True)

    def adjust(self, rows, actual):
        """Follows a permitted deviation.  The origin of the affected rows is then unknown."""
        expected = values_of(rows)
        changed = (expected - actual) + (actual - expected)
        self.counts["reverts with rows", "deviating"] += bool(changed)
        unknown = model.new_rows(row for row in actual.elements() if row in changed)
        self.uncertain |= model.lineages(unknown | {row for row in rows | self.head.rows if row.values in changed})
        return unknown | {row for row in rows if row.values not in changed}

    def step_pick(self, step, force):
        self.pick(self.find(step), f"cherrypick_snapshot('t', {self.find(step)}", force)

    def step_publish(self, begin, force):
        ids = self.query(f"SELECT snapshot_id FROM lake.snapshots('t') WHERE summary->>'wap.id' = 'w{begin}'")
        require(len(ids) == 1)
        self.pick(ids[0][0], f"publish_changes('t', 'w{begin}'", force)

    def pick(self, id, call, force):
        state, source, head = self.state, self.state.commits[id], self.head
        require(self.branch == "main" and not self.uncertain & model.lineages(source.written | source.erased))
        require(model.origins_decide_pick(source, head, self.has_row_ids))
        conflict = model.pick_conflict(source, head, checks_reads=not force)
        history, own = self.ancestors(self.heads["main"]), self.ancestors(id)
        since = [other for other in history if other not in own[1:]]
        # The history is complete if it reaches back to where the original write left it.
        origin = min(source.gained | source.lost, default=0)
        is_complete = all(other in self.retained for other in history[:len(since) + 1] + own[:2] + [
            other for other in history + own if max(state.commits[other].steps) >= origin] + [
            other for other, commit in state.commits.items() if origin in commit.steps])
        must_succeed = (is_complete or force) and not conflict and model.must_pick(
            source, [state.commits[other] for other in since] + state.pending, self.format == "delta",
            is_descendant=state.parents[id] in history, is_complete=is_complete)
        name = "publish" if call.startswith("publish") else f"pick of {source.kind}"
        result = self.call(name, call + (", force => true)" if force else ")"), must_succeed,
                           lambda _: conflict or ("unproven" if is_complete else "expired history"))
        if not source.written | source.erased and "no changes to apply" in self.notices or (
                self.format != "delta" and result[1] in self.retained and result[1] != id):
            return
        if self.format != "delta" and result[1] == id and state.parents[id] == self.heads["main"]:
            state.refs["main"] = source
            return
        written = source.written
        is_evident = source.in_effect(head) and any(
            source.gained & commit.gained and commit.kind != "revert"
            for commit in map(state.commits.get, self.ancestors(self.heads["main"], visible=True)))
        if conflict and (is_complete or is_evident or not force):
            raise Failure(f"wrong pick: {conflict}", model.difference(values_of(head.rows), self.read()))
        if conflict:
            written = model.new_rows(row.values for row in written)
            self.uncertain |= model.lineages(written | source.written)
        # Any of several equal rows may have been removed, or left in place of a new one.
        equal = values_of(source.erased) & values_of(head.rows - source.erased | written)
        self.uncertain |= model.lineages(row for row in head.rows | written if row.values in equal)
        self.add("pick", head.rows - source.erased | written, head.applied - source.lost | source.gained, source.reads,
                 is_undo=source.is_undo)


def run_script(script, counts, table_class=Table):
    """Like twins.run_script.  script may also be a function that yields the lines for a Table."""
    table, witness, lines = table_class(counts), twins.connect("heap"), []
    try:
        table.execute(f"SET differential.directory = '{twins.WORK}'", record=False)
        for line in script(table) if callable(script) else script:
            lines.append(line)
            table.run(line)
        return None
    except Failure as failure:
        if failure.kind == "crash":
            twins.await_restart(witness)
        failure.transcript = table.transcript and table.transcript + ["TABLE t;"]
        return failure, lines
    finally:
        table.close()
        witness.close()
