"""Imitations of the services that the option "service" has presets for.

Each class adds to a scripted catalog only what its service is known to do, from responses
that others have recorded and published, from bug reports, or from its documentation.  The
files are in the test servers for S3, Azure and GCS, behind a proxy that enforces the
service's rules.  Signatures for the catalog are not verified.
"""

import copy
import json
import os
import re
import urllib.parse
import urllib.request
import uuid

import s3_client
from proxy import Proxy
from scripted_catalog import Rejection, ScriptedCatalog

DELEGATION = "X-Iceberg-Access-Delegation"
ENDPOINTS = {"register": "POST /v1/{prefix}/namespaces/{namespace}/register",
             "rename": "POST /v1/{prefix}/tables/rename",
             "transactions": "POST /v1/{prefix}/transactions/commit",
             "views": "GET /v1/{prefix}/namespaces/{namespace}/views"}


def own_keys():
    return {"access_key_id": os.environ["S3_ACCESS_KEY_ID"],
            "secret_access_key": os.environ["S3_SECRET_ACCESS_KEY"]}


def upload(method, url, data, **headers):
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    request = urllib.request.Request(url, data, headers, method=method)
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).close()


class Service(ScriptedCatalog):
    """A catalog that writes metadata files, and vends credentials for S3 on request.

    store       the Proxy in front of its storage
    refusals    the requests that the catalog or its storage has refused
    views       the names of the views in each namespace
    """

    preset = None
    endpoints = None  # the optional ones that it lists, or None if it sends no list
    scope = None  # of its OAuth2 tokens, or None if the user has a token
    token_path = "/v1/oauth/tokens"
    storage = "S3_ENDPOINT"
    views = ()

    def __init__(self):
        super().__init__()
        self.store = Proxy(os.environ[self.storage])
        self.refusals = []
        self.tokens = ["test-secret"]
        if self.endpoints is not None:
            self.config["endpoints"] = ["GET /v1/{prefix}/namespaces", *map(ENDPOINTS.get, self.endpoints)]

    # ---- what a user has to specify ----

    def server_options(self):
        return {"endpoint": self.store.url}

    def mapping_options(self):
        return {"token" if self.scope is None else "credential": "test-secret"}

    # ---- what services override ----

    def check(self, route, query, body):
        """Raise a Rejection for a request that the service refuses."""

    def namespace_location(self, levels):
        return "/".join([self.location, *levels])

    def vended_keys(self):
        return {"s3." + key.replace("_", "-"): value for key, value in own_keys().items()} | {
            "s3.path-style-access": "true", "client.region": os.environ["S3_REGION"]}

    def present(self, table):
        """Adjust a LoadTableResult."""
        if "vended-credentials" in self.headers.get(DELEGATION, ""):
            table["storage-credentials"] = [{"prefix": table["metadata"]["location"], "config": self.vended_keys()}]

    def refuse_in_storage(self, pattern, status, code):
        def refuse(handler):
            self.refusals.append(handler.entry.request)
            handler.fault_status(status, code)
        self.store.inject(pattern, refuse, times=None)

    # ---- the protocol ----

    def serve(self, method, target, headers, body):
        self.headers = headers
        try:
            if target == self.token_path:
                return self.issue_token(dict(urllib.parse.parse_qsl(body.decode())))
            return super().serve(method, target, headers, body)
        except Rejection as rejection:
            if rejection.args[1] not in ("NoSuchTableException", "NoSuchNamespaceException"):
                self.refusals.append(f"{method} {target}")
            raise

    def issue_token(self, form):
        if (form["scope"], form["client_secret"]) != (self.scope, "test-secret"):
            raise Rejection(400, "invalid_scope", "wrong scope or secret")
        self.tokens.append(uuid.uuid4().hex)
        return {"access_token": self.tokens[-1], "expires_in": self.token_lifetime}

    def route(self, route, query, body):
        if route[-1] in ("register", "rename", "commit", "views") and self.endpoints is not None and \
                route[-1].replace("commit", "transactions") not in self.endpoints:
            raise Rejection(404, "")
        self.check(route, query, body or {})
        match route:
            case "GET", "namespaces", namespace:
                levels = self.find_namespace(namespace.split("\x1f"))
                location = self.namespace_location(levels)
                return {"namespace": levels, "properties": {"location": location} if location else {}}
            case "GET", "namespaces", namespace, "views":
                return {"identifiers": [{"namespace": [namespace], "name": name} for name in self.views]}
        result = copy.deepcopy(super().route(route, query, body))
        if result is not None and "metadata" in result:
            self.present(result)
        return result

    def new_location(self, namespace, name):
        return "/".join([self.location, *namespace, name])

    def version(self, metadata, previous=None):
        log = metadata.setdefault("metadata-log", [])
        if previous is not None:
            log.append({"metadata-file": previous["metadata-location"],
                        "timestamp-ms": previous["metadata"]["last-updated-ms"]})
        location = f"{metadata['location']}/metadata/{len(log):05}-{uuid.uuid4()}.metadata.json"
        self.put(location, json.dumps(metadata).encode())
        return {"metadata": metadata, "metadata-location": location}


