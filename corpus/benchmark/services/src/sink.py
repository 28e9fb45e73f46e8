"""Somebody else's service. It remembers each distinct event."""
from service import serve

seen = {}
serve({'POST /events': lambda body: seen.setdefault(body['id'], True), 'GET /events': lambda _: list(seen)})
