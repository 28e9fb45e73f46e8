"""Keeps each order once, on disk."""

import json
import sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer

db = sqlite3.connect("/data/orders", isolation_level=None)
db.execute("PRAGMA synchronous = EXTRA")
db.execute("CREATE TABLE IF NOT EXISTS orders (name PRIMARY KEY)")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        body = json.dumps([name for (name,) in db.execute("SELECT name FROM orders")]).encode()
        self.send_response(200)
        self.send_header("content-length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        order = json.loads(self.rfile.read(int(self.headers["content-length"])))
        db.execute("INSERT OR IGNORE INTO orders VALUES (?)", [order["name"]])
        self.do_GET()


HTTPServer(("0.0.0.0", 8000), Handler).serve_forever()
