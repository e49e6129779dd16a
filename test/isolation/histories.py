"""Check random concurrent histories of one table against a model.

    histories.py write SEED COUNT           print them as an isolation spec
    histories.py check SEED COUNT OUTPUT    check the output of isolationtester

The two writers are called "first" and "second", in commit order.  After some
setup statements, the second runs its statements in an open transaction.  The
first then commits its statements one by one, and the second tries to commit.
The format version, write mode and table isolation level are random.

If the second commits, the table must contain the changes of both, and no row
may have been changed by both.  With serializable isolation, no row written by
the first may match a condition of the second.  If the second fails, it must
have no effect.

In some histories the second runs further statements before it commits.  They
rebase its changes and must see the rows of both.  Some also create a tag in
between, which turns the earlier changes into a commit of a chain.
"""

import collections
import random
import re
import sys

BASE = {i: i * 10 for i in range(1, 10)}
MODES = ["merge-on-read", "merge-on-read", "copy-on-write"]
Insert = collections.namedtuple("Insert", "id val")
Update = collections.namedtuple("Update", "low high by")
Delete = collections.namedtuple("Delete", "low high")
History = collections.namedtuple(
    "History", "version mode level before second first is_late later tag_at")


def random_statement(rand, new_id):
    """Use few distinct values, so that statements often conflict."""
    kind = rand.random()
    low = rand.randrange(10, 91, 10)
    high = low + rand.choice([0, 0, 5, 10, 20])
    if kind < 0.2:
        return Insert(new_id, rand.randrange(10, 91, 5))
    if kind < 0.6:
        return Update(low, high, rand.choice([-10, 10, -10, 10, 5, 100]))
    return Delete(low, high)


def random_history(rand):
    # Returns (mode, statement) pairs that are committed individually.
    def alone(counts, new_id):
        return [(rand.choice(MODES), random_statement(rand, new_id + i))
                for i in range(rand.choice(counts))]

    second = [random_statement(rand, 60 + i)
              for i in range(rand.choice([1, 1, 2, 3]))]
    is_late = len(second) == 1 and rand.random() < 0.5
    later = [random_statement(rand, 70 + i)
             for i in range(0 if is_late else rand.choice([0, 1, 2]))]
    tag_at = rand.randrange(len(second) + 1) \
        if not is_late and rand.random() < 0.4 else None
    return History(rand.choice([2, 3]), rand.choice(MODES),
                   rand.choice(["serializable", "snapshot"]),
                   alone([0, 0, 1, 2], 30), second, alone([1, 1, 2, 3], 90),
                   is_late, later, tag_at)


def sql(statement, table):
    if isinstance(statement, Insert):
        return "INSERT INTO %s VALUES (%d, '%s', %d)" % (
            table, statement.id, "ab"[statement.id % 2], statement.val)
    where = "val BETWEEN %d AND %d" % (statement.low, statement.high)
    if statement.low == statement.high:
        where = "val = %d" % statement.low
    if isinstance(statement, Update):
        return "UPDATE %s SET val = val + %d WHERE %s" % (
            table, statement.by, where)
    return "DELETE FROM %s WHERE %s" % (table, where)


def call(history, statements):
    arguments = ["'%s', '%s'" % (mode, sql(s, "t_rc_too").replace("'", "''"))
                 for mode, s in statements]
    if not arguments:
        return "SELECT"
    return "CALL commit_each('t_rc', '%s', %s)" % (history.mode,
                                                  ", ".join(arguments))


