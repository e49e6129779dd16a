"""A minimal client for the Unity Catalog that the UNITY_* variables describe."""

import json
import os
import urllib.error
import urllib.request

API = "/api/2.1/unity-catalog"


def request(method, path, body=None):
    """Return the parsed response to the administrator, or raise OSError for an error status."""
    message = urllib.request.Request(
        f"{os.environ['UNITY_URI']}{API}/{path}", body and json.dumps(body).encode(), method=method,
        headers={"Authorization": "Bearer " + os.environ["UNITY_TOKEN"],
                 "Content-Type": "application/json"})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(message) as response:
            text = response.read()
    except urllib.error.HTTPError as error:
        with error:
            raise OSError(f"{method} {path}: {error.code} {error.read()}") from None
    return json.loads(text) if text.startswith(b"{") else None


def create_schema(catalog, schema, root):
    """Create a catalog with one schema, whose managed tables are below root."""
    request("POST", "catalogs", {"name": catalog, "storage_root": root})
    request("POST", "schemas", {"name": schema, "catalog_name": catalog})
