"""The rules of revert and cherry-pick, for a table whose rows know their origin.

A call that succeeds must have exactly the effect that the origins dictate, and
some calls must succeed.  In the other cases lakefdw may refuse, because the
files of a table prove less than the model knows.
"""
import collections
import dataclasses
import itertools

from twins import Failure

COLUMNS = "k", "p", "v"

# UPDATE keeps a row's lineage and gives it a new version.  A revert or
# cherry-pick brings back the very same Row.
Row = collections.namedtuple("Row", "values lineage version")
Counts = collections.namedtuple("Counts", "removed restored skipped matched")

serial = itertools.count()


def new_rows(values):
    return frozenset(Row(row, next(serial), 0) for row in values)


def values_of(rows):
    return collections.Counter(row.values for row in rows)


def lineages(rows):
    return {row.lineage for row in rows}


def satisfies(row, condition):
    """A condition is None for all rows, or a column and a list of its values."""
    return not condition or row.values[COLUMNS.index(condition[0])] in condition[1]


def difference(expected, actual):
    return f"missing: {list((expected - actual).elements())}\nextra: {list((actual - expected).elements())}"


@dataclasses.dataclass(frozen=True)
class Commit:
    """The table after a commit.  A range of commits has the same form.

    kind is append, change, revert, pick, restore, replace (a compaction),
    rewrite (any other commit that keeps all rows), or mixed.
    """
    kind: str = "append"
    parent: "Commit" = None
    rows: frozenset = frozenset()
    applied: frozenset = frozenset()    # the writes that are in effect
    reads: tuple = ()                   # the conditions of its statements
    steps: tuple = ()                   # the steps of the script that made it
    interim: frozenset = frozenset()    # rows that it may have removed and brought back
    is_alone: bool = False              # whether a Delta version has it as a separate step
    is_undo: bool = False               # whether it is a revert, or a cherry-pick of one

    written = property(lambda self: self.rows - self.parent.rows)
    erased = property(lambda self: self.parent.rows - self.rows)
    gained = property(lambda self: self.applied - self.parent.applied)
    lost = property(lambda self: self.parent.applied - self.applied)

    def in_effect(self, head):
        """Whether head has any of the writes that this commit applied, or lacks one that it undid."""
        return bool(self.gained & head.applied or self.lost - head.applied)

    def then(self, other):
        """Returns one commit with the effect of both."""
        kinds = {self.kind, other.kind}
        kind = "append" if kinds == {"append"} else "change" if kinds <= {"append", "change"} else "mixed"
        return Commit(kind, self.parent, other.rows, other.applied,
                      self.reads + other.reads, self.steps + other.steps,
                      self.interim | self.erased | other.interim | other.erased)


