"""Splits a psql script into statements, runs them, and returns the result of each."""
import collections
import re
import subprocess

# "source" includes the data of COPY.  "text" is one line in lower case, without comments.
Statement = collections.namedtuple("Statement", "source text")

# "output" has the rows and the command tag.  The others are lists of "SQLSTATE: message", and
# "raised" has those of PL/pgSQL's RAISE.
Result = collections.namedtuple("Result", "output errors notices raised")

# Some scripts are deliberately not valid UTF-8.
ENCODING = "latin1"

TOKEN = re.compile(r"""
      (?P<comment> --.* | /\*[\s\S]*?\*/ )
    | \b[eE]'(?:\\[\s\S]|''|[^'\\])*' | '[^']*' | "[^"]*"
    | (?P<tag> \$(?:[^\W\d]\w*)?\$ ) [\s\S]*? (?P=tag)
    | \\; | (?P<command> \\.* )
    | \w[\w$]* | \S""", re.X)

# A COPY that is expected to fail may be followed by the next statement instead of data.
COPY_DATA = re.compile(r"(?!.*\n+(?i:copy|select|drop|create|rollback|--))[\s\S]*?\n\\\.\n")

MESSAGE = re.compile(r"^(?P<level>[A-Z]+):  (?P<code>\w{5}): (?P<text>.*)\n"
                     r"(?:.*\n)*?LOCATION:  (?P<function>\w*).*\n", re.M)


def in_function_body(text):
    return "begin atomic" in text and not re.search(r"(;|atomic) ?end ?;$", text)


def split(script):
    """Yields the Statements of a script.  A backslash command ends a statement too."""
    start = position = depth = 0
    text = ""
    while token := TOKEN.search(script, position):
        position = token.end()
        if token["comment"]:
            continue
        if text and script[token.start() - 1].isspace():
            text += " "
        text += " ".join(token[0].lower().split())
        depth = max(0, depth + {"(": 1, ")": -1}.get(token[0], 0))
        if token["command"] or (token[0] == ";" and depth == 0 and not in_function_body(text)):
            source = script[start:position]
            if re.search(r"\bcopy [^;]*from stdin", text) and (data := COPY_DATA.match(script, position)):
                # If COPY fails, its data remains in the query buffer.
                source += data[0] + r"\reset"
                position = data.end()
            yield Statement(source, text)
            start, text, depth = position, "", 0


def parse_result(output):
    errors, notices, raised = [], [], []
    for message in MESSAGE.finditer(output):
        is_error = message["level"] in ("ERROR", "FATAL", "PANIC")
        line = f"{message['code']}: {message['text']}"
        (errors if is_error else notices).append(line)
        if message["function"] == "exec_stmt_raise":
            raised.append(line)
    return Result(MESSAGE.sub("", output), errors, notices, raised)


def run(sources, environment):
    """Runs statements in one session, and returns a dict of Results by position.

    It lacks the statements that psql has skipped, or has not reached.
    """
    script = "".join(f"\\set ECHO none\n\\set VERBOSITY verbose\n\\echo @@@ {position}\n{source}\n"
                     for position, source in enumerate(sources))
    output = subprocess.run(["psql", "-XA", "-v", "HIDE_TABLEAM=on"], input=script.encode(ENCODING),
                            env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
    parts = re.split(r"@@@ (\d+)\n", output.decode(ENCODING))
    return {int(position): parse_result(part) for position, part in zip(parts[1::2], parts[2::2])}
