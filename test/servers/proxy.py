#!/usr/bin/env python3
"""An HTTP reverse proxy that injects faults, adds latency and logs requests.

Use its URL as the endpoint of an object store or catalog.  The Host header is
forwarded unchanged, so signatures remain valid.

    proxy = Proxy(os.environ["S3_ENDPOINT"])
    rule = proxy.inject(r"GET .*parquet", "status", times=2, status=503)
    ...
    assert rule.hits == 2

As a program, it prints its URL and is controlled over HTTP:

    POST /_proxy/inject    the arguments of inject(), as a JSON object
    POST /_proxy/clear     calls clear()
    GET  /_proxy/log       the request log, as a JSON array

The fault_* methods of Handler define the faults and their arguments.
"""

import argparse
import copy
import dataclasses
import http.client
import http.server
import json
import re
import select
import socket
import struct
import sys
import threading
import time
import urllib.parse
import uuid

HOP_BY_HOP_HEADERS = {"connection", "expect", "keep-alive", "transfer-encoding"}


@dataclasses.dataclass
class Rule:
    pattern: str
    fault: object
    arguments: dict
    times: object
    skip: int
    after: object
    hits: int = 0


@dataclasses.dataclass
class LogEntry:
    request: str  # method and target, separated by a space
    headers: dict  # with names in lower case
    client_port: int  # identifies the connection
    started: float
    answered: float = None  # when the response began
    status: int = None
    size: int = 0