def spec(histories):
    steps, others, permutations = [], [], []
    for i, h in enumerate(histories):
        parts = [sql(s, "t_rc") for s in h.second]
        if h.tag_at is not None:
            parts.insert(h.tag_at, "SELECT lake.create_tag('t_rc', 'x')")
        text = "; ".join(parts)
        steps.append("step b%d { %s%s; }" % (
            i, "" if h.is_late else "BEGIN; ", text))
        others.append("step base%d { CALL create_races(%d, '%s', '%s'); }"
                      % (i, h.version, h.mode, h.level))
        others.append("step before%d { %s; }" % (i, call(h, h.before)))
        others.append("step a%d { %s; }" % (i, call(h, h.first)))
        order = "b{0} a{0} commit"
        if h.later:
            steps.append("step c%d { %s; }" % (
                i, "; ".join(sql(s, "t_rc") for s in h.later)))
            order = "b{0} a{0} c{0} commit"
        if h.is_late:
            order = "inject hold b{0} a{0} release"
        permutations.append("permutation base{0} before{0} %s rows".format(i)
                            % order.format(i))
    return "\n".join(
        ["session rc", "setup { SET lakefdw.injection_point = ''; }"] + steps +
        ["step inject { SET lakefdw.injection_point = 'before-swap'; }",
         "step commit { COMMIT; }", "session other"] + others +
        ["step hold { SELECT pg_advisory_lock(hashtext('before-swap')); }",
         "step release { SELECT pg_advisory_unlock_all(); }",
         "step rows { SELECT rows FROM race_rows WHERE t = 'rc'; }"] +
        permutations) + "\n"


def matches(statement, rows):
    return {i: val for i, val in rows.items()
            if statement.low <= val <= statement.high}


def apply(rows, statements):
    rows = dict(rows)
    for s in statements:
        if isinstance(s, Insert):
            rows[s.id] = s.val
            continue
        for i, val in matches(s, rows).items():
            if isinstance(s, Update):
                rows[i] = val + s.by
            else:
                del rows[i]
    return rows


def find_problems(history, failed, found):
    """Return a message for each way the outcome differs from the model."""
    base = apply(BASE, [s for _, s in history.before])
    first = apply(base, [s for _, s in history.first])
    second = apply(base, history.second)
    changed = [i for i in {**base, **second} if base.get(i) != second.get(i)]
    problems = []
    expected = dict(first)
    if not failed:
        for i in changed:
            if i in base and first.get(i) != base[i]:
                problems.append("row %d was changed by both" % i)
            expected.pop(i, None)
            if i in second:
                expected[i] = second[i]
        expected = apply(expected, history.later)
        # each commit of a chain validates only its own statements
        for s in history.second if history.tag_at is None else []:
            if not changed or history.level == "snapshot" or \
                    isinstance(s, Insert):
                continue
            new = [i for i, val in matches(s, first).items()
                   if base.get(i) != val]
            if new:
                problems.append("%s has missed rows %s" % (s, new))
    expected = ["%d:%d" % row for row in sorted(expected.items())]
    if found != expected:
        problems.append("rows are %s, not %s" % (found, expected))
    return problems


def check(histories, text):
    parts = text.split("\nstarting permutation: ")[1:]
    bad = 0
    if len(parts) != len(histories):
        sys.exit("%d histories, not %d" % (len(parts), len(histories)))
    for i, (history, part) in enumerate(zip(histories, parts)):
        errors = re.findall(r"^ERROR: .*$", part, re.M)
        rows = re.search(r"^rows *\n-+ *\n(.*)$", part, re.M)
        if rows is None or any("could not serialize access to lake table"
                               not in e for e in errors):
            problems = errors or ["no rows"]
        else:
            problems = find_problems(history, errors != [], rows.group(1).split())
        if problems:
            bad += 1
            print("history %d: %s: %s" % (i, history, problems))
    print("%d histories, %d wrong" % (len(histories), bad))
    return bad == 0


def main():
    if len(sys.argv) < 4 or sys.argv[1] not in ("write", "check"):
        sys.exit(__doc__)
    rand = random.Random(int(sys.argv[2]))
    histories = [random_history(rand) for _ in range(int(sys.argv[3]))]
    if sys.argv[1] == "write":
        print(spec(histories), end="")
    else:
        with open(sys.argv[4]) as output:
            sys.exit(0 if check(histories, output.read()) else 1)


if __name__ == "__main__":
    main()
