"""Keeps notes in PostgreSQL, through a pool of the default size. A request has a deadline."""
import asyncio

import psycopg
from notes import serve
from psycopg_pool import AsyncConnectionPool

ADDRESS = 'host=db user=postgres connect_timeout=2'


async def main():
    async with AsyncConnectionPool(ADDRESS, kwargs={'autocommit': True}) as pool:

        async def execute(query, *values):
            async with asyncio.timeout(1), pool.connection() as connection:
                return await connection.execute(query, values)

        async def read(key):
            row = await (await execute('SELECT text FROM notes WHERE id = %s', key)).fetchone()
            return row and row[0]

        await pool.wait(60)
        while True:
            try:
                await execute('CREATE TABLE IF NOT EXISTS notes (id text PRIMARY KEY, text bytea)')
                break
            except (psycopg.Error, TimeoutError):
                await asyncio.sleep(0.5)
        await serve(lambda key, text: execute('INSERT INTO notes VALUES (%s, %s)', key, text), read)


asyncio.run(main())