def is_creation(route):
    return route[0] == "POST" and route[-1] == "tables"


def is_purge(query):
    return query.get("purgeRequested") == "true"


class Aws(Service):
    """Both services require Signature Version 4, have flat namespaces, and vend nothing."""

    def __init__(self):
        super().__init__()
        self.tokens = None

    def server_options(self):
        return super().server_options() | {"path_style": "true", "region": os.environ["S3_REGION"]}

    def mapping_options(self):
        return own_keys()

    def check(self, route, query, body):
        if not re.search(f"Credential=[^,]*/{self.preset}/aws4_request", self.headers.get("Authorization", "")):
            raise Rejection(403, '{"message": "Credential should be scoped to correct service"}')
        if "parent" in query:
            raise Rejection(400, "IllegalArgumentException", "Multipart namespaces are not supported.")

    def present(self, table):
        pass


class S3Tables(Aws):
    preset = "s3tables"

    def __init__(self):
        super().__init__()
        self.refuse_in_storage("GET .*list-type=2", 405, "MethodNotAllowed")
        self.refuse_in_storage(r"DELETE|POST .*\?delete", 403, "AccessDenied")

    def namespace_location(self, levels):
        return None

    def new_location(self, namespace, name):
        bucket = f"{uuid.uuid4().hex}--table-s3"
        s3_client.request("PUT", bucket=bucket)
        return f"s3://{bucket}"

    def check(self, route, query, body):
        super().check(route, query, body)
        if route[-1] in ("commit", "register"):
            raise Rejection(404, "<UnknownOperationException/>")
        if route[0] == "DELETE" and not is_purge(query):
            raise Rejection(400, "BadRequestException", "A table can be dropped only with purge.")


class Glue(Aws):
    preset = "glue"

    def server_options(self):
        return super().server_options() | {"allowed_locations": self.location}

    def check(self, route, query, body):
        super().check(route, query, body)
        if is_creation(route) and "location" not in body:
            raise Rejection(400, "InvalidInputException", "Location information cannot be null.")
        if route[-1] == "rename":
            raise Rejection(406, "OperationNotSupportedException", "Tables cannot be renamed.")
        if route[-1] == "commit":
            raise Rejection(200, '{"Output": {"__type": "com.amazon.coral.service#UnknownOperationException"}}')
        if is_purge(query):
            raise Rejection(400, "InvalidInputException", "Tables cannot be purged.")

    def present(self, table):
        table["metadata"]["metadata-log"] = []
        table["metadata"].pop("statistics", None)


class Unity(Service):
    preset = "unity"
    endpoints = ["rename"]
    scope = "all-apis"
    token_path = "/oidc/v1/token"

    def __init__(self):
        super().__init__()
        self.config["defaults"]["s3.delete-enabled"] = "false"

    def namespace_location(self, levels):
        return "not_used"

    def new_location(self, namespace, name):
        return f"{self.location}/{uuid.uuid4()}/_iceberg"

    def version(self, metadata, previous=None):
        metadata["properties"] |= {"gc.enabled": "false", "write.data.path": os.path.dirname(metadata["location"])}
        return super().version(metadata, previous)

    def check(self, route, query, body):
        snapshots = [update["snapshot"] for update in body.get("updates", []) if "snapshot" in update]
        if len(snapshots) > 1:
            raise Rejection(409, "CommitFailedException", "A request can add only one snapshot.")
        if any("added-position-delete-files" in snapshot["summary"] for snapshot in snapshots):
            raise Rejection(400, "BadRequestException", "Position deletes are not supported.")

    def present(self, table):
        table["config"] = self.vended_keys()


