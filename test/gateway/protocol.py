"""Tests lakefdw-rest on its own: authentication, errors, limits, TLS and malformed HTTP.

A stub replaces lake.rest_request(), so that a request can wait or fail in any way.
SEED and REQUESTS control the fuzzing.
"""

import base64
import contextlib
import http.client
import json
import os
import random
import re
import select
import socket
import ssl
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg2

from checks import check, check_equal, finish
from gateway import (NETWORK_ERRORS, Gateway, database_connections, require_passwords, sql,
                     unused_port, wait_until)

PASSWORD = "s3cret +&=%41:é"
ROLES = ("alice", "bob", "changed", "disabled", "dropped", "unwelcome", "promoted", "ungranted")
TOKENS = "/v1/oauth/tokens"
EXCHANGE = "grant_type=urn:ietf:params:oauth:grant-type:token-exchange&subject_token="
LOG_LINE = re.compile(r'lakefdw-rest: [\w ,.]+|\S+Z 127\.0\.0\.1{0}{0}{0} \d+ \d+ms{0}?'.format(
    r'( "([ !#-\[\]-~]|\\.)*")'))

STUB = """
CREATE EXTENSION lakefdw;
CREATE SEQUENCE calls;
CREATE TABLE at_commit (command text);
GRANT ALL ON calls, at_commit TO PUBLIC;
CREATE FUNCTION run() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN EXECUTE NEW.command; RETURN NULL; END';
CREATE CONSTRAINT TRIGGER run AFTER INSERT ON at_commit INITIALLY DEFERRED
  FOR EACH ROW EXECUTE FUNCTION run();
CREATE OR REPLACE FUNCTION lake.rest_request(method text, target text, body text = NULL,
  server name = NULL) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  CASE target
    WHEN '/empty' THEN RETURN NULL;
    WHEN '/large' THEN RETURN to_json(repeat('x', body::int));
    WHEN '/raise' THEN RAISE 'a "message"' USING ERRCODE = body;
    WHEN '/commit' THEN INSERT INTO at_commit VALUES (body);
    WHEN '/lock' THEN PERFORM pg_advisory_xact_lock_shared(1);
    ELSE RAISE WARNING '%', body;
  END CASE;
  RETURN json_build_array(session_user, method, target, length(body), server,
                          current_setting('transaction_isolation'));
END$$;
"""

threads = ThreadPoolExecutor(100)


def error_of(response):
    return response.status, response.body["error"]["type"]


def connect(gateway, data=b""):
    connection = socket.create_connection(("127.0.0.1", gateway.port), timeout=60)
    connection.sendall(data)
    return connection


def read_all(connection):
    data = b""
    with connection, contextlib.suppress(ConnectionError):
        while part := connection.recv(1 << 20):
            data += part
    return data


def request_head(token, start, *headers):
    lines = (start + " HTTP/1.1", "Host: x", "Authorization: Bearer " + token, *headers, "", "")
    return "\r\n".join(lines).encode()


@contextlib.contextmanager
def holding_lock():
    with contextlib.closing(psycopg2.connect("")) as session:
        session.cursor().execute("SELECT pg_advisory_lock(1)")
        yield


def await_waiters(count):
    wait_until(lambda: sql("SELECT count(*) FROM pg_locks WHERE NOT granted") == str(count))


def write_file(name, text, mode=0o600):
    Path(name).write_text(text, "utf-8")
    os.chmod(name, mode)
    return name


def test_command_line():
    for options, message in (
            (["--listen=0.0.0.0"], "requires --tls-cert"), (["--listen=::"], "requires --tls-cert"),
            (["--port=1x"], "must be in range"), (["--tls-key=x"], "together"),
            (["--token-key", write_file("short", "x")], "at least 32 bytes"),
            (["--token-key", write_file("public", "x" * 32, 0o644)], "world access"),
            (["--tls-key=short", "--tls-cert=short"], "could not start")):
        run = subprocess.run(["lakefdw-rest", "--dbname=x", f"--port={unused_port()}", *options],
                             capture_output=True, text=True, timeout=60)
        check(options, run.returncode == 1 and message in run.stderr, run)


