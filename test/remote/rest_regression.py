"""The regression tests of DML and history, with a REST catalog.

Servers: rest
"""

import json
import os
import urllib.request

import harness
import regression

setUpModule = harness.use_private_cluster

TESTS = ["modify_joins", "history", "publish"]


def call(method, path):
    request = urllib.request.Request(f"{os.environ['REST_URI']}/v1/{path}", method=method)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
        return json.loads(response.read() or "null")


class Rest(regression.RegressionTest):
    def test_rest_catalog(self):
        # The tests use fixed namespaces, so drop the tables of an earlier run.
        for [namespace] in call("GET", "namespaces")["namespaces"]:
            if namespace in TESTS:
                for table in call("GET", f"namespaces/{namespace}/tables")["identifiers"]:
                    call("DELETE", f"namespaces/{namespace}/tables/{table['name']}")
        self.check_on_s3("rest", *TESTS)


if __name__ == "__main__":
    harness.main()
