"""Ordinary tests of the shop, which know nothing of schism. Run "pytest tests"."""
import json
import os
import time
import urllib.request
import uuid

BASE = os.environ.get("SHOP_URL", "http://localhost:3000")


def call(method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> list:
    data = None if body is None else json.dumps(body).encode()
    headers = {"content-type": "application/json", **(headers or {})}
    with urllib.request.urlopen(urllib.request.Request(BASE + path, data, headers, method=method)) as response:
        return json.load(response)


def test_a_transfer_moves_money() -> None:
    first, second, third = call("GET", "/accounts")
    call("POST", "/transfers", {"from": 0, "to": 1, "amount": 10})
    assert call("GET", "/accounts") == [first - 10, second + 10, third]


def test_an_order_is_charged() -> None:
    key = str(uuid.uuid4())
    call("POST", "/orders", {"amount": 5}, {"idempotency-key": key})
    deadline = time.monotonic() + 30
    while {"order": key, "amount": 5} not in call("GET", "/charges"):
        assert time.monotonic() < deadline
        time.sleep(0.1)