def test_authentication():
    services = write_file("services", f"[own]\nuser=alice\npassword={PASSWORD}\n")
    passwords = write_file("passwords", "*:*:*:*:" + PASSWORD.replace(":", "\\:"))
    with Gateway("--dbname=dbname=postgres user=alice service=own", PGSERVICEFILE=services,
                 PGPASSFILE=passwords, PGPASSWORD=PASSWORD) as gateway:
        token, client = gateway.login("alice", PASSWORD).token, gateway.client()
        refusal = client.grant("alice", "wrong")
        check_equal("wrong password", (refusal.status, refusal.body["error"]), (401, "invalid_client"))
        for login in (("alice", ""), ("", PASSWORD), ("alice", "\0"), ("alice", PASSWORD + "\0x"),
                      ("postgres", "trusted"), ("no\nbody", "x"), ("unwelcome", PASSWORD),
                      ("a" * 64, "x"), ("alice", "x" * 1024)):
            check_equal(login, client.grant(*login), refusal)
        check("the log explains trust", "did not check the password" in gateway.log())

        basic = {"Authorization": "Basic " + base64.b64encode(f"bob:{PASSWORD}".encode()).decode()}
        for form, headers, role in (("grant_type=client_credentials", basic, "bob"),
                                    (EXCHANGE + token, {}, "alice"), (EXCHANGE + "old", basic, "bob")):
            issued = client.call("POST", TOKENS, form, **headers).body["access_token"]
            check_equal(form, gateway.client(issued).call("GET", "/").body[0], role)
        check_equal("other grants", client.call("POST", TOKENS, "grant_type=password").status, 400)

        statuses = set()
        for i, digit in enumerate(token):
            for client.token in (token[:i], token[:i] + "01"[digit == "0"] + token[i + 1:], token * (i % 9 + 2)):
                statuses.add(client.call("GET", "/?client_secret=s3cret").status)
        check_equal("changed tokens", statuses, {401})
        client.token = token
        client.call("POST", "/", "s3cret")
        client.token = None
        check_equal("a connection keeps no login", client.call("POST", "/", "x" * 5000000).status, 401)
        check("no secrets in the log", "s3cret" not in gateway.log() and token[:32] not in gateway.log())
    with Gateway("--allow-trust", "--allow-superusers") as gateway:
        check_equal("--allow-trust", gateway.client().grant("postgres", "x").status, 200)
        check_equal("another process's token", gateway.client(token).call("GET", "/").status, 401)


def test_expiration():
    with Gateway("--connection-lifetime=1") as gateway, Gateway("--token-lifetime=1") as brief:
        clients = [gateway.login(role, PASSWORD) for role in ("changed", "disabled", "dropped")]
        clients.append(brief.login("alice", PASSWORD))
        sql("ALTER ROLE changed PASSWORD 'new'; ALTER ROLE disabled NOLOGIN;"
            "DROP OWNED BY dropped; DROP ROLE dropped")
        # The requests keep the pooled connections in use.
        wait_until(lambda: {client.call("GET", "/").status for client in clients} == {401}, 20)
        for client in clients:
            check_equal("no refresh", client.call("POST", TOKENS, EXCHANGE + client.token).status, 401)


def test_exchange():
    with Gateway("--token-lifetime=4") as gateway:
        client = gateway.login("alice", PASSWORD)
        claims = json.loads(base64.urlsafe_b64decode(client.token.split(".")[1]))
        check("Java clients see an earlier expiration", claims["exp"] <= time.time() + 2, claims)

        def is_refused():
            status, body = client.call("POST", TOKENS, EXCHANGE + client.token)
            client.token = body.get("access_token", client.token)
            return status == 401

        wait_until(is_refused, 30)
        check_equal("exchanges do not extend a token", client.call("GET", "/").status, 401)


def test_superusers():
    with Gateway() as gateway:
        client = gateway.login("promoted", PASSWORD)
        check_equal("an ordinary role", client.call("GET", "/").status, 200)
        sql("ALTER ROLE promoted SUPERUSER")
        check_equal("a new superuser's connection", client.call("GET", "/").status, 401)
        check_equal("a superuser's password is not confirmed", client.grant("promoted", PASSWORD),
                    client.grant("promoted", "wrong"))
        check("the log explains it", "--allow-superusers" in gateway.log())
        sql("ALTER ROLE promoted NOSUPERUSER")