class Handler(http.server.BaseHTTPRequestHandler):
    """Serves one client connection through one upstream connection."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        self.upstream = http.client.HTTPConnection(self.server.upstream)
        try:
            super().handle()
        except ConnectionError:
            pass  # Tests cancel queries and kill backends.
        finally:
            self.upstream.close()

    def do_GET(self):
        length = int(self.headers.get("Content-Length", 0))
        self.body = self.rfile.read(length)
        if len(self.body) < length:
            raise ConnectionError
        self.entry = LogEntry(f"{self.command} {self.path}",
                              {k.lower(): v for k, v in self.headers.items()},
                              self.client_address[1], time.monotonic())
        if self.path.startswith("/_proxy/"):
            self.control(self.path.removeprefix("/_proxy/"))
            return
        if "(hedge)" in self.headers.get("User-Agent", "") and not self.server.serves_hedges:
            self.fault_status(503)
            return
        self.cleared = self.server.cleared
        rule = self.rule = self.server.record(self.entry)
        time.sleep(self.server.latency)
        if rule:
            rule.fault(self, **rule.arguments)
        else:
            self.respond(*self.forward())

    do_HEAD = do_PUT = do_POST = do_PATCH = do_DELETE = do_GET

    def do_CONNECT(self):
        """Log and refuse a tunnel.  As the option "proxy", this shows the hosts of HTTPS requests."""
        self.entry = LogEntry(f"CONNECT {self.path}", {}, self.client_address[1], time.monotonic())
        self.server.record(self.entry)
        self.respond(403, {}, b"")

    def control(self, action):
        if action == "inject":
            self.server.inject(**json.loads(self.body))
        elif action == "clear":
            self.server.clear()
        self.respond(200, {}, json.dumps([vars(e) for e in self.server.log]).encode())

    def is_session_call(self):
        """Might this call STS with a session token?  A presigned call has that in its query."""
        path, _, query = self.path.partition("?")
        return not re.match(r"/[A-Za-z0-9]", path) and bool(
            query or any("security" in name.lower() for name in self.headers) or
            b"security-token" in urllib.parse.unquote_to_bytes(self.body).lower())

    def forward(self):
        """Send the request upstream, and return (status, headers, body)."""
        if self.server.guards_sts and self.is_session_call():
            return 403, {}, b"<Error><Code>AccessDenied</Code></Error>"
        headers = {k: v for k, v in self.headers.items() if k.lower() not in HOP_BY_HOP_HEADERS}
        # A fault may edit a table that a REST catalog sends, so the catalog must not merely confirm it.
        if self.rule and self.command == "GET" and "/tables/" in self.path:
            headers.pop("If-None-Match", None)
        if self.upstream.sock:
            # An idle connection is readable only if the server has closed it.
            idle = select.poll()
            idle.register(self.upstream.sock, select.POLLIN)
            if idle.poll(0):
                self.upstream.close()
        self.upstream.request(self.command, self.path, self.body or None, headers)
        response = self.upstream.getresponse()
        body = response.read()
        # MinIO resets the connection shortly after rejecting a body that it has not read.
        if self.body and response.status >= 400:
            self.upstream.close()
        return response.status, dict(response.getheaders()), body

    def postpone(self):
        """Return a function that calls forward(), even after this connection has moved on."""
        saved = copy.copy(self)
        saved.upstream = http.client.HTTPConnection(self.server.upstream)
        return saved.forward

    def send_head(self, status, headers, length):
        headers = {k.lower(): v for k, v in headers.items()}
        if self.command != "HEAD":
            headers["content-length"] = length
        self.entry.status, self.entry.size = status, length
        self.entry.answered = time.monotonic()
        self.send_response_only(status)
        for name, value in headers.items():
            if name not in HOP_BY_HOP_HEADERS and value is not None:
                self.send_header(name, value)
        self.end_headers()

    def respond(self, status, headers, body):
        self.send_head(status, headers, len(body))
        if self.command != "HEAD":
            self.wfile.write(body)

    def is_catalog_request(self):
        return re.match(r"(/iceberg)?/v1/", self.path)

    # In the faults below, applied=True sends the request upstream first.  It then
    # takes effect, but the client does not learn that.

    def fault_status(self, status, code="InjectedFault", body=None, headers=None, applied=False):
        """Respond with "body", or else with an S3 or REST catalog error "code"."""
        if applied:
            self.forward()
        if body is None and self.is_catalog_request():
            body = json.dumps({"error": {"code": status, "type": code, "message": "injected"}})
        elif body is None:
            body = f"<Error><Code>{code}</Code><Message>injected</Message></Error>"
        self.respond(status, headers or {}, body.encode())

    def fault_expired_token(self):
        """Reject the request's session token or bearer token."""
        if self.is_catalog_request():
            self.fault_status(419, "AuthenticationTimeoutException")
        else:
            self.fault_status(400, "ExpiredToken")

    def fault_redirect(self, to, status=307):
        """Redirect to the same path under the URL "to"."""
        self.fault_status(status, "TemporaryRedirect", headers={"Location": to + self.path})

    def fault_reset(self, applied=False):
        """Reset the TCP connection instead of responding."""
        if applied:
            self.forward()
        self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.connection.close()
        self.close_connection = True

    def fault_hang(self, applied=False):
        """Send nothing until clear() is called, then reset the connection."""
        if applied:
            self.forward()
        self.server.stalled.set()
        self.cleared.wait()
        self.fault_reset()

    def fault_truncate(self):
        """Close the connection after half of the response body."""
        status, headers, body = self.forward()
        self.send_head(status, headers, len(body))
        self.wfile.write(body[:len(body) // 2])
        self.close_connection = True

    def fault_slow(self, seconds):
        """Spread the response body over this many seconds, or until clear()."""
        status, headers, body = self.forward()
        self.send_head(status, headers, len(body))
        self.server.stalled.set()
        step = len(body) // 100 + 1
        for offset in range(0, len(body), step):
            self.wfile.write(body[offset:offset + step])
            self.cleared.wait(seconds / 100)

    def fault_endless_listing(self, token=None):
        """Return an empty page that points to another: "token", or a new one."""
        token = token or uuid.uuid4().hex
        if self.is_catalog_request():
            body = json.dumps({"namespaces": [], "identifiers": [], "next-page-token": token})
        else:
            body = ("<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>"
                    f"{token}</NextContinuationToken></ListBucketResult>")
        self.respond(200, {}, body.encode())

    def fault_oversized(self, length=None):
        """Send JSON without end.  Announce "length" bytes, if that is given."""
        self.send_head(200, {}, length)
        self.close_connection = True
        self.wfile.write(b'{"padding": "')
        block = b"x" * (1 << 20)
        while not self.cleared.is_set():
            self.wfile.write(block)


class Proxy(http.server.ThreadingHTTPServer):
    """A running proxy.  Its threads end with the process.

    url       the upstream URL, with the proxy's host and port
    latency   seconds added to each request
    log       a LogEntry for each request since the last clear()
    stalled   an Event that is set when a "hang" or "slow" fault has begun

    Unless serves_hedges is set, it refuses duplicates of slow requests without logging them.
    They would bypass the faults, and make request counts depend on the machine's load.

    With guards_sts, it refuses calls of STS that have a session token.
    """

    request_queue_size = 256
    serves_hedges = False

    def __init__(self, upstream, latency=0, guards_sts=False):
        super().__init__(("127.0.0.1", 0), Handler)
        parts = urllib.parse.urlsplit(upstream)
        self.upstream = parts.netloc
        self.url = f"http://127.0.0.1:{self.server_port}{parts.path}"
        self.latency = latency
        self.guards_sts = guards_sts
        self.lock = threading.Lock()
        self.cleared = threading.Event()
        self.clear()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def inject(self, pattern, fault, times=1, skip=0, after=None, **arguments):
        """Add a rule for requests whose "METHOD /target" starts with a regex match.

        "fault" names a fault, or is a function of the Handler.  The rule ignores
        the first "skip" matches, and then applies "times" times (None: always).
        If "after" is given, it stays inactive until an earlier request has
        matched that regex.  The first applicable rule wins.
        """
        function = fault if callable(fault) else getattr(Handler, "fault_" + fault)
        rule = Rule(pattern, function, arguments, times, skip, after)
        self.rules.append(rule)
        return rule

    def clear(self):
        """Remove all rules, empty the log, and release stalled requests."""
        with self.lock:
            self.rules, self.log = [], []
            self.cleared.set()
            self.cleared, self.stalled = threading.Event(), threading.Event()

    def record(self, entry):
        """Log a request, and return the rule that applies to it, if any."""
        chosen = None
        with self.lock:
            self.log.append(entry)
            for rule in self.rules:
                if rule.after:
                    if re.match(rule.after, entry.request):
                        rule.after = None
                elif chosen or rule.hits == rule.times or not re.match(rule.pattern, entry.request):
                    continue
                elif rule.skip > 0:
                    rule.skip -= 1
                else:
                    rule.hits += 1
                    chosen = rule
        return chosen


def main():
    parser = argparse.ArgumentParser(description="Runs until standard input is closed.")
    parser.add_argument("upstream", help="URL of the real server")
    parser.add_argument("--latency", type=float, default=0, help="seconds added to each request")
    print(Proxy(**vars(parser.parse_args())).url, flush=True)
    sys.stdin.read()


if __name__ == "__main__":
    main()
