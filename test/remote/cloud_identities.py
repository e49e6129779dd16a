"""Google's and Azure's tokens for catalogs and storage, from scripted identity services.

Servers: none
"""

import base64
import json
import os
import subprocess
import urllib.parse

import harness
from proxy import Proxy

METADATA = Proxy("http://unused")


def setUpModule():
    """Start a cluster whose metadata services are scripted."""
    for name in list(os.environ):
        if name.startswith(("AZURE_", "IDENTITY_", "GOOGLE_")):
            del os.environ[name]
    os.environ.update(GCE_METADATA_HOST=METADATA.url.removeprefix("http://"),
                      AZURE_POD_IDENTITY_AUTHORITY_HOST=METADATA.url)
    harness.use_private_cluster()
    harness.Session().run("CREATE EXTENSION lakefdw")


def reply(handler, status, body):
    handler.respond(status, {}, json.dumps(body).encode())


class IdentityTests:
    """Each test has a catalog with one table, whose manifest list the store does not have.

    tokens    the tokens that have been issued and not revoked
    grants    the form or query of each request for a token
    """

    AMBIENT = {"use_server_credentials": "true"}

    def setUp(self):
        self.name = harness.unique_name()
        self.db = self.connect()
        self.tokens, self.grants, self.vended = [], [], {}
        self.location = f"{self.root}/allowed/t"
        self.rest, self.store, self.issuer = (self.proxy("http://unused") for _ in range(3))
        self.addCleanup(METADATA.clear)
        self.rest.inject("", self.serve_catalog, times=None)
        self.store.inject("", lambda handler: handler.respond(404, *self.absent), times=None)
        self.issuer.inject("POST", self.issue, times=None)
        METADATA.inject(f"GET {self.metadata_path}", self.issue, times=None)
        options = self.options() | {"catalog": "rest", "uri": self.rest.url, "auth": self.auth,
                                    "allowed_locations": f"{self.root}/allowed", "retry_delay": "1ms"}
        self.db.run(f"""CREATE SCHEMA {self.name};
            CREATE SERVER {self.name} FOREIGN DATA WRAPPER lakefdw OPTIONS ({harness.option_list(options)})""")

    def use(self, credentials):
        self.db.run(f"""DROP USER MAPPING IF EXISTS FOR PUBLIC SERVER {self.name};
            CREATE USER MAPPING FOR PUBLIC SERVER {self.name} OPTIONS ({harness.option_list(credentials)})""")

    def issue(self, handler):
        form = handler.body.decode() or urllib.parse.urlsplit(handler.path).query
        self.grants.append(dict(urllib.parse.parse_qsl(form)))
        self.tokens.append("test-secret" + harness.unique_name())
        reply(handler, 200, {"access_token": self.tokens[-1], "expires_in": 3600})

    def serve_catalog(self, handler):
        token = handler.headers.get("Authorization", "").removeprefix("Bearer ")
        snapshot = {"snapshot-id": 1, "sequence-number": 1, "timestamp-ms": 1, "summary": {"operation": "append"},
                    "manifest-list": f"{self.location}/metadata/list.avro"}
        metadata = {"format-version": 2, "table-uuid": "11111111-2222-4333-8444-555555555555",
                    "location": self.location, "last-sequence-number": 1, "last-updated-ms": 1,
                    "last-column-id": 1, "current-schema-id": 0, "default-spec-id": 0, "last-partition-id": 999,
                    "schemas": [{"type": "struct", "schema-id": 0,
                                 "fields": [{"id": 1, "name": "id", "type": "int", "required": False}]}],
                    "partition-specs": [{"spec-id": 0, "fields": []}], "default-sort-order-id": 0,
                    "sort-orders": [{"order-id": 0, "fields": []}], "current-snapshot-id": 1, "snapshots": [snapshot]}
        if token not in self.tokens:
            reply(handler, 401, {"error": {"code": 401, "type": "NotAuthorizedException", "message": f"bad {token}"}})
        elif handler.path.startswith("/v1/config"):
            reply(handler, 200, {"defaults": {}, "overrides": {}})
        elif "/tables/t" in handler.path:
            reply(handler, 200, {"metadata": metadata, "config": self.vended,
                                 "metadata-location": f"{self.location}/metadata/1.metadata.json"})
        else:
            reply(handler, 200, {"namespaces": [], "identifiers": []})

    def listing(self):
        return f"SELECT * FROM lake.tables('{self.name}')"

    def scan(self):
        return f"""CREATE FOREIGN TABLE t (id int) SERVER {self.name} OPTIONS (namespace 'n', "table" 't'); TABLE t"""

    def test_identity_of_the_database_server(self):
        self.use(self.AMBIENT)
        self.assertFails(self.scan(), "58P01", "list.avro")
        self.assertEqual(self.grants, self.ambient_grants)
        self.assertEqual(self.store.log[0].headers["authorization"], f"Bearer {self.tokens[-1]}")
        self.assertLessEqual(self.metadata_header.items(), METADATA.log[0].headers.items())

    def test_revoked_token_is_renewed(self):
        for credentials in self.AMBIENT, self.AMBIENT | self.secret():
            self.use(credentials)
            self.db.run(f"{self.listing()}; {self.listing()}")
            self.tokens.clear()
            self.assertEqual(self.db.run(self.listing()), [])
        self.assertEqual((len(METADATA.log), len(self.issuer.log)), (2, 2))
        self.check_grant(self.grants[-1])

    def test_token_of_the_mapping_wins(self):
        self.use(self.AMBIENT | self.secret() | {"token": "test-secret"})
        self.assertFails(self.listing(), "28000", "401")
        self.tokens.append("test-secret")
        self.assertEqual((self.db.run(self.listing()), self.grants), ([], []))

    def test_metadata_service_bypasses_the_proxy(self):
        proxy = self.proxy("http://unused")
        proxy.inject("", "status", times=None, status=403)
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (proxy '{proxy.url}')")
        self.use(self.AMBIENT)
        self.db.error(self.listing())
        self.assertEqual(len(METADATA.log), 1)
        self.assertFalse([entry for entry in proxy.log if METADATA.url in entry.request])

    def test_machine_without_an_identity(self):
        METADATA.clear()
        METADATA.inject("", "status", status=400, body='{"error": "x", "error_description": "Identity not found"}')
        self.use(self.AMBIENT)
        self.assertFails(self.listing(), "28000", "database server's.*Identity not found.*HINT.*identity assigned")

    def test_superuser_must_allow_it(self):
        self.use({"use_server_credentials": "false"})
        self.assertFails(self.listing(), "28000", "401")
        self.db.run(f"CREATE ROLE {self.name}; GRANT USAGE ON FOREIGN SERVER {self.name} TO {self.name}")
        self.assertFails(f"""SET LOCAL ROLE {self.name}; CREATE USER MAPPING FOR CURRENT_USER SERVER {self.name}
                             OPTIONS (use_server_credentials 'true')""", "42501")
        self.use(self.AMBIENT)
        self.db.run(f"ALTER SERVER {self.name} OWNER TO {self.name}")
        self.assertFails(self.listing(), "42501", "superuser owns")
        self.assertEqual(self.grants, [])

    def test_owner_cannot_divert_the_credentials_of_others(self):
        self.db.run(f"""CREATE ROLE {self.name}; GRANT SET ON PARAMETER lakefdw.allowed_endpoints TO {self.name};
            ALTER SERVER {self.name} OPTIONS (DROP auth); ALTER SERVER {self.name} OWNER TO {self.name};
            CREATE USER MAPPING FOR CURRENT_USER SERVER {self.name} OPTIONS ({harness.option_list(self.secret())})""")
        self.assertFails(self.listing(), "28000", "401")
        self.assertFails(f"SET LOCAL ROLE {self.name}; ALTER SERVER {self.name} OPTIONS (auth '{self.auth}')",
                         "42501", '"auth"')
        self.assertEqual(self.grants, [])

    def test_catalog_cannot_spend_the_identity_elsewhere(self):
        self.use(self.AMBIENT)
        self.location = f"{self.root}/other/t"
        self.assertFails(self.scan(), "42501", "outside the allowed")

        # A grant allows its location, but only with what the catalog has vended.
        self.vended = {"s3.access-key-id": "x", "client.use-server-credentials": "true"}
        self.assertFails(self.scan(), "28000", "no credentials")
        self.assertEqual(self.store.log, [])