def test_grant():
    hint = "GRANT EXECUTE ON FUNCTION lake.rest_request TO"
    with Gateway() as gateway:
        call = gateway.login("ungranted", PASSWORD).call
        refusal = call("GET", "/")
        check_equal("no grant", error_of(refusal), (403, "ForbiddenException"))
        check_equal("the error names the grant", hint in refusal.body["error"]["message"], True)
        sql(f"{hint} ungranted")
        check_equal("after the grant", call("GET", "/").status, 200)
        check_equal("another missing privilege", call("POST", "/raise", "42501").body["error"]["message"],
                    'a "message"')


def test_failed_logins():
    with Gateway() as gateway:
        client, stranger, elsewhere = gateway.login("alice", PASSWORD), gateway.client(), gateway.client()
        elsewhere.connection.source_address = ("127.0.0.2", 0)
        check_equal("ten failures", {stranger.grant("alice", "x").status for _ in range(10)}, {401})
        # The limit also applies to the right password, and to a client with another role's token.
        for guesser in stranger, gateway.login("bob", PASSWORD):
            wait_until(lambda: {guesser.grant("alice", word).status for word in ("x", PASSWORD)} == {429})
        check_equal("another address", elsewhere.grant("alice", PASSWORD).status, 200)
        check_equal("a renewal", client.grant("alice", PASSWORD).status, 200)
        wait_until(lambda: client.grant("alice", "x").status == 429)
        check_equal("a token", client.call("GET", "/").status, 200)


def test_stalled_logins():
    with Gateway("--max-clients=40", "--pool-size=1") as gateway:
        client = gateway.login("alice", PASSWORD)
        client.call("GET", "/")
        with contextlib.closing(psycopg2.connect("")) as session:
            # Every new session reads this catalog, and then "unwelcome" is refused.
            session.cursor().execute("LOCK pg_database")
            logins = [threads.submit(gateway.client().grant, "unwelcome", PASSWORD) for _ in range(20)]
            wait_until(lambda: sum(login.done() for login in logins) >= 10)
            check_equal("a token during logins", client.call("GET", "/").status, 200)
        check_equal("a full queue", {login.result().status for login in logins}, {401, 503})


def test_requests():
    with Gateway("--server=lake", "--max-request-size=1", PGCLIENTENCODING="LATIN1",
                 PGOPTIONS="-c default_transaction_isolation=serializable") as gateway:
        call = gateway.login("alice", PASSWORD).call
        check_equal("arguments", call("POST", "/a%2Fb+%25?c=%1F&d", "é".encode()).body,
                    ["alice", "POST", "/a%2Fb+%25?c=%1F&d", 1, "lake", "read committed"])
        check_equal("no content", call("HEAD", "/empty"), (204, None))
        check_equal("health", gateway.client().call("GET", "/health").status, 200)
        check_equal("an error", call("POST", "/raise", "42P01").body,
                    {"error": {"message": 'a "message"', "type": "NoSuchTableException", "code": 404}})
        for state, status in {"3F000": 404, "42P07": 409, "40001": 409, "42501": 403, "0A000": 406,
                              "22030": 422, "22023": 400, "40003": 500, "08007": 500}.items():
            check_equal(state, call("POST", "/raise", state).status, status)
        for body in (b"{}\0x", b"\xff"):
            check_equal(body, call("POST", "/empty", body).status, 400)
        check_equal("largest body", call("POST", "/empty", "x" * 2**20).status, 204)
        check_equal("large body", call("POST", "/empty", "x" * (2**20 + 1)).status, 413)
        check_equal("large chunked body", call("POST", "/empty", [b"x" * 2**16] * 17).status, 413)
        check_equal("large form", call("POST", TOKENS, "x" * 20000).status, 413)

        check_equal("an error in COMMIT", call("POST", "/commit", "SELECT 1 / 0").status, 400)
        fatal = "SELECT nextval('calls'), pg_terminate_backend(pg_backend_pid()), pg_sleep(60)"
        check_equal("FATAL in COMMIT", error_of(call("POST", "/commit", fatal)),
                    (500, "CommitStateUnknownException"))
        check_equal("not repeated", sql("SELECT last_value FROM calls"), "1")
        check_equal("FATAL in a read", call("GET", "/commit", fatal).status, 503)
        call("GET", "/")
        sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'alice'")
        check_equal("a stale connection", call("POST", "/").status, 200)
    with Gateway(PGPORT="1") as gateway:
        check_equal("unhealthy", gateway.client().call("GET", "/health").status, 503)
        check_equal("no server", gateway.client().grant("alice", PASSWORD).status, 503)
    with Gateway("--dbname=template1") as gateway:
        check_equal("no extension", gateway.client().grant("alice", PASSWORD).status, 503)