class Revert:
    """A revert of target, where later lists the commits from there to head."""

    def __init__(self, target, later, head, on_conflict):
        self.target, self.later, self.head, self.on_conflict = target, later, head, on_conflict
        self.kinds = {commit.kind for commit in later}
        # A Delta restore may have undone target, or may count as deleting its rows.
        self.is_restored = bool(self.kinds & {"restore", "mixed"})
        self.present = target.written & head.rows
        self.gone = target.written - head.rows
        # Rows that a later commit has removed, even if they are back.  A commit with several
        # parts may not show which rows it has only copied, so those may have to be matched.
        interim = {row.values for commit in later for row in commit.interim}
        is_unproven = "mixed" in self.kinds and on_conflict == "match"
        self.touched = self.gone.union((row for row in target.written if row.values in interim or is_unproven),
                                       *(target.written & commit.erased for commit in later))
        # Rows that have been updated, but to the values that they had.
        unchanged = {row[:2] for row in self.gone}
        self.unchanged = {row for row in head.rows if row[:2] in unchanged}
        self.matched, self.ambiguous, unmatched = set(), set(), set(self.gone)
        if on_conflict == "match":
            for values, count in values_of(self.gone).items():
                equal = sorted(row for row in head.rows - target.rows if row.values == values)
                self.matched.update(equal[:count])
                unmatched -= set(sorted(row for row in self.gone if row.values == values)[:len(equal)])
                if equal and len(equal) != count:
                    self.ambiguous |= lineages(equal)
        kept = head.rows - self.present - self.matched
        # The old version of a row does not return beside a newer one, or after its deletion.
        self.restored = {row for row in target.erased if row.lineage not in lineages(kept | unmatched)}
        self.rows = kept | self.restored
        self.counts = Counts(len(self.present), len(self.restored), len(unmatched), len(self.matched))

    def must_succeed(self):
        """Assumes that no snapshot has expired, and that target has never been reverted."""
        if self.target.kind == "append" and self.on_conflict != "error":
            return not self.is_restored
        if self.target.kind in ("restore", "mixed"):
            return False
        if self.target.kind == "revert":
            return self.kinds <= {"append", "replace"}
        return not self.touched and self.kinds <= {"append", "replace", "change", "rewrite", "pick"}

    def check_blockers(self, named, is_complete):
        """named lists the later commits that an error names."""
        if any(commit.kind in ("append", "replace") for commit in named):
            raise Failure("error names an innocent commit", "")
        # What a commit has replaced by equal rows may count as unchanged.
        if (is_complete and self.on_conflict == "error" and not named and not self.is_restored and
                values_of(self.gone) - values_of(self.target.erased)):
            raise Failure("error names no blocker", "")

    def check(self, actual, counts):
        """Raises a Failure unless the table's values and the result's counts are acceptable.

        They may deviate from self.rows and self.counts where files prove less than
        the model knows.  A row that target replaced by an equal one may count as
        never changed, and so may a row that was later updated to the same values.
        A row that was removed and brought back may count as changed.  A row need
        not be matched if it was only brought back, or could replace another equal row.
        """
        target, before = self.target, values_of(self.head.rows)
        equal = values_of(target.written) & values_of(target.erased)
        unchanged, returned = values_of(self.unchanged), self.touched - self.gone
        if self.on_conflict == "error":
            returned = set()
            if conflicts := values_of(self.gone) - equal - unchanged:
                raise Failure("revert ignores a conflict", f"later commits changed {list(conflicts.elements())}")
        is_repeated = counts.restored or (counts.matched and not self.is_restored)
        if is_repeated and target.gained | target.lost and not target.in_effect(self.head):
            raise Failure("reverted twice", str(counts))
        others = {row.values for commit in self.later for row in commit.erased - target.written}
        loaded = {row for commit in self.later if commit.kind in ("append", "change") for row in commit.written}
        contested = values_of(row for row in self.matched
                              if row.values in others or row not in loaded or self.is_restored)
        undecided = lineages(self.unchanged | returned | (self.gone if self.ambiguous or contested else set()))
        optional = values_of(row for row in target.erased if row.lineage in undecided)
        ideal = values_of(self.rows)
        least = ideal - unchanged - optional - (equal & values_of(self.gone))
        most = ideal + values_of(returned) + contested + optional + (equal & values_of(self.matched))
        if least - actual or actual - most:
            raise Failure("wrong rows after revert", difference(ideal, actual))
        slack = ((equal + unchanged + contested + optional).total() + len(returned) +
                 len(target.interim & target.rows & target.parent.rows))
        if (counts.restored - counts.removed - counts.matched != actual.total() - before.total() or
                any(abs(got - expected) > slack for got, expected in zip(counts, self.counts))):
            raise Failure("wrong counts", f"expected {self.counts}\nreturned {counts}")


def new_matches(source, head):
    """Returns the rows that head has gained, and that the statements of source would read."""
    return {row for row in head.rows - source.parent.rows
            if any(satisfies(row, condition) for condition in source.reads)}


def origins_decide_pick(source, head, has_row_ids):
    """Whether a cherry-pick, which compares values, must agree with pick_conflict().

    The other cases are left to merge_table.py.
    """
    if source.erased and values_of(source.erased) == values_of(source.written):
        return False
    if source.erased - head.rows:
        return not has_row_ids and bool(
            values_of(source.erased) - values_of(source.written) - values_of(head.rows))
    if new_matches(source, head) and not source.in_effect(head):
        return not has_row_ids and bool(
            values_of(new_matches(source, head)) - values_of(source.parent.rows - head.rows))
    return True


def pick_conflict(source, head, checks_reads):
    """Returns the reason why source must not be applied to head, or None."""
    if source.in_effect(head) or lineages(source.written) & lineages(head.rows - source.erased):
        return "applied twice"
    if source.erased - head.rows:
        return "removed rows have changed"
    if checks_reads and new_matches(source, head):
        return "new rows match its conditions"
    return None


def must_pick(source, since, is_delta, is_descendant, is_complete):
    """Whether a cherry-pick without a conflict must succeed.

    since lists the commits of main that the source's parent lacks.  is_descendant
    says whether that parent is an ancestor of main.
    """
    kinds = {commit.kind for commit in since}
    if not source.written:
        return False
    if is_delta:
        return source.kind == "append" and not kinds & {"mixed", "revert"}
    if is_descendant and not since:
        return True
    # A write that has been reverted is brought back by reverting the revert.
    if source.erased or source.is_undo or any(source.gained & commit.applied for commit in since):
        return False
    # Conditions are compared with the statistics of files, so any new row might match.
    return not source.reads or (is_descendant and is_complete and kinds <= {"replace"})
