"""Each error leaks one of the pool's five connections. After the fifth, every request fails."""
from redis import BlockingConnectionPool
from service import FIXED, serve

pool = BlockingConnectionPool(5, 0.2, host='redis', socket_timeout=2, decode_responses=True)


def query(*words):
    connection = pool.get_connection(words[0])
    try:
        connection.send_command(*words)
        answer = connection.read_response()
    except Exception:
        if FIXED:
            connection.disconnect()
            pool.release(connection)
        raise
    pool.release(connection)
    return answer


serve({
    'POST /events': lambda body: query('RPUSH', 'events', body['id']),
    'GET /events': lambda _: query('LRANGE', 'events', 0, -1),
})
