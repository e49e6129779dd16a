"""The differences between lake tables and heap tables that are not failures."""
import re

REASONS = {
    "conflict": "40001 after the second connection changed a table that the "
                "transaction uses; Iceberg detects conflicts by file, not by row",
    "late conflict": "the heap raised 40001 at the statement; the lake "
                     "transaction must then be unable to commit",
    "undone conflict": "the heap raised 40001 for a change that the statement "
                       "rolls back itself, so that it never reaches a lake commit",
    "no lock": "only the heap would wait for a lock; either the lock holder "
                   "fails on the lake, or the result is that of waiting",
    "table lock": "the second connection would wait for a table that the open "
                  "transaction uses, so its statement is skipped",
    "row order": "both fail, but on different rows with different errors",
    "evaluation order": "a condition that fails for some rows is evaluated before "
                        "or after the others, depending on the plan",
    "schema change": "Iceberg reserves the names of partition fields",
    "drop_table": "lake.drop_table rejects a table that the transaction has changed",
    "TABLESAMPLE": "foreign tables cannot be sampled",
    "decimal NaN": "Iceberg's decimal type has no NaN",
}

# Errors that depend on a row: division by zero, NOT NULL, CHECK, a row changed
# by a nested command or twice by MERGE, WITH CHECK OPTION.
ROW_ERRORS = {"21000", "22012", "23502", "23514", "27000", "44000"}

# Marks a query with a condition that may fail, and lists the possible errors.
UNGUARDED = "/* unguarded */"
UNGUARDED_ERRORS = {"22003", "22012", "2201G", "22P02", "23514", "P0001"}

# name, SQLSTATE, pattern of the statement
LIMITATIONS = [
    ("schema change", "0A000", r"^ALTER TABLE \w+ RENAME n TO swap"),
    ("drop_table", "55006", r"^CALL drop_table"),
    ("TABLESAMPLE", "0A000", r"(?i) tablesample "),
]


def limitation(sql, result):
    """Returns the name of the limitation that explains a lake error, or None."""
    if result.state == "22003" and result.message.startswith("value NaN in column"):
        return "decimal NaN"
    for name, state, pattern in LIMITATIONS:
        if result.state == state and re.search(pattern, sql):
            return name
    return None
