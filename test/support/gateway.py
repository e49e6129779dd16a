"""Starts lakefdw-rest on the test cluster, and sends it requests.

    require_passwords("alice")
    with Gateway("--pool-size=2") as gateway:
        status, config = gateway.login("alice", "secret").call("GET", "/v1/config")

The program is found on PATH, and the cluster through libpq's environment variables.
"""

import collections
import http.client
import json
import os
import re
import socket
import subprocess
import tempfile
import time
import urllib.parse
from pathlib import Path

from checks import psql

Response = collections.namedtuple("Response", "status body")

# What Client.call() raises if it gets no response
NETWORK_ERRORS = (OSError, http.client.HTTPException)


def sql(text):
    """Runs SQL as the superuser and returns its output, or raises an error."""
    result = psql(text)
    assert result.status == 0, result.err
    return result.out.strip()


def wait_until(condition, seconds=60):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.02)


def unused_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def require_passwords(*roles):
    """Makes a cluster that trusts everyone check the passwords of these roles."""
    rules, names = Path(sql("SHOW hba_file")), ",".join(roles)
    rules.write_text(f"local all {names} scram-sha-256\nhost all {names} all scram-sha-256\n"
                     + rules.read_text())
    loaded = sql("SELECT pg_conf_load_time()")
    sql("SELECT pg_reload_conf()")
    wait_until(lambda: sql("SELECT pg_conf_load_time()") != loaded)


def database_connections():
    return int(sql("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'lakefdw-rest'"))


class Client:
    """One HTTP connection, which is opened again after a failure.  Never repeats a request."""

    def __init__(self, port, token=None):
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
        self.token = token

    def __del__(self):
        self.connection.close()

    def send(self, method, target, body=None, **headers):
        """Returns a Response with bytes.  A dictionary is sent as JSON."""
        if self.token:
            headers.setdefault("Authorization", "Bearer " + self.token)
        if isinstance(body, dict):
            body, headers["Content-Type"] = json.dumps(body), "application/json"
        try:
            self.connection.request(method, target, body, headers)
            response = self.connection.getresponse()
            return Response(response.status, response.read())
        except NETWORK_ERRORS:
            self.connection.close()
            raise

    def call(self, *arguments, **headers):
        """Like send(), but parses the body."""
        status, body = self.send(*arguments, **headers)
        return Response(status, json.loads(body) if body else None)

    def grant(self, role, password):
        return self.call("POST", "/v1/oauth/tokens", urllib.parse.urlencode(
            {"grant_type": "client_credentials", "client_id": role, "client_secret": password}))


class Gateway:
    """The running program.  Keyword arguments are added to its environment."""

    def __init__(self, *options, **environment):
        self.port = unused_port()
        self.uri = f"http://127.0.0.1:{self.port}"
        self.command = ["lakefdw-rest", "--dbname", os.environ.get("PGDATABASE", "postgres"),
                        f"--port={self.port}", *options]
        self.environment = {**os.environ, **environment}
        self.log_file = tempfile.NamedTemporaryFile(buffering=0)
        self.start()

    def start(self):
        self.log_file.seek(0)
        self.log_file.truncate()
        self.process = subprocess.Popen(self.command, env=self.environment, stderr=self.log_file)
        wait_until(lambda: ": listening on" in self.log() or self.process.poll() is not None)
        assert self.process.poll() is None, self.log()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def log(self):
        return Path(self.log_file.name).read_text("latin-1")

    def peak_megabytes(self):
        status = Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) / 1024

    def client(self, token=None):
        return Client(self.port, token)

    def login(self, role, password):
        status, body = self.client().grant(role, password)
        assert status == 200, body
        return self.client(body["access_token"])

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        try:
            if failure:
                print(self.log()[-3000:])
            else:
                self.process.terminate()
                assert self.process.wait(60) == 0, self.log()[-3000:]
        finally:
            self.kill()
            self.log_file.close()