class Google(IdentityTests, harness.LakeTest):
    auth, root = "google", "gcs://bucket"
    absent = {}, b"No such object"
    metadata_path = r"/computeMetadata/v1/instance/service-accounts/default/token\?"
    metadata_header = {"metadata-flavor": "Google"}
    ambient_grants = [{"scopes": f"https://www.googleapis.com/auth/{scope}"}
                      for scope in ("cloud-platform", "devstorage.read_write")]
    key = subprocess.check_output(["openssl", "genrsa", "1024"], text=True, stderr=subprocess.DEVNULL)

    def options(self):
        return {"gcs_endpoint": self.store.url, "gcs_token_uri": self.issuer.url}

    def secret(self):
        return {"gcs_service_account_key": json.dumps({"client_email": "me", "private_key": self.key})}

    def check_grant(self, form):
        claims = json.loads(base64.urlsafe_b64decode(form["assertion"].split(".")[1] + "=="))
        self.assertEqual((claims["iss"], claims["scope"]), ("me", self.ambient_grants[0]["scopes"]))

    def test_fixed_token(self):
        self.use(self.AMBIENT | {"gcs_token": "test-secret"})
        self.assertFails(self.listing(), "28000", "401")
        self.tokens.append("test-secret")
        self.assertEqual((self.db.run(self.listing()), self.grants), ([], []))


class Azure(IdentityTests, harness.LakeTest):
    auth, root = "azure", "azure://account.blob.core.windows.net/container"
    absent = {"x-ms-error-code": "BlobNotFound"}, b""
    metadata_path = r"/metadata/identity/oauth2/token\?"
    metadata_header = {"metadata": "true"}
    ambient_grants = [{"api-version": "2018-02-01", "resource": "https://storage.azure.com/"}]

    def options(self):
        return {"azure_account": "account", "azure_endpoint": self.store.url, "azure_authority_host": self.issuer.url}

    def secret(self):
        return {"azure_tenant_id": "tenant", "azure_client_id": "me", "azure_client_secret": "test-secret"}

    def check_grant(self, form):
        self.assertEqual((form["client_id"], form["scope"]), ("me", "https://storage.azure.com/.default"))

    def test_user_assigned_identity(self):
        self.use(self.AMBIENT | {"azure_client_id": "assigned"})
        self.db.run(self.listing())
        self.assertEqual(self.grants[0]["client_id"], "assigned")

    def test_other_account_gets_no_token(self):
        self.use(self.AMBIENT)
        self.location = "abfss://container@other.dfs.core.windows.net/t"
        self.db.run(f"""ALTER SERVER {self.name} OPTIONS (DROP azure_endpoint, proxy '{self.store.url}',
                                                          SET allowed_locations '{self.location}')""")
        self.assertFails(f"CREATE FOREIGN TABLE t (id int) SERVER {self.name} "
                         f"OPTIONS (format 'parquet', location '{self.location}'); TABLE t", "28000", "no credentials")
        self.assertEqual(self.grants, [])


if __name__ == "__main__":
    harness.main()
