"""The OpenAPI files in docs/reference equal what the servers return, describe every field, and have valid examples.

With ZEF_WRITE_OPENAPI=1, it writes them first.
"""

import json
import os
import unittest

import jsonschema

from shop import ShopCase, call
from support import Server


def walk(value, path=""):
    """Yields each object with its JSON pointer, except in examples."""
    if isinstance(value, dict):
        yield path, value
    for name, inner in (
        value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    ):
        if name not in ("example", "examples"):
            yield from walk(inner, f"{path}/{name}")


class OpenApiFiles(ShopCase):
    def check(self, name, server):
        document = call(server.line["client"], "GET", "/v1/openapi.json")[1]
        path = os.path.join(os.environ["ZEF_SOURCE"], "docs", "reference", name)
        if os.environ.get("ZEF_WRITE_OPENAPI"):
            with open(path, "w") as file:
                print(json.dumps(document, indent=1), file=file)
        with open(path) as file:
            self.assertTrue(
                json.load(file) == document, f"{name} is out of date: run this test with ZEF_WRITE_OPENAPI=1"
            )

        undescribed, bodies = [], 0
        for pointer, node in walk(document):
            members = {**node.get("properties", {}), **{it["name"]: it for it in node.get("parameters", [])}}
            undescribed += [f"{pointer}/{member}" for member, it in members.items() if not it.get("description")]
            for media, content in node.get("content", {}).items():
                if media.endswith(("json", "event-stream")):
                    jsonschema.validate(content["example"], {**content["schema"], "components": document["components"]})
                    bodies += 1
        self.assertEqual(undescribed, [])
        self.assertGreater(bodies, 20)
        return document

    def test_the_merchant_api(self):
        self.serve()
        body = self.check("merchant-api.json", self.server)["webhooks"]["event"]["post"]["requestBody"]
        self.assertEqual(body["content"]["application/json"]["schema"], {"$ref": "#/components/schemas/Event"})

    def test_the_gateway(self):
        gateway = Server("gateway", "--dir", self.net.dir)
        self.addCleanup(gateway.kill)
        gateway.ready()
        self.check("gateway-api.json", gateway)


if __name__ == "__main__":
    unittest.main()
