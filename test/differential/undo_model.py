"""The rules for selecting commits and merging their rows, without a database.

A revert or cherry-pick is a list of three-way merges into the current rows.  The model decides
each key separately.  Without a usable key it decides each item, which column n identifies.
lakefdw does not know that.
"""
import collections
import dataclasses
import itertools

Values = collections.namedtuple("Values", "k n a b c")
# Each write gives a row a new version, and undoing the write brings back the old one.
Row = collections.namedtuple("Row", "values version")
# A permitted result.  "conflict" has base, current and incoming for each merge that conflicts.
# "disputed" has the columns that any merge has found changed by others.
Choice = collections.namedtuple("Choice", "row conflict is_combined disputed",
                                defaults=((), False, frozenset()))
# "unproven" has the keys whose rows lakefdw need not have followed since the base.
Merge = collections.namedtuple("Merge", "base incoming unproven")

versions = itertools.count()


def new_row(values):
    return Row(Values(*values), next(versions))


def values(row):
    return row and row.values


@dataclasses.dataclass(eq=False)
class Commit:
    """kind is write, replacement, maintenance, alter, fill, revert, pick or restore."""
    kind: str
    id: int = None
    step: int = 0
    role: str = None
    before: "Commit" = None
    rows: frozenset = frozenset()
    undoes: tuple = ()
    picks: tuple = ()
    target: "Commit" = None     # of a restore, which is a rollback in Delta
    obscures: frozenset = frozenset()   # keys whose rows it may have rewritten or left in place

    def lineage(self, skips_rolled_back=False):
        parent = skips_rolled_back and self.target or self.before
        if not parent:
            return []
        return [*([] if self.kind == "replacement" else parent.lineage(skips_rolled_back)), self]


def select_runs(lineage, is_wanted, passes_over_undone):
    """Returns the lists of consecutive selected commits, oldest first."""
    selected, undone = set(), set()
    for commit in reversed(lineage):
        if commit not in undone and is_wanted(commit):
            selected.add(commit)
        elif commit not in undone and passes_over_undone:
            undone.update(commit.undoes)
    commits = [commit for commit in lineage if commit.kind != "maintenance"]
    return [list(run) for is_selected, run in itertools.groupby(commits, selected.__contains__)
            if is_selected]


def inverse_merges(runs, lineage):
    """A commit that fills a new column is not undone, so it divides its run."""
    parts = [list(part) for run in runs
             for fills, part in itertools.groupby(run, lambda c: c.kind == "fill") if not fills]
    return [Merge(part[-1].rows, part[0].before.rows,
                  {k for commit in lineage[lineage.index(part[-1]) + 1:] for k in commit.obscures})
            for part in reversed(parts)]


def changed_columns(base, current):
    """Inserting or deleting a row changes all of its columns."""
    if not (base and current):
        return set(Values._fields if base or current else ())
    return {name for name, b, c in zip(Values._fields, base.values, current.values) if b != c}


def merge_row(base, current, incoming, overwrites, disputed):
    """Returns the merged row, and whether it conflicts.  Changing a disputed column does."""
    if current == base and not disputed:
        return incoming, False
    if values(incoming) in (values(base), values(current)):
        return current, False
    if values(current) == values(base) and not disputed:
        return incoming and new_row(incoming.values), False
    if not (base and current and incoming):
        return incoming if overwrites else current, True
    wanted = changed_columns(base, incoming) & changed_columns(current, incoming)
    conflicts = wanted & (disputed | changed_columns(base, current))
    merged = current.values._replace(**{name: getattr(incoming.values, name) for name in wanted
                                        if overwrites or name not in conflicts})
    return current if merged == current.values else new_row(merged), bool(conflicts)


def find(rows, column, value):
    return next((row for row in rows if getattr(row.values, column) == value), None)


