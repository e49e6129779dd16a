"""Puts a psql script under production conditions, and checks that they held."""
import os
import re
import sys
import tempfile
from pathlib import Path

import harness
import run_examples
from run_examples import run_psql

CONDITIONS = {"s3", "aged", "role", "tenant", "workers", "delay"}

# What replaces the stock settings for a test that is exempt from a condition
SETTINGS = {"workers": {"autovacuum": "off", "lakefdw.maintenance_max_workers": "0"},
            "delay": {"lakefdw.deletion_delay": "0"}}
# What initdb and the suite may set
CONFIGURED = re.compile(
    r"lc_.*|.*timezone|datestyle|default_text_search_config|dynamic_shared_memory_type|"
    r"listen_addresses|unix_socket_directories|shared_preload_libraries|log_line_prefix|"
    r"pgaudit\..*", re.I)

# The statements that are left to a superuser
ADMINISTRATION = re.compile(
    r"(CREATE|ALTER|DROP) (EXTENSION|SERVER|USER MAPPING|ROLE|OWNED|EVENT TRIGGER)\b|"
    r"(GRANT|REVOKE) [^;]* ON\s(FOREIGN (SERVER|DATA)|PARAMETER|[^;]*\blake\b)|GRANT pg_|LOAD|"
    r"[^;]*(TO PROGRAM :|pg_ls_dir|pg_backend_memory_contexts|claim_catalog|catalog_identity)|"
    r"SELECT lake\.allow_directory|"
    r"[^;]*\b(FROM|UPDATE) lake\.(deletion_queue|table_directories)\b|[^;]*\blake_(private\.|history\b)|"
    r"(RE)?SET lakefdw\.deletion_delay|ALTER DATABASE .* SET (session_pre|lakefdw\.(?!branch))")
FILE_ACCESS = re.compile(r"(?<!FUNCTION )\b(?=(?:pg_read_file|pg_read_binary_file|put_file)\()")
TOKEN = re.compile(r"""--.*|'[^']*'|"[^"]*"|(\$\w*\$)(?s:.*?)\1|(?i:stdin).*;\n(?s:.*?)\\\.|"""
                   r"BEGIN ATOMIC(?s:.*?)END;|(?m:^:\w+$)|\\.*|\S|\n")
# Begins each line that is added to a script, so that its echo can be removed
ADDED = r"\unset production \\ "


def split_commands(script):
    """Yields pieces of whole lines: an SQL statement, a psql command or a comment."""
    start, is_complete = 0, True
    for token in TOKEN.finditer(script):
        if token[0] == "\n":
            if is_complete:
                yield script[start:token.end()]
                start = token.end()
        elif not token[0].startswith("--"):
            is_complete = token[0].endswith((";", "\\.")) or re.match(r"\\|:\w", token[0])
    yield script[start:]


def url(prefix):
    return f"s3://{os.environ['S3_BUCKET']}/{prefix}"


def query(sql):
    return run_psql("examples", "-c", sql).splitlines()


