"""The errors that a statement may raise although heap tables would not explain them."""
import re

import twins

# kinds of line, SQLSTATEs, pattern of the message
REFUSALS = [
    # Scripts are written in advance, and do not know which commands will succeed.
    ("source migrate", "42P01 42P07 42701 42703", r'"(m_\w|c\d)'),
    ("read lock change", "42P01", r'"m_\d"'),
    ("source migrate", "23502 23505 23514 21000", ""),
    ("migrate", "P0001", "m is not tiered"),
    ("migrate", "42809 42804 42P17", "partition|child table"),
    ("branch", "23502 23505 23514 21000 42P10", ""),
    ("history", "23502 23505 23514 55000", ""),
    ("history", "42704", "branch or tag|wap.id|has expired|snapshot [0-9]+ does not exist|has no snapshots"),
    # Delta's log lists versions whose files VACUUM has deleted.  Iceberg's files are under data/.
    ("history", "58P01", r'data file "(?!.*/data/)'),
    # A regclass argument names the table that swap_source() drops while the function waits.
    ("maintain migrate", "42P01", "relation with OID"),
    # Commands that would lose rows, and changes of an untiered mirror
    ("migrate", "22023", "keep_local|keep_lake"),
    ("migrate", "55000", "no key tells whether they are copies"),
    ("migrate", "55000", "They have values in column .*_dropped"),
    ("migrate", "55000", "cannot keep the rows of|Without a key, they cannot be told apart"),
    ("source", "55000", "cannot change mirror"),
    # Limitations
    ("DML ddl history branch maintain source migrate", "0A000", "cannot change lake tables .* in one transaction"),
    ("migrate", "0A000", "cannot tier table .* into an external catalog"),
    ("ddl", "23502 23514", "applying the change to branch"),
    ("branch", "55000", "does not allow staged writes"),
    ("history", "0A000", "an uncommitted version"),
    ("maintain", "25001", "cannot delete files in a transaction that"),
    ("ddl", "0A000", "without column mapping"),
    ("history", "22023", "stands for an earlier column"),
    # The transaction's snapshot predates a change to bigint, but the new file does not.
    ("history", "22023", 'cannot add file .*column "(id|v)" is not compatible with type int\n'),
    ("source", "40001", "gets the new columns at the next refresh"),
]


def is_expected(kind, result):
    return any(kind in kinds.split() and result.state in states.split() and re.search(pattern, result.message)
               for kinds, states, pattern in REFUSALS)


def summary(result):
    """An error without the names and numbers that vary between runs."""
    return result.state + " " + re.sub(r'"[^"]*"|\d+', "_", result.message.splitlines()[0].removeprefix("ERROR:  "))


def unexpected(result, sql):
    return twins.Failure(summary(result), f"{sql}\n{result.message}")
