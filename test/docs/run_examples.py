"""Runs the SQL examples of README.md and doc/*.md ("make check-docs").

    run_examples.py [PAGE ...]      for example: README rollback

The ```sql blocks of a page run in order, in one psql session and a new
database.  Pages in doc/ continue from the examples of doc/install.md.  /srv is
replaced with a temporary directory.  An error or a warning fails the page,
unless it is in the output that the page shows.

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
    <!-- test: variant COMMANDS --> run the session a second time, with these
                                    commands added; the output must be the same
    <!-- test: skip REASON -->      do not run the next block
    <!-- test: output -->           the next block is all that "psql --quiet" prints
                                    for the previous one, including notices and errors
    <!-- test: excerpt FILE -->     the next block shows output, which must
                                    appear in FILE, another test's expected file

Output is compared in order, apart from spacing, times, sizes and the values of
snapshot and transaction ids.  With ACCEPT=1 in the environment, a page whose
output differs is rewritten.  Begin with an empty block, or with "ERROR:" or
"WARNING:" if you expect one.
"""
import collections
import os
import re
import subprocess
import sys
import tempfile
import textwrap
from pathlib import Path

import outputs
from checks import check, finish
from interface import check_interface
from view_columns import check_view_columns

ELEMENT = re.compile(
    r"<!-- test: (?P<directive>\w+)(?P<argument>.*?)-->"
    r"|^ *```(?P<language>\w*)(?P<code>.*?)^ *```", re.S | re.M)
CLAIM = re.compile(r"(.*?)-- (returns|fails with) (.*)")

# SQL text, the page and line at which it begins, and the ELEMENT that shows its output
Block = collections.namedtuple("Block", "page line text output", defaults=[None])


class Failure(Exception):
    """An example does not work as its page says."""


class Database:
    """Where the examples run.  test/production has a subclass."""

    user = "postgres"

    def reset(self):
        """Creates an empty database "examples", and a directory for files."""
        self.directory = Path(tempfile.mkdtemp(dir=os.environ["LAKE_WORK"]))
        self.directory.chmod(0o777)  # the server may run as another user
        run_psql("postgres", "--file=test/docs/reset.sql")

    def adapt(self, script):
        return script.replace("/srv/", f"{self.directory}/")

    def restore(self, output):
        """Removes the traces of adapt() from psql's output."""
        return output.replace(f"{self.directory}/", "/srv/")

    def verify(self):
        """Checks the database after a session."""


def check_excerpt(where, shown, path):
    def trim(text):
        return re.sub(r"(?m) +$", "", text)

    if trim(shown) not in trim(Path(path).read_text("utf-8")):
        raise Failure(f"{where}: this output is not in {path}")


def read_sessions(page):
    """Returns a list of Blocks for each database that the page uses."""
    install = Path("doc/install.md")
    continues = page.parent == install.parent and page != install
    sessions = [read_sessions(install)[0] if continues else []]
    variants = []  # each is a session, a position in it, and the Block to insert there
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
            elif directive == "variant":
                variants.append((sessions[-1], len(sessions[-1]), Block(page, line, argument)))
            elif directive not in (("skip", "excerpt") if argument else ("output",)):
                raise Failure(f"{page}:{line}: invalid test directive")
            continue
        if directive == "excerpt":
            check_excerpt(f"{page}:{line}", match["code"], argument)
        elif directive == "output":
            sessions[-1][-1] = sessions[-1][-1]._replace(output=match)
        elif directive == "skip":
            print(f"{page}:{line}: skipped: {argument}")
        elif match["language"].lower() == "sql":
            sessions[-1].append(Block(page, line, match["code"]))
        directive = None
    sessions += [[*blocks[:position], added, *blocks[position:]]
                 for blocks, position, added in variants]
    return [blocks for blocks in sessions if blocks and blocks[-1].page == page]


def claimed_rows(claim):
    if claim == "no rows":
        return []
    return claim[1:-1].split("), (") if claim.startswith("(") else [claim]


