"""Compares the output that a page shows with what psql has printed."""
import re
import textwrap

# The site and GitHub clip longer lines.
MAX_WIDTH = 100

MESSAGE = re.compile(r"(ERROR|WARNING|NOTICE|DETAIL|HINT):  ")
SNAPSHOT_ID = re.compile(r"\b\d{12,19}\b")
VARYING = (
    (r"(?m)^ *\d+(?= \| [-\d]{10} [:\d]{8}[.\d]*\+00 +\|)", "<transaction>"),
    (r"(\d{4}-\d\d-\d\d )?\d\d:\d\d:\d\d(\.\d+)?(\+00)?", "<time>"),
    (r"\b\d+ (bytes|kB)\b|(?<=Bytes Planned: )\d+", "<size>"),
    (r"-{3,}", "---"))


def for_page(printed):
    """Returns psql's output without trailing spaces, and with long messages wrapped."""
    lines = [textwrap.fill(line, MAX_WIDTH - 10, subsequent_indent="  ", break_on_hyphens=False)
             if MESSAGE.match(line) else line.rstrip()
             for line in printed.strip("\n").splitlines()]
    return "\n".join(["", *lines, ""])


def normalize(text, ids):
    """Returns the words of an output, with placeholders for what varies between runs.

    Snapshot ids are numbered in order of appearance, in the dictionary ids, so
    that a page must show the same id wherever psql does.
    """
    text = SNAPSHOT_ID.sub(lambda match: f"<id {ids.setdefault(match[0], len(ids))}>", text)
    for pattern, placeholder in VARYING:
        text = re.sub(pattern, placeholder, text)
    return text.split()


def first_difference(outputs):
    """Returns the first of the (Block, printed text) whose page shows something else."""
    shown_ids, printed_ids = {}, {}
    for block, printed in outputs:
        if normalize(block.output["code"], shown_ids) != normalize(printed, printed_ids):
            return block, printed
    return None


def accept(page, outputs):
    """Writes the printed texts into the page.  A block that ran twice gets the first one."""
    text = page.read_text("utf-8")
    texts = {block.output.span("code"): printed for block, printed in reversed(outputs)}
    for (start, end), printed in sorted(texts.items(), reverse=True):
        text = text[:start] + printed + text[end:]
    page.write_text(text, "utf-8")
