"""Generates scripts that change the history of tables and clones while cleanup runs.

cleanup_tables.py runs them.  A number selects one of the tables, snapshots, refs, times, files or
versions that exist when the step runs.
"""

STEPS = 130

# The steps that take a table and one other number, and their usual frequency
WEIGHTS = {
    "write": 14, "truncate": 2, "alter": 2, "compact": 2, "stage": 1, "write_branch": 1,
    "rollback": 3, "rollback_to_time": 2, "pick": 2, "revert": 1, "merge_branch": 1,
    "set_ref": 3, "drop_ref": 2, "clone": 3, "merge": 1, "drop": 2, "undrop": 1, "rename": 1,
    "maintain": 12, "expire": 3, "remove_orphans": 2, "delete_files": 5,
    "undo_expiration": 2, "register_earlier": 2, "expire_by_client": 2,
    "queue_everything": 2, "forge_statistics": 3, "add_old_files": 2,
    "lose_hold": 1, "lose_tag": 1, "lose_list": 1, "open_transaction": 2, "end_transaction": 3}


def script(random):
    # Each script leaves out some kinds of steps, so that the others meet more often.
    weights = [weight * random.choice((0, 1, 1, 2) if weight < 5 else (1, 2))
               for weight in WEIGHTS.values()]
    steps = [("create", random.choice((2, 3)), random.choice(("copy-on-write", "merge-on-read")),
              random.choice(("PRIMARY KEY", "")), random.randint(1, 3), random.choice((3, 100)))]
    for name in random.choices(list(WEIGHTS), weights, k=STEPS):
        steps.append((name, random.choice((0, 0, random.randrange(12))), random.randrange(3600)))
    steps += [("end_transaction", 0, 0), ("delete_files", 0, 0), ("drop_all",)]
    return [f"cleanup: {number} {step} {', '.join(map(repr, arguments))}".rstrip()
            for number, (step, *arguments) in enumerate(steps, 1)]