class Database(run_examples.Database):
    """The database "examples", under all conditions but the given exemptions."""

    def __init__(self, exemptions, is_page):
        self.is_page = is_page
        self.conditions = CONDITIONS - exemptions - ({"tenant"} if "role" in exemptions else set())
        self.young = [name.removeprefix("aged:") for name in exemptions if ":" in name]
        self.user = "app_user" if "role" in self.conditions else "postgres"
        self.settings = {name: value for condition in SETTINGS.keys() - self.conditions
                         for name, value in SETTINGS[condition].items()}
        self.aged = 0

    def reset(self):
        super().reset()
        self.files = Path(tempfile.mkdtemp(dir=self.directory))
        self.files.chmod(0o777)
        self.prefix = f"production/{self.directory.name}"
        self.root = url(self.prefix) if "s3" in self.conditions else str(self.files)
        self.in_transaction = self.has_set_role = self.had_set_role = False
        self.shell_variables = set()
        self.log = Path(os.environ["PGHOST"], "server.log")
        self.configure()
        self.create_functions()
        self.log_start = self.log.stat().st_size

    def configure(self):
        commands = ["ALTER SYSTEM RESET ALL",
                    *(f"ALTER SYSTEM SET {name} = {to}" for name, to in self.settings.items()),
                    "SELECT pg_reload_conf()",
                    # app_user can SET ROLE postgres, but inherits nothing from it.
                    "CREATE ROLE administrators NOINHERIT IN ROLE postgres",
                    "CREATE ROLE app_user LOGIN IN ROLE administrators",
                    f"ALTER DATABASE examples OWNER TO {self.user}"]
        run_psql("postgres", *(f"--command={command}" for command in commands))

    def create_functions(self):
        store = harness.server_options("hosted", "") | {"warehouse": None}
        credentials = harness.s3_credentials()
        variables = {
            "conditions": "{%s}" % ",".join(self.conditions),
            "young": "{%s}" % ",".join(self.young),
            "store": harness.option_list(store), "credentials": harness.option_list(credentials),
            "endpoint": store["endpoint"], "scratch": self.directory / "scratch",
            "curl": f"curl -sSf --noproxy '*' --aws-sigv4 aws:amz:{store['region']}:s3 "
                    f"-u {':'.join(credentials.values())} -H x-amz-content-sha256:UNSIGNED-PAYLOAD"}
        run_psql("examples", *(f"--set={name}={value}" for name, value in variables.items()),
                 "-1", "--file=test/production/setup.sql")

    def additions(self, command):
        """Returns the lines to run before a command, and those to run after it."""
        if "s3" in self.conditions:
            if match := re.match(r"\\getenv (\w+) LAKE_(WORK|DIR)", command):
                location = self.root if match[2] == "WORK" else url("production/lake")
                return [], [rf"\set {match[1]} {location}"]
            if match := re.match(r"\\setenv (\w+) (:\w+)", command):
                return [], [rf"\setenv {match[1]} `echo {match[2]} | "
                            rf"sed s,{self.root},{self.files},`"]
            if match := re.fullmatch(r"(?s)COPY \(.*\) TO :'(\w+)';", command):
                # This writes a metadata file, as another engine would.
                return ([rf"\set target :{match[1]} \set {match[1]} {self.directory}/copied",
                         "SET ROLE postgres;"],
                        [f"CALL production.transfer('--upload-file', :'{match[1]}', :'target');",
                         rf"RESET ROLE; \set {match[1]} :target"])
            if command.startswith("\\!") or command in self.shell_variables:
                copy = (rf"\! {sys.executable} test/production/shell_files.py"
                        f" %s {self.files} {self.prefix}")
                return [copy % "pull"], [copy % "push"]
        if "role" in self.conditions and not self.has_set_role and ADMINISTRATION.match(command):
            grants = [f"GRANT {role} TO app_user;"
                      for role in re.findall(r"CREATE ROLE (\w+)", command)]
            return ["SET ROLE postgres;"], [*grants, "RESET ROLE;"]
        if ("aged" in self.conditions and not self.in_transaction and
                re.match(r"(?s)INSERT|CALL|DO|COMMIT|CREATE TABLE.* AS\b|.*\\gexec", command)):
            return [], ["CALL production.age_tables();"]
        return [], []

    def track_session(self, command):
        if match := re.match(r"\\set (\w+) '\\\\!", command):
            self.shell_variables.add(f":{match[1]}")
        if command.startswith("BEGIN"):
            self.in_transaction, self.had_set_role = True, self.has_set_role
        if re.match(r"(RE)?SET (LOCAL )?ROLE", command):
            self.has_set_role = "RESET ROLE" not in command
        if match := re.match(r"(?:BEGIN.*)?(COMMIT|ROLLBACK);", command):
            self.in_transaction = False
            if match[1] == "ROLLBACK":
                self.has_set_role = self.had_set_role

    def adapt(self, script):
        pieces = []
        # An included file's own /srv is that of the sample lake's metadata, and must remain.
        script = re.sub(r"\\i (test/\S+)", lambda match: "\n" + Path(match[1]).read_text()
                        .replace("'/srv/", "'/srv' || '/"), script)
        for piece in split_commands(script.rstrip(" \n") + "\n"):
            command = piece.strip()
            self.track_session(command)
            if self.is_page:
                root = self.files if command.startswith("\\!") else self.root
                piece = piece.replace("/srv/", f"{root}/").replace("file://s3:", "s3:")
            before, after = ("".join(f"{ADDED}{line}\n" for line in lines)
                             for lines in self.additions(command))
            pieces += [before, FILE_ACCESS.sub("production.", piece), after]
        return "".join(pieces)

    def restore(self, output):
        output = re.sub(rf"(?m)^{re.escape(ADDED)}.*\n|\bproduction\.(?=\w+_file\()", "", output)
        return output.replace(f"{self.root}/", "/srv/").replace("app_user", "postgres")

    def verify(self):
        """Raises an error that no list of failures excuses, unless the conditions held."""
        changed = {name for name in query("SELECT name FROM pg_settings WHERE setting <> boot_val "
                                          "AND source IN ('configuration file', 'command line')")
                   if not CONFIGURED.fullmatch(name)}
        assert changed == self.settings.keys(), f"changed settings: {changed}"
        with self.log.open(errors="replace") as log:
            log.seek(self.log_start)
            assert re.search(rf"{self.user} LOG:  AUDIT: SESSION,\d+,\d+,DDL", log.read()), \
                f"pgaudit has logged no DDL of {self.user}"
        facts = {
            "locale": "datcollate = 'en_US.UTF-8' AND 'a' < 'B' FROM pg_database "
                      "WHERE datname = current_database()",
            "role": "NOT pg_has_role('app_user', 'postgres', 'USAGE')",
            "tenant": "count(*) = 0 FROM pg_foreign_server WHERE srvowner = 'app_user'::regrole",
            "s3": "count(*) = 0 FROM production.servers WHERE warehouse ~ '^(/|file:)'"}
        for condition in facts.keys() & {"locale", *self.conditions}:
            assert query(f"SELECT {facts[condition]}") == ["t"], f"{condition} does not hold"
        self.aged += len(query("SELECT rel FROM production.tables WHERE step = 'aged'"))
