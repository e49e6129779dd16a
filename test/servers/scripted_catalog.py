"""A small Iceberg REST catalog whose responses a test can adjust.

It is a Proxy without an upstream server, so faults can be injected into it.  It
keeps metadata only in memory, and its listings have one item per page.
"""

import copy
import json
import os
import time
import urllib.parse
import uuid

import proxy
import s3_client

PREFIX = "catalogs/a%7Cb"


class Rejection(Exception):
    """The arguments are a status, an error type and a message, or a status and a body."""


def new_metadata(request, location):
    properties = request["properties"]
    return {"format-version": int(properties.pop("format-version", 2)), "properties": properties,
            "table-uuid": str(uuid.uuid4()), "location": request.get("location", location),
            "last-sequence-number": 0, "last-updated-ms": int(time.time() * 1000),
            "last-column-id": len(request["schema"]["fields"]), "last-partition-id": 999,
            "schemas": [request["schema"]], "current-schema-id": 0,
            "partition-specs": [request["partition-spec"]], "default-spec-id": 0,
            "sort-orders": [request["write-order"]], "default-sort-order-id": 0,
            "snapshots": [], "snapshot-log": [], "refs": {}}


def is_met(metadata, requirement):
    match requirement:
        case {"type": "assert-table-uuid", "uuid": expected}:
            return metadata["table-uuid"] == expected
        case {"type": "assert-ref-snapshot-id", "ref": ref, "snapshot-id": expected}:
            return metadata["refs"].get(ref, {}).get("snapshot-id") == expected
        case {"type": kind}:
            key = kind.removeprefix("assert-")
            member = {"last-assigned-field-id": "last-column-id",
                      "last-assigned-partition-id": "last-partition-id"}.get(key, key)
            return metadata[member] == requirement[key]


def apply(metadata, update):
    now = metadata["last-updated-ms"] = int(time.time() * 1000)
    match update:
        case {"action": "add-snapshot", "snapshot": snapshot}:
            if snapshot["sequence-number"] <= metadata["last-sequence-number"]:
                raise Rejection(400, "ValidationException", "old sequence number")
            metadata["snapshots"].append(snapshot)
            metadata["last-sequence-number"] = snapshot["sequence-number"]
        case {"action": "set-snapshot-ref", "ref-name": name, **ref}:
            if all(s["snapshot-id"] != ref["snapshot-id"] for s in metadata["snapshots"]):
                raise Rejection(400, "ValidationException", "unknown snapshot")
            metadata["refs"][name] = ref
            if name == "main":
                head = metadata["current-snapshot-id"] = ref["snapshot-id"]
                metadata["snapshot-log"].append({"snapshot-id": head, "timestamp-ms": now})
        case {"action": "remove-snapshot-ref", "ref-name": name}:
            del metadata["refs"][name]
        case {"action": "remove-snapshots", "snapshot-ids": ids}:
            for key in "snapshots", "snapshot-log":
                metadata[key] = [item for item in metadata[key] if item["snapshot-id"] not in ids]
        case {"action": "add-schema", "schema": schema}:
            metadata["schemas"].append(schema)
            metadata["last-column-id"] = max(field["id"] for field in schema["fields"])
        case {"action": "set-current-schema"}:
            metadata["current-schema-id"] = metadata["schemas"][-1]["schema-id"]
        case {"action": "set-properties", "updates": properties}:
            metadata["properties"] |= properties
        case _:
            raise Rejection(400, "BadRequestException", "unsupported update")


def page(key, items, query):
    at = int(query.get("pageToken", "&0")[1:])
    return {key: items[at:at + 1], "next-page-token": f"&{at + 1}" if items[at + 1:] else None}


def sign(request):
    url = urllib.parse.urlsplit(request["uri"])
    query = urllib.parse.urlencode(sorted(urllib.parse.parse_qsl(url.query, True)),
                                   quote_via=urllib.parse.quote)
    headers = {name.lower(): values[0] for name, values in request["headers"].items()}
    headers |= {"host": url.netloc, "x-amz-date": time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())}
    headers["authorization"] = s3_client.authorization(request["method"], url.path, query,
                                                       dict(sorted(headers.items())))
    return {"uri": request["uri"], "headers": {name: [value] for name, value in headers.items()}}


class Handler(proxy.Handler):
    def forward(self):
        try:
            with self.server.lock:
                result = self.server.serve(self.command, self.path, self.headers, self.body)
            return (204, {}, b"") if result is None else (200, {}, json.dumps(result).encode())
        except Rejection as rejection:
            if len(rejection.args) == 2:
                return rejection.args[0], {}, rejection.args[1].encode()
            error = dict(zip(("code", "type", "message"), rejection.args))
            return error["code"], {}, json.dumps({"error": error}).encode()


