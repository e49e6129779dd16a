"""Credential vending: what the credentials reach.

Servers: s3
"""

import json
import os
import pathlib
import re
import unittest
import urllib.parse

import psycopg2

import harness
import s3_client
from proxy import Proxy

BUCKET = os.environ["S3_BUCKET"]
STS = r"POST /$"


def setUpModule():
    global db, sts
    harness.use_private_cluster("shared_preload_libraries = lakefdw", tcp=True)
    db, sts = harness.Session(), Proxy(harness.vending_store().url)
    options = harness.server_options("hosted", "vending") | {"sts_endpoint": sts.url}
    db.run(harness.vending_server_sql("lake", options))
    db.run("""CREATE ROLE reader LOGIN; CREATE ROLE writer LOGIN;
        GRANT EXECUTE ON FUNCTION lake.rest_request TO reader, writer;
        GRANT CREATE ON SCHEMA public TO writer; GRANT USAGE ON FOREIGN SERVER lake TO writer""")


def request(role, path, body=None):
    session = harness.Session(user=role)
    try:
        return json.loads(session.value(f"""SELECT lake.rest_request('{"POST" if body else "GET"}',
            '/v1/namespaces/public/{urllib.parse.quote(path)}', '{json.dumps(body)}')::text"""))
    finally:
        session.close()


def key_of(location):
    return location.removeprefix(f"s3://{BUCKET}/")


def create(name, location=None):
    """Creates a table with a row, and returns the key of its directory."""
    options = f"WITH (location = 's3://{BUCKET}/vending/{location}')" if location else ""
    db.run(f"""CREATE TABLE "{name}" USING iceberg {options} AS SELECT 1 AS id;
        GRANT SELECT ON "{name}" TO reader; GRANT ALL ON "{name}" TO writer""")
    return key_of(db.value(f"""SELECT file_path FROM lake.files('"{name}"')""")).split("/data/")[0]


def is_allowed(config, *arguments, headers={}, **parameters):
    keys = config["s3.access-key-id"], config["s3.secret-access-key"]
    headers = headers | {"x-amz-security-token": config["s3.session-token"]}
    try:
        return b"AccessDenied" not in s3_client.request(*arguments, keys=keys, headers=headers, **parameters)
    except OSError as error:
        if " 403 " not in str(error):
            raise
        return False


def allowed_operations(config, directory, own):
    """Tries each operation on a directory.  Copies go to the directory "own"."""
    key, new = f"{directory}/data/probe", f"{directory}/data/new"
    s3_client.request("PUT", key, b"x")
    upload = re.search("<UploadId>(.*)</UploadId>", s3_client.request("POST", new, uploads="").decode())[1]
    deletion = f"<Delete><Object><Key>{key}</Key></Object></Delete>".encode()
    results = {
        "get": is_allowed(config, "GET", key),
        "head": is_allowed(config, "HEAD", key),
        "list": is_allowed(config, "GET", prefix=directory + "/"),
        "list neighbors": is_allowed(config, "GET", prefix=directory),
        "list bucket": is_allowed(config, "GET"),
        "list uploads": is_allowed(config, "GET", uploads="", prefix=new),
        "put": is_allowed(config, "PUT", new, b"x"),
        "copy": is_allowed(config, "PUT", f"{own}/data/copy", headers={"x-amz-copy-source": f"{BUCKET}/{key}"}),
        "begin upload": is_allowed(config, "POST", new, uploads=""),
        "upload part": is_allowed(config, "PUT", new, b"x", uploadId=upload, partNumber=1),
        "abort upload": is_allowed(config, "DELETE", new, uploadId=upload),
        "tag": is_allowed(config, "PUT", key, b"<Tagging><TagSet/></Tagging>", tagging=""),
        "put metadata": is_allowed(config, "PUT", f"{directory}/metadata/9.metadata.json", b"{}"),
        "delete": is_allowed(config, "DELETE", key),
        "delete many": is_allowed(config, "POST", "", deletion, delete="", headers=s3_client.md5_header(deletion)),
        "delete policy": is_allowed(config, "DELETE", policy=""),
    }
    return {name for name, result in results.items() if result}


READ = {"get", "head"}
WRITE = READ | {"list", "put", "begin upload", "upload part", "abort upload"}