class Verdict:
    """What a call may do to one table."""

    def __init__(self, rows, merges, has_key, is_revert, on_conflict):
        self.rows, self.merges, self.has_key = rows, merges, has_key
        self.is_revert, self.overwrites = is_revert, on_conflict == "overwrite"
        states = [rows, *(state for merge in merges for state in merge[:2])]
        self.ambiguous = {k for state in states for k, count in
                          collections.Counter(row.values.k for row in state).items()
                          if count > 1 or k is None or not has_key}
        self.keys = {self.unit(row.values): row.values.k for state in states for row in state}
        # (column, value) -> Choices, the best first
        self.choices = {unit: self.merge_unit(unit) for unit in self.keys}
        self.changed = {unit for unit in self.keys
                        if any(base != incoming for base, incoming in self.sides(unit))}
        items = {unit for unit in self.changed if unit[0] == "n"}
        self.repeats_item = is_revert and any(map(self.is_restored_twice, items))
        self.contested = {self.keys[unit] for unit in items if self.is_contested(unit)}
        self.must_conflict = any(all(choice.conflict for choice in self.choices[unit])
                                 for unit in self.changed - (items if has_key else set()))
        self.may_conflict = any(c.conflict for choices in self.choices.values() for c in choices)
        # The other models judge the resolution of conflicts without a key.
        for unit, k in self.keys.items():
            if k in self.contested and unit in items:
                self.choices[unit] += [Choice(find(state, *unit)) for state in states]
            elif k in self.contested and self.overwrites and not is_revert and self.is_rival(unit):
                self.choices[unit].append(Choice(None))

    def unit(self, row):
        return ("n", row.n) if row.k in self.ambiguous else ("k", row.k)

    def sides(self, unit):
        return [(find(merge.base, *unit), find(merge.incoming, *unit)) for merge in self.merges]

    def is_rival(self, unit):
        """Might this item pass for a new version of another, since it has changed after a base?"""
        return self.has_key and any(base != find(self.rows, *unit) for base, _ in self.sides(unit))

    def is_restored_twice(self, unit):
        """Has an earlier call brought back an item that a merge would restore?"""
        row = find(self.rows, *unit)
        for base, incoming in self.sides(unit):
            if row and incoming and not base:
                return True
            row = incoming if row == base else row
        return False

    def is_contested(self, unit):
        """Has another commit changed this item, or written another with its key?"""
        row, k = find(self.rows, *unit), self.keys[unit]
        for merge, (base, incoming) in zip(self.merges, self.sides(unit)):
            if base != incoming:
                if row != base or k in merge.unproven:
                    return True
                row = incoming
        return any(self.is_rival(other) for other in self.keys.keys() - {unit}
                   if self.keys[other] == k)

    def joined(self, steps):
        """Yields the permitted ways to join a key's steps that only unrelated commits divide."""
        if len(steps) < 2:
            yield steps
            return
        (base, reached, _), (start, incoming, is_unproven), *rest = steps
        is_rewritten = self.is_revert and reached != start
        joins = values(reached) == values(start) and (incoming or is_unproven or not is_rewritten)
        if joins:
            end = new_row(incoming.values) if incoming and is_rewritten else incoming
            yield from self.joined([(base, end, is_unproven), *rest])
        if not joins or is_unproven and not incoming:
            yield from ([steps[0], *others] for others in self.joined(steps[1:]))

    def merge_unit(self, unit):
        steps = [(base, incoming, self.keys[unit] in merge.unproven)
                 for merge, (base, incoming) in zip(self.merges, self.sides(unit))
                 if base != incoming]
        ways = self.joined(steps) if unit[0] == "k" else [steps]
        return [choice for way in ways for choice in self.merge_steps(unit, way)]

    def merge_steps(self, unit, steps):
        current = find(self.rows, *unit)
        choices = [Choice(current)]
        for base, incoming, is_unproven in steps:
            listed = values(base), values(current), values(incoming)
            # A row that was written again with equal values may be taken for a mere copy.
            seen = [unit[0] == "k"] + [False] * (values(base) == values(incoming))
            choices = [Choice(row, old.conflict + (listed,) * bool(conflicts),
                              values(row) not in (values(old.row), values(incoming)),
                              old.disputed | changed_columns(base, old.row) if is_seen
                              else old.disputed)
                       for old in choices for is_seen in seen for row, conflicts in
                       self.results(base, old.row, incoming, is_unproven, old.disputed)]
        return choices

    def results(self, base, current, incoming, is_unproven, disputed):
        results = [merge_row(base, current, incoming, self.overwrites, disputed)]
        # A revert deletes only the very row that its commits wrote.
        if self.is_revert and base and not incoming and values(current) == base.values:
            results.insert(current == base, (None if self.overwrites else current, True))
        return results if is_unproven else results[:1]