class ScriptedCatalog(proxy.Proxy):
    """Tests may change these attributes:

    config           the response to /v1/config
    extra            members added to each LoadTableResult
    tokens           the valid bearer tokens, or None to accept any request
    token_lifetime   in seconds
    ignored          actions that are acknowledged but not applied
    tables           LoadTableResults by (namespace levels, name)
    has_table_signer whether it signs at the route of Iceberg 1.12, or at the earlier one
    """

    has_table_signer = False

    def __init__(self):
        super().__init__("http://unused")
        self.RequestHandlerClass = Handler
        self.location = f"s3://{os.environ['S3_BUCKET']}/scripted/{uuid.uuid4().hex}"
        self.config = {"defaults": {"prefix": "wrong"}, "overrides": {"prefix": PREFIX}}
        self.tokens, self.token_lifetime = None, 3600
        self.extra, self.ignored, self.tables, self.namespaces = {}, [], {}, []

    def serve(self, method, target, headers, body):
        url = urllib.parse.urlsplit(target)
        if url.path == "/v1/oauth/tokens":
            return self.issue_token(dict(urllib.parse.parse_qsl(body.decode())))
        token = headers.get("Authorization", "").removeprefix("Bearer ")
        if self.tokens is not None and token not in self.tokens:
            raise Rejection(401, "NotAuthorizedException", f"invalid token {token}")
        if url.path == "/v1/config":
            return self.config
        if url.path == "/v1/aws/s3/sign" and not self.has_table_signer:
            return sign(json.loads(body))
        route = map(urllib.parse.unquote, url.path.removeprefix(f"/v1/{PREFIX}/").split("/"))
        return self.route([method, *route], dict(urllib.parse.parse_qsl(url.query)),
                          json.loads(body or "null"))

    def issue_token(self, form):
        if form != {"grant_type": "client_credentials", "scope": "catalog",
                    "client_id": "id", "client_secret": "a:&test-secret"}:
            raise Rejection(400, "invalid_client", f"invalid secret {form['client_secret']}")
        self.tokens.append(uuid.uuid4().hex)
        return {"access_token": self.tokens[-1], "expires_in": self.token_lifetime}

    def route(self, route, query, body):
        match route:
            case "GET", "namespaces":
                parent = tuple(query["parent"].split("\x1f")) if "parent" in query else ()
                return page("namespaces", [n for n in self.namespaces if n[:-1] == parent], query)
            case "GET", "namespaces", namespace:
                return {"namespace": self.find_namespace(namespace.split("\x1f"))}
            case "POST", "namespaces":
                if len(body["namespace"]) > 1:
                    self.find_namespace(body["namespace"][:-1])
                self.namespaces.append(self.unused(tuple(body["namespace"]), self.namespaces))
            case "POST", "transactions", "commit":
                self.tables |= dict(map(self.changed, body["table-changes"]))
            case "POST", "tables", "rename":
                self.tables[self.new_key(**body["destination"])] = self.find(**body["source"])
                del self.tables[tuple(body["source"]["namespace"]), body["source"]["name"]]
            case method, "namespaces", namespace, "tables", *name:
                levels = self.find_namespace(namespace.split("\x1f"))
                return self.route_tables([method, *name], levels, query, body)
            case _:
                raise Rejection(400, "BadRequestException", "no such route")

    def route_tables(self, route, levels, query, body):
        match route:
            case ["GET"]:
                names = [{"namespace": n, "name": name} for n, name in self.tables if n == levels]
                return page("identifiers", names, query)
            case ["POST"]:
                key = self.new_key(levels, body["name"])
                self.tables[key] = self.version(new_metadata(body, self.new_location(*key)))
                return self.tables[key]
            case "GET", name:
                return self.find(levels, name) | self.extra
            case "POST", name:
                self.tables |= [self.changed(body)]
                return self.find(levels, name)
            case "POST", name, "sign" if self.has_table_signer:
                self.find(levels, name)
                return sign(body)
            case "POST", _, _:
                raise Rejection(400, "BadRequestException", "no such route")
            case "DELETE", name:
                self.find(levels, name)
                del self.tables[levels, name]

    def find_namespace(self, levels):
        if tuple(levels) not in self.namespaces:
            raise Rejection(404, "NoSuchNamespaceException", "no such namespace")
        return tuple(levels)

    def find(self, namespace, name):
        if (tuple(namespace), name) not in self.tables:
            raise Rejection(404, "NoSuchTableException", "no such table")
        return self.tables[tuple(namespace), name]

    def new_key(self, namespace, name):
        return self.unused((self.find_namespace(namespace), name), self.tables)

    @staticmethod
    def unused(key, existing):
        if key in existing:
            raise Rejection(409, "AlreadyExistsException", "already exists")
        return key

    def new_location(self, namespace, name):
        return f"{self.location}/{uuid.uuid4().hex}"

    def put(self, location, data):
        """Write a file.  Tests of other stores than S3 replace this method."""
        if location.startswith("s3://"):
            _, _, bucket, key = location.split("/", 3)
            s3_client.request("PUT", key, data, bucket)

    def version(self, metadata, previous=None):
        location = f"{metadata['location']}/metadata/00000-{uuid.uuid4()}.metadata.json"

        # Before its first write, a client checks that this file exists.
        if "main" not in metadata["refs"]:
            self.put(location, b"")
        return {"metadata": metadata, "metadata-location": location}

    def changed(self, request):
        """Return the key and the new version of a table."""
        identifier = request["identifier"]
        metadata = copy.deepcopy(self.find(**identifier)["metadata"])
        if not all(is_met(metadata, requirement) for requirement in request["requirements"]):
            raise Rejection(409, "CommitFailedException", "requirement failed")
        for update in request["updates"]:
            if update["action"] not in self.ignored:
                apply(metadata, update)
        return (tuple(identifier["namespace"]), identifier["name"]), self.version(
            metadata, self.find(**identifier))
