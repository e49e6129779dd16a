"""Runs the SQL examples of README.md and doc/*.md ("make check-docs").

    run_examples.py [PAGE ...]      for example: README rollback

The ```sql blocks of a page run in order, in one psql session and a new
database.  Pages in doc/ continue from the examples of doc/install.md.  /srv is
replaced with a temporary directory.  An error or a warning fails the page.

A comment on the last line of a statement is checked if it has one of these
forms.  Rows may be listed in any order.

    -- returns 3
    -- returns (Ada, 20.00), (Grace, 35.50)
    -- returns no rows
    -- fails with 42501

HTML comments, which readers do not see, control the test:

    <!-- test: restart [PAGE] -->   use a new database, either empty or in the
                                    state that PAGE's examples leave
    <!-- test: sql COMMANDS -->     run psql commands, to prepare or to check
    <!-- test: skip REASON -->      do not run the next block
    <!-- test: output -->           the next block is psql's table for the last
                                    statement, whose rows are checked
    <!-- test: excerpt FILE -->     the next block shows output, which must
                                    appear in FILE, another test's expected file
"""
import collections
import os
import re
import sys
import tempfile
import textwrap
from pathlib import Path

from checks import check, finish, psql

ELEMENT = re.compile(
    r"<!-- test: (?P<directive>\w+)(?P<argument>.*?)-->"
    r"|^ *```(?P<language>\w*)(?P<code>.*?)^ *```", re.S | re.M)
CLAIM = re.compile(r"(.*?)-- (returns|fails with) (.*)")

# SQL text, and the page and line at which it begins
Block = collections.namedtuple("Block", "page line text")


class Failure(Exception):
    """An example does not work as its page says."""


def check_excerpt(where, shown, path):
    def trim(text):
        return re.sub(r"(?m) +$", "", text)

    if trim(shown) not in trim(Path(path).read_text("utf-8")):
        raise Failure(f"{where}: this output is not in {path}")


def claim_output(block, table):
    """Returns the block with a comment that claims the rows of psql's table."""
    rows = [", ".join(value.strip() or "NULL" for value in line.split("|"))
            for line in table.strip().splitlines()[2:]]
    return block._replace(text=f"{block.text.rstrip()} -- returns ({'), ('.join(rows)})")


def read_sessions(page):
    """Returns a list of Blocks for each database that the page uses."""
    install = Path("doc/install.md")
    continues = page.parent == install.parent and page != install
    sessions = [read_sessions(install)[0] if continues else []]
    text = page.read_text("utf-8")
    directive = argument = None
    for match in ELEMENT.finditer(text):
        line = text.count("\n", 0, match.start()) + 1
        if match["directive"]:
            directive, argument = match["directive"], match["argument"].strip()
            if directive == "restart":
                sessions.append(
                    read_sessions(page.parent / argument)[0] if argument else [])
            elif directive == "sql":
                sessions[-1].append(Block(page, line, match["argument"]))
            elif directive not in (("skip", "excerpt") if argument else ("output",)):
                raise Failure(f"{page}:{line}: invalid test directive")
            continue
        if directive == "excerpt":
            check_excerpt(f"{page}:{line}", match["code"], argument)
        elif directive == "output":
            sessions[-1][-1] = claim_output(sessions[-1][-1], match["code"])
        elif directive == "skip":
            print(f"{page}:{line}: skipped: {argument}")
        elif match["language"].lower() == "sql":
            sessions[-1].append(Block(page, line, match["code"]))
        directive = None
    return [blocks for blocks in sessions if blocks and blocks[-1].page == page]


def claimed_rows(claim):
    if claim == "no rows":
        return []
    return claim[1:-1].split("), (") if claim.startswith("(") else [claim]


def write_script(block, directory, claims):
    """Writes a psql script, padded to the block's line, and returns its path.

    Appends (place, expected lines, output file) to claims for each checked
    comment.
    """
    text = block.text.replace("/srv/", f"{directory}/")
    lines = [""] * (block.line - 1) + text.split("\n")
    for index, line in enumerate(lines):
        match = CLAIM.match(line.rstrip())
        if not match:
            continue
        statement, kind, claim = match.groups()
        where = f"{block.page}:{index + 1}"
        if not statement.rstrip().endswith(";"):
            raise Failure(f"{where}: the comment does not follow a statement")
        if kind == "fails with":
            # psql reads ON_ERROR_STOP only at the start of a line.
            statement = (f"\\set ON_ERROR_STOP off\n{statement}"
                         r" \qecho :SQLSTATE \set ON_ERROR_STOP on")
        output = directory / f"{len(claims)}.out"
        lines[index] = rf"\o '{output}' \\ {statement} \o"
        claims.append((where, claimed_rows(claim), output))
    script = directory / str(block.line) / block.page
    script.parent.mkdir(parents=True, exist_ok=True)
    script.write_text("\n".join(lines), "utf-8")
    return script


def run_scripts(database, *scripts):
    status, _, err = psql("", "-d", database, "-F", ", ", "-P", "null=NULL",
                          *(f"--file={script}" for script in scripts))
    if status != 0 or "WARNING:" in err:
        raise Failure(re.sub(r"(?m)^psql:\S*/\d+/", "", err).rstrip())


def run_session(blocks):
    directory = Path(tempfile.mkdtemp(dir=os.environ["LAKE_WORK"]))
    directory.chmod(0o777)  # the server may run as another user
    claims = []
    scripts = [write_script(block, directory, claims) for block in blocks]
    run_scripts("postgres", "test/docs/reset.sql")
    run_scripts("examples", *scripts)
    for where, expected, output in claims:
        actual = output.read_text("utf-8").splitlines()
        if sorted(actual) != sorted(expected):
            raise Failure(f"{where}: expected {expected}, got {actual}")


def main():
    pages = {page.stem: page
             for page in [Path("README.md"), *sorted(Path("doc").glob("*.md"))]}
    for page in [pages[name] for name in sys.argv[1:] or pages]:
        try:
            for blocks in read_sessions(page):
                run_session(blocks)
                check(page, True)
        except Failure as failure:
            check(page, False, "\n" + textwrap.indent(str(failure), "  "))
    finish()


if __name__ == "__main__":
    main()