class Policies(unittest.TestCase):
    def assertRefused(self, pattern, *arguments):
        with self.assertRaises(psycopg2.Error) as raised:
            request(*arguments)
        self.assertRegex(f"{raised.exception.pgcode} {raised.exception}", pattern)

    def test_other_tables(self):
        directories = {name: create(name) for name in ("orders", "orders2", "order")}
        neighbor = create("neighbor", directories["orders"].removeprefix("vending/") + "2")
        issued = []
        for name, directory in directories.items():
            for role, expected in ("reader", READ), ("writer", WRITE):
                [renewed] = request(role, f"tables/{name}/credentials")["storage-credentials"]
                issued += [(result["config"], directory, expected)
                           for result in (request(role, f"tables/{name}"), renewed)]
        schema = {"type": "struct", "fields": [{"id": 1, "name": "id", "type": "int", "required": False}]}
        for name in "created", "staged":
            result = request("writer", "tables", {"name": name, "schema": schema, "stage-create": name == "staged"})
            directories[name] = key_of(result["metadata"]["location"])
            issued.append((result["config"], directories[name], WRITE))
        for config, own, expected in issued:
            for directory in neighbor, *directories.values():
                self.assertEqual(allowed_operations(config, directory, own), expected if directory == own else set())

    def test_our_files_are_protected(self):
        directory = create("protected")
        db.run("INSERT INTO protected VALUES (2), (3)")
        db.run("DELETE FROM protected WHERE id = 2")
        config = request("writer", "tables/protected")["config"]
        keys = s3_client.list_keys(directory)
        self.assertEqual([key for key in keys if not is_allowed(config, "PUT", key, b"x")], keys)
        self.assertTrue(keys)
        copy = {"x-amz-copy-source": f"{BUCKET}/{directory}/data/forged"}
        self.assertTrue(is_allowed(config, "PUT", f"{directory}/data/forged", b"x"))
        self.assertEqual([key for key in keys if is_allowed(config, "PUT", key, headers=copy)], [])

    def test_triggers_prevent_writing(self):
        directory = create("audited")
        db.run("CREATE TRIGGER t BEFORE UPDATE ON audited FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()")
        self.assertEqual(allowed_operations(request("writer", "tables/audited")["config"], directory, directory), READ)

    def test_clone_needs_select_on_sources(self):
        source = create("source")
        db.run("SELECT lake.clone_table('source', 'middle')")
        db.run("SELECT lake.clone_table('middle', 'clone'); GRANT ALL ON middle, clone TO writer")
        self.assertEqual(allowed_operations(request("writer", "tables/clone")["config"], source, source), READ)
        db.run("REVOKE SELECT ON source FROM writer")
        for path in "tables/clone", "tables/clone/credentials", "tables/source/credentials":
            self.assertRefused("42501 permission denied for foreign table source", "writer", path)
        db.run("DROP TABLE source")
        self.assertRefused("42501 .* has been dropped", "writer", "tables/clone")

    def test_policy_size(self):
        create("link0")
        for i in range(20):
            db.run(f"SELECT lake.clone_table('link{i}', 'link{i + 1}')")
        self.assertIn("config", request("postgres", "tables/link5"))
        self.assertRefused("0A000 .* do not fit", "postgres", "tables/link20")

    def test_only_managed_tables(self):
        db.run("""CREATE FOREIGN TABLE mapped (id int) SERVER lake OPTIONS (create_if_missing 'true');
            GRANT ALL ON mapped TO writer""")
        self.assertCountEqual(request("writer", "tables/mapped"), ["metadata", "metadata-location"])
        self.assertEqual(request("writer", "tables/mapped/credentials"), {"storage-credentials": []})

    def test_custom_locations(self):
        def set_data_path(name, key):
            return f"""SELECT lake.set_properties('{name}', '{{"write.data.path": "s3://{BUCKET}/{key}"}}')"""

        create("placed", "placed")
        db.run(set_data_path("moved", create("moved") + "/inside"))
        self.assertIn("config", request("reader", "tables/moved"))
        db.run(set_data_path("moved", "vending/outside"))
        for name in "placed", "moved":
            self.assertRefused("0A000 .* custom location", "reader", f"tables/{name}")

        # A dropped table can still be recovered, so no other may take over its files.
        db.run("INSERT INTO moved VALUES (2)")
        db.run("DROP TABLE moved")
        self.assertIn("is not empty", str(db.error(set_data_path("placed", "vending/outside"))))

    def test_usage_cannot_map_tables(self):
        self.assertIn("cannot be used with", str(db.error("ALTER SERVER lake OPTIONS (ADD mapping 'usage')")))

    def test_wildcards(self):
        for name in "a*", "a?", "${aws:username}":
            create(name, location=name)
            self.assertRefused("0A000 cannot vend", "reader", f"tables/{name}")

    def test_sts_fails(self):
        create("refused")
        self.addCleanup(sts.clear)
        sts.inject(STS, lambda handler: handler.respond(403, {}, b"<Error><Code>AccessDenied</Code></Error>"))
        self.assertRefused("(?s)58000 .*AccessDenied.*STS", "reader", "tables/refused")

    def test_credentials_are_reused_and_not_logged(self):
        create("reused")
        session = harness.Session(options="-c log_min_messages=debug5 -c log_statement=all")
        self.addCleanup(session.close)
        load = "SELECT lake.rest_request('GET', '/v1/namespaces/public/tables/reused')::json -> 'config'"
        config = session.value(load)
        self.assertEqual(session.value(load), config)
        log = pathlib.Path(os.environ["PGHOST"], "server.log").read_text()
        self.assertIn("tables/reused", log)
        for secret in config["s3.secret-access-key"], config["s3.session-token"], os.environ["S3_SECRET_ACCESS_KEY"]:
            self.assertNotIn(secret, log)


if __name__ == "__main__":
    harness.main()
