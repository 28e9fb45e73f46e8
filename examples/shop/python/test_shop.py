"""Tests the shop from pytest: schism starts it, injects a fault, and checks the calls. Run "pytest python" in the shop's folder."""
import json, os, shlex, subprocess, time, urllib.error, urllib.request

import pytest


def request(method, url, body=None, headers={}, timeout=120):
    data = None if body is None else json.dumps(body).encode()
    sent = urllib.request.Request(url, data, {"content-type": "application/json", **headers}, method=method)
    return json.load(urllib.request.urlopen(sent, timeout=timeout))


@pytest.fixture
def schism():
    command = shlex.split(os.environ.get("SCHISM", "npx schism")) + ["cluster", "--compose", "compose.yaml"]
    # schism removes the containers when its standard input closes, also if this process is killed.
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        started = json.loads(process.stdout.readline())

        def call(method, path, body=None):
            try:
                return request(method, started["url"] + path, body, {"authorization": f"Bearer {started['token']}"})
            except urllib.error.HTTPError as error:
                pytest.fail(json.load(error)["error"])

        yield call


def test_each_order_is_charged_once(schism):
    api = "http://" + schism("GET", "/nodes")["api"]["addresses"]["3000"]

    def order(key):
        call = schism("POST", "/calls", {"f": "add", "value": key})
        try:
            request("POST", f"{api}/orders", {"amount": 5}, {"idempotency-key": key}, timeout=3)
            schism("POST", f"/calls/{call['id']}", {"outcome": "ok"})
            return [key]
        except OSError as error:
            schism("POST", f"/calls/{call['id']}", {"outcome": "unknown", "error": str(error)})
            return []

    def list_charged():
        return [charge["order"] for charge in request("GET", f"{api}/charges")]

    # The payment provider gets the worker's requests, and its answers come too late.
    schism("POST", "/faults", {"fault": "slow:payments-to-worker:700ms"})
    acknowledged = [key for n in range(10) for key in order(f"order-{n}")]
    time.sleep(4)
    schism("DELETE", "/faults")

    deadline = time.monotonic() + 30
    while not set(acknowledged) <= set(list_charged()) and time.monotonic() < deadline:
        time.sleep(0.5)
    time.sleep(2)
    read = schism("POST", "/calls", {"f": "read"})
    schism("POST", f"/calls/{read['id']}", {"outcome": "ok", "value": list_charged()})

    result = schism("POST", "/check", {"model": "set"})
    assert result["outcome"] == "valid", result["message"]
