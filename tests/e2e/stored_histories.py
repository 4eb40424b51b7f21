"""Digests of each account's history at each validator, as tests/compat/histories.json records them."""
import hashlib
import json
import pathlib
import urllib.request

direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def get(gateway, target):
    with direct.open(gateway + target, timeout=90) as response:
        return json.load(response)


def requests_of(gateway, path):
    """The requests alone, because validators may keep different certificates for them."""
    requests, start = [], 0
    while start is not None:
        page = get(gateway, f"{path}/history?from={start}&limit=16")
        for proof in page["proofs"]:
            [(kind, value)] = proof["certificate"]["value"]["kind"].items()
            requests += [*proof["earlier"], value["request"] if kind == "Confirm" else value]
        start = page["more_from"]
    return requests


def credits_of(gateway, path):
    credits = []
    while page := get(gateway, f"{path}/credits?from={len(credits)}&limit=16")["credits"]:
        credits += page
    return credits


def history_of(gateway, account):
    """Returns "REQUESTS CREDITS DIGEST". The digest covers the order of the credits, which is the validator's own."""
    path = "/v1/accounts/" + account.replace("/", "%2F")
    requests, credits = requests_of(gateway, path), credits_of(gateway, path)
    digest = hashlib.sha256(json.dumps([requests, credits], sort_keys=True).encode()).hexdigest()
    return f"{len(requests)} {len(credits)} {digest[:16]}"


def recorded_histories(archive):
    """By account, then by validator: what release 0.5.0 serves from that archive."""
    return json.loads((pathlib.Path(__file__).parent.parent / "compat" / "histories.json").read_text())[archive]


def assert_recorded_histories(test, archive, network):
    recorded = recorded_histories(archive)
    gateways = [validator["gateway"] for validator in network.line["validators"]]
    test.assertEqual({uid: [history_of(gateway, uid) for gateway in gateways] for uid in recorded}, recorded)