def write_script(block, database, claims):
    """Writes a psql script, padded to the block's line, and returns its path.

    Appends (place, expected lines, output file) to claims for each checked
    comment.
    """
    directory = database.directory
    text = database.adapt(block.text)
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


def psql_arguments(block, script):
    """Returns the arguments that run a block's script, and mark the output that is shown."""
    if not block.output:
        return [f"--file={script}"]
    stops = "ERROR:" not in block.output["code"]
    marker = "<output warns>" if "WARNING:" in block.output["code"] else "<output>"
    before = (r"\pset format aligned", r"\t off", r"\pset null ''",
              rf"\set ON_ERROR_STOP {stops}", rf"\echo {marker}")
    after = (r"\echo </output>", r"\set ON_ERROR_STOP on",
             r"\pset format unaligned", r"\t on", r"\pset null NULL")
    return [*(f"--command={command}" for command in before), f"--file={script}",
            *(f"--command={command}" for command in after)]


def run_psql(database, *arguments):
    """Returns the results and messages, in the order in which a terminal would show them."""
    run = subprocess.run(["psql", "-XqAt", "-v", "ON_ERROR_STOP=1", "-d", database,
                          "-F", ", ", "-P", "null=NULL", *arguments], encoding="utf-8",
                         stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    unexpected = re.sub(r"(?s)<output warns>.*?</output>", "", run.stdout)
    if run.returncode != 0 or "WARNING:" in unexpected:
        messages = re.findall(r"(?m)^(?:psql:(?:\S*/\d+/)?|(?=[A-Z]+:  ))(.*)", run.stdout)
        raise Failure("\n".join(messages))
    return re.sub(r"(?m)^psql:\S+ ", "", run.stdout)


def run_session(blocks, database):
    """Checks the blocks' comments, and returns (Block, printed text) for those with output."""
    database.reset()
    claims = []
    arguments = [argument for block in blocks
                 for argument in psql_arguments(block, write_script(block, database, claims))]
    printed = database.restore(run_psql("examples", "-U", database.user, *arguments))
    database.verify()
    for where, expected, output in claims:
        actual = output.read_text("utf-8").splitlines()
        if sorted(actual) != sorted(expected):
            raise Failure(f"{where}: expected {expected}, got {actual}")
    texts = re.findall(r"(?s)<output(?: warns)?>(.*?)</output>", printed)
    return list(zip((block for block in blocks if block.output), map(outputs.for_page, texts),
                    strict=True))


def check_page(page, database):
    results = [(block, printed) for blocks in read_sessions(page)
               for block, printed in run_session(blocks, database) if block.page == page]
    difference = outputs.first_difference(results)
    if difference and os.environ.get("ACCEPT") == "1":
        outputs.accept(page, results)
    elif difference:
        block, printed = difference
        raise Failure(f"{page}:{block.line}: psql prints something else:{printed}")
    # The manual's site would clip wider output.  The README is not part of it.
    for block, _ in results if page.stem != "README" else []:
        if max(map(len, block.output["code"].splitlines())) > outputs.MAX_WIDTH:
            raise Failure(f"{page}:{block.line}: output is over {outputs.MAX_WIDTH} columns wide")
    if page.stem == "views":
        check_view_columns(page)
    if page.stem == "sql-reference":
        check_interface()


def all_pages():
    # This page needs two servers, so test/tap/managed_postgresql.pl runs it.
    pages = set(Path("doc").glob("*.md")) - {Path("doc/managed-postgresql.md")}
    return [Path("README.md"), *sorted(pages)]


def main():
    pages = {page.stem: page for page in all_pages()}
    for page in [pages[name] for name in sys.argv[1:] or pages]:
        try:
            check_page(page, Database())
            check(page, True)
        except Failure as failure:
            check(page, False, "\n" + textwrap.indent(str(failure), "  "))
    finish()


if __name__ == "__main__":
    main()
