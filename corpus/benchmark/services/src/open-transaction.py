"""After an error, a connection returns to the pool inside its transaction. The next transfer commits the half."""
import psycopg2
from service import FIXED, notify_sink, retry, serve

SCHEMA = 'CREATE TABLE IF NOT EXISTS accounts AS SELECT generate_series(0, 1) id, 100 balance'
pool = []


def borrow(work):
    try:
        connection = pool.pop()
    except IndexError:
        connection = psycopg2.connect(host='db', user='postgres', connect_timeout=3, keepalives_idle=3)
    try:
        result = work(connection.cursor())
        connection.commit()
        return result
    except Exception:
        if FIXED and not connection.closed:
            connection.rollback()
        raise
    finally:
        if not connection.closed:
            pool.append(connection)


def transfer(cursor, event):
    cursor.execute('UPDATE accounts SET balance = balance - 1 WHERE id = 0')
    notify_sink(event)
    cursor.execute('UPDATE accounts SET balance = balance + 1 WHERE id = 1')


def list_balances(cursor):
    cursor.execute('SELECT balance FROM accounts')
    return [balance for (balance,) in cursor]


retry(lambda: borrow(lambda cursor: cursor.execute(SCHEMA)))
serve({
    'POST /events': lambda body: borrow(lambda cursor: transfer(cursor, body['id'])),
    'GET /accounts': lambda _: borrow(list_balances),
})