def test_pool():
    with Gateway("--pool-size=4", "--lock-timeout=60") as gateway:
        token = gateway.login("alice", PASSWORD).token
        with holding_lock():
            waiting = [threads.submit(gateway.client(token).call, "POST", "/lock") for _ in range(100)]
            await_waiters(3)
            check_equal("another role", gateway.login("bob", PASSWORD).call("GET", "/").status, 200)
            wait_until(lambda: database_connections() == 4)
        check_equal("100 clients", {request.result().status for request in waiting}, {200})

        with holding_lock():
            running = threads.submit(gateway.client(token).call, "POST", "/lock")
            await_waiters(1)
            late = gateway.client(token)
            late.call("GET", "/")
            gateway.process.terminate()
            wait_until(lambda: not is_served(gateway.client(token), "GET", "/"))
            check_equal("SIGTERM refuses new requests", late.call("GET", "/").status, 503)
        check_equal("SIGTERM lets a request finish", running.result().status, 200)
        gateway.process.wait(20)
    with Gateway("--pool-size=2", "--lock-timeout=1") as gateway, holding_lock():
        tokens = {role: gateway.login(role, PASSWORD).token for role in ("alice", "bob", "promoted")}
        call = lambda role, *request: gateway.client(tokens[role]).call(*request)
        check_equal("lock timeout", list(threads.map(
            lambda method: call("alice", method, "/lock").status, ("POST", "DELETE"))), [409, 503])
        roles = list(tokens) * 10
        check_equal("more roles than connections",
                    list(threads.map(lambda role: call(role, "GET", "/").body[0], roles)), roles)


def test_memory():
    with Gateway() as gateway:
        token, body = gateway.login("alice", PASSWORD).token, b"x" * 2**23
        statuses = set(threads.map(lambda _: gateway.client(token).call("POST", "/empty", body).status, range(200)))
        check_equal("100 clients with the largest request", statuses - {503}, {204})
        check("memory", gateway.peak_megabytes() < 64 or "SANITIZED" in os.environ, gateway.peak_megabytes())


def trickle(connection):
    """Returns whether the program disconnects a client that keeps sending."""
    with connection, contextlib.suppress(ConnectionError):
        for _ in range(200):
            if select.select([connection], [], [], 0.1)[0]:
                return read_all(connection) == b""
            connection.send(b"x")
        return False
    return True


def is_served(client, *request):
    with contextlib.suppress(*NETWORK_ERRORS):
        return client.send(*request).status < 300


def test_slow_clients():
    with Gateway("--client-timeout=1", "--lock-timeout=60") as gateway:
        token = gateway.login("alice", PASSWORD).token
        with holding_lock():
            running = threads.submit(gateway.client(token).call, "POST", "/lock")
            reader = connect(gateway, request_head(token, "GET /large", "Content-Length: 8") + b"20000000")
            reader.recv(1)
            idle = connect(gateway)
            starts = (b"GET /", b"GET / HTTP/1.1\r\nA: ", request_head(token, "POST /", "Content-Length: 999"))
            check("trickling", all(threads.map(trickle, [connect(gateway, start) for start in starts])))
            check_equal("idle", read_all(idle), b"")
            check("not reading", len(read_all(reader)) < 20000000)
        check_equal("the database's time does not count", running.result().status, 200)
    with Gateway("--max-clients=10", "--max-request-size=1", "--client-timeout=600",
                 "--lock-timeout=1") as gateway:
        client = gateway.login("alice", PASSWORD)
        upload = request_head(client.token, "POST /empty", "Content-Length: 1000001") + b"x" * 1000000
        uploads = [connect(gateway, upload) for _ in range(3)]
        wait_until(lambda: client.send("GET", "/large", "4000000").status == 503)
        check("small requests need no room", is_served(client, "GET", "/"))
        check("uploads leave room for responses", is_served(client, "GET", "/large", "500000"))
        for connection in uploads:
            connection.close()
        wait_until(lambda: is_served(client, "GET", "/large", "4000000"))

        strangers = [connect(gateway) for _ in range(40)]
        wait_until(lambda: len(select.select(strangers, [], [], 0)[0]) > 30)
        check("strangers displace no client", is_served(client, "GET", "/"))
        wait_until(lambda: is_served(gateway.client(client.token), "GET", "/"))
        for connection in strangers:
            connection.close()