class Snowflake(Service):
    preset = "snowflake"
    endpoints = list(ENDPOINTS)
    scope = "session:role:LOADER"

    def __init__(self):
        super().__init__()
        self.refuse_in_storage(r"DELETE|POST .*\?delete", 403, "AccessDenied")

    def server_options(self):
        return super().server_options() | {"scope": self.scope}

    def new_location(self, namespace, name):
        return f"{super().new_location(namespace, name)}.{uuid.uuid4().hex[:8]}"

    def check(self, route, query, body):
        if is_creation(route) and "location" in body:
            raise Rejection(400, "BadRequestException", "The catalog chooses the location.")
        if route[-1] in ("commit", "views"):
            raise Rejection(403, "ForbiddenException", "Authorization failed")
        if any(update.get("type") == "tag" for update in body.get("updates", [])):
            raise Rejection(400, "BadRequestException", "Tags are not allowed.")


class OneLake(Service):
    """The real catalog is read-only so far.  This one shows that its locations can be written."""

    preset = "onelake"
    endpoints = ["rename"]
    storage = "AZURITE_ENDPOINT"
    host = "onelake.dfs.fabric.microsoft.com"
    prefix = None  # of the credentials, if not the URL of the table

    def __init__(self):
        super().__init__()
        self.location = f"abfss://{os.environ['AZURITE_CONTAINER']}@{self.host}/{uuid.uuid4()}/Tables"

    def server_options(self):
        return {"azure_account": "onelake", "azure_endpoint": self.store.url}

    def namespace_location(self, levels):
        return "/".join(["workspace/item/Tables", *levels])

    def path(self, location):
        return f"{os.environ['AZURITE_CONTAINER']}/{location.split('/', 3)[3]}"

    def put(self, location, data):
        upload("PUT", f"{os.environ[self.storage]}/{self.path(location)}?{os.environ['AZURITE_SAS']}", data,
               x_ms_blob_type="BlockBlob")

    def present(self, table):
        prefix = self.prefix or f"https://{self.host}/{self.path(table['metadata']['location'])}"
        table["storage-credentials"] = [{"prefix": prefix,
                                         "config": {f"adls.sas-token.{self.host}": os.environ["AZURITE_SAS"]}}]


class BigLake(Service):
    preset = "biglake"
    endpoints = ["register"]
    storage = "GCS_ENDPOINT"

    def __init__(self):
        super().__init__()
        self.location = f"gs://{os.environ['GCS_BUCKET']}/{uuid.uuid4().hex}"

    def server_options(self):
        return {"gcs_endpoint": self.store.url, "gcs_user_project": "billed"}

    def new_location(self, namespace, name):
        return f"{super().new_location(namespace, name)}/{uuid.uuid4().hex[:16]}"

    def put(self, location, data):
        _, _, bucket, key = location.split("/", 3)
        upload("POST", f"{os.environ[self.storage]}/upload/storage/v1/b/{bucket}/o?uploadType=media&name={key}",
               data, content_type="application/json")

    def check(self, route, query, body):
        if self.headers.get("x-goog-user-project") != "billed":
            raise Rejection(403, "PERMISSION_DENIED", "A quota project is required.")

    def present(self, table):
        table["storage-credentials"] = [{"prefix": table["metadata"]["location"],
                                         "config": {"gcs.oauth2.token": "vended"}}]


class R2(Service):
    preset = "r2"

    def server_options(self):
        return {"region": os.environ["S3_REGION"]}  # MinIO does not accept "auto"

    def new_location(self, namespace, name):
        return f"{self.location}/{uuid.uuid4()}"

    def present(self, table):
        table["config"] = {"s3.endpoint": self.store.url}
        table["storage-credentials"] = [{"prefix": "/", "config": self.vended_keys()}]


class Polaris(Service):
    preset = "polaris"
    endpoints = list(ENDPOINTS)
    scope = "PRINCIPAL_ROLE:ALL"

    def check(self, route, query, body):
        if is_purge(query):
            raise Rejection(403, "ForbiddenException", "Dropping with purge is not enabled.")


class Lakekeeper(Service):
    """A warehouse with soft deletion, and with remote signing instead of STS"""

    preset = "lakekeeper"
    endpoints = list(ENDPOINTS)
    scope = "lakekeeper"

    def __init__(self):
        super().__init__()
        self.config["overrides"]["s3.delete-enabled"] = "false"

    def new_location(self, namespace, name):
        return f"{self.location}/{uuid.uuid4()}"

    def present(self, table):
        if "remote-signing" in self.headers.get(DELEGATION, ""):
            table["config"] = {"s3.remote-signing-enabled": "true", "s3.path-style-access": "true",
                               "s3.signer.uri": self.url}


class Gravitino(Service):
    preset = "gravitino"
    endpoints = ["register", "rename", "views"]

    def check(self, route, query, body):
        if self.headers.get(DELEGATION, "vended-credentials") != "vended-credentials":
            raise Rejection(400, "IllegalArgumentException", "Only vended-credentials is supported.")