def test_tls():
    subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key"
                   " -out cert -subj /CN=test -addext subjectAltName=IP:127.0.0.1".split(),
                   check=True, capture_output=True)
    with Gateway("--tls-cert=cert", "--tls-key=key", "--client-timeout=2") as gateway:
        handshake = threads.submit(trickle, connect(gateway, b"\x16\x03\x01\x10\x00"))
        client = gateway.client()
        check("no plain HTTP", not is_served(client, "GET", "/health"))
        client.connection = http.client.HTTPSConnection(
            "127.0.0.1", gateway.port, context=ssl.create_default_context(cafile="cert"))
        client.token = client.grant("alice", PASSWORD).body["access_token"]
        check_equal("HTTPS", len(client.call("GET", "/large", "100000").body), 100000)
        check("a slow handshake", handshake.result())


def mutate(rng, data):
    pieces = (b"", b"\0", b"\r\n", b"\n", b"\r", b" ", b"%", b"%00", b"&", b"=", b":", b"?", b'"', b"\\",
              b"\x1b", b"\xff", b"-1", b"9" * 20, b"A" * 2000, b"A" * 40000, data)
    for _ in range(rng.randint(1, 3)):
        at = rng.choice((rng.randint(0, 30), rng.randint(0, len(data)), -rng.randint(1, 80)))
        data = data[:at] + rng.choice(pieces) + data[at + rng.choice((0, 1, 8)):]
    return data


def test_fuzzing():
    rng = random.Random(os.environ.get("SEED", "1"))
    with Gateway() as gateway:
        token = gateway.login("alice", PASSWORD).token
        seeds = (request_head(token, "GET /v1/config?a=b", "Cookie: a=b"), b"HEAD /health HTTP/1.0\r\n\r\n",
                 request_head(token, "POST /", "Content-Length: 2", "Expect: 100-continue") + b"{}",
                 request_head(token, "POST /", "Transfer-Encoding: chunked") + b"2\r\n{}\r\n0\r\nA: b\r\n\r\n",
                 b"POST /v1/oauth/tokens HTTP/1.0\r\nContent-Length: 29\r\nAuthorization: Basic YTpi\r\n\r\n"
                 b"grant_type=client_credentials")
        forms = (EXCHANGE + token, "grant_type=client_credentials&client_id=a&client_secret=b")
        client, statuses = gateway.client(), set()
        for _ in range(int(os.environ.get("REQUESTS", 200 if os.environ.get("QUICK") else 5000))):
            connection = connect(gateway)
            with contextlib.suppress(OSError):
                connection.sendall(mutate(rng, rng.choice(seeds)))
                connection.shutdown(socket.SHUT_WR)
            read_all(connection)
            statuses.add(client.call("POST", TOKENS, mutate(rng, rng.choice(forms).encode())).status)
        check("malformed forms", statuses <= {200, 400, 401, 413, 429}, statuses)
        check("malformed requests", is_served(gateway.client(token), "GET", "/"))
        check_equal("log injection",
                    [line for line in gateway.log().splitlines() if not LOG_LINE.fullmatch(line)], [])


def main():
    sql(STUB + "".join(f"CREATE ROLE {role} LOGIN PASSWORD '{PASSWORD}';" for role in ROLES) +
        f"GRANT EXECUTE ON FUNCTION lake.rest_request TO {','.join(set(ROLES) - {'ungranted'})};"
        "REVOKE CONNECT ON DATABASE postgres FROM PUBLIC;"
        "GRANT CONNECT ON DATABASE postgres TO " + ",".join(set(ROLES) - {"unwelcome"}))
    require_passwords(*ROLES)
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        for name, test in list(globals().items()):
            if name.startswith("test_"):
                started = time.monotonic()
                test()
                print(f"{name}: {time.monotonic() - started:.1f} s")
    finish()


main()
