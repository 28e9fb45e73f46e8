// A durable store on Bun.serve. ../README.md describes its interface and its bug.
import { open, rename } from 'node:fs/promises'

const FILE = '/data/store'
const stored = Bun.file(FILE)
let values = stored.size > 0 ? await stored.json() : {}

const syncFolder = async () => {
  await using folder = await open('/data')
  await folder.sync()
}

const store = async (key, value) => {
  const next = { ...values, [key]: value }
  const path = Bun.env.FIXED ? `${FILE}.new` : FILE
  await using file = await open(path, 'w')
  await file.writeFile(JSON.stringify(next))
  await file.sync()
  if (path !== FILE) await rename(path, FILE)
  await syncFolder()
  values = next
  return Response.json(value)
}

let queue = Promise.resolve()

/** Serves one request at a time. The body is read first, so that a slow client holds up nobody. */
const inTurn = (serve) => async (request) => {
  const body = request.method === 'GET' ? null : await request.json()
  const answer = queue.then(() => serve(new URL(request.url).pathname, body))
  queue = answer.catch(() => {})
  return answer
}

await syncFolder()
Bun.serve({
  port: 8080,
  routes: {
    '/set': inTurn(() =>
      Response.json(
        Object.keys(values).flatMap((key) => (key.startsWith('/set/') ? values[key] : [])),
      ),
    ),
    '/set/:element': { PUT: inTurn(store) },
    '/registers/:key': {
      GET: inTurn((key) =>
        Response.json(values[key] ?? null, { status: key in values ? 200 : 404 }),
      ),
      PUT: inTurn(store),
      POST: inTurn((key, { from, to }) =>
        values[key] === from ? store(key, to) : Response.json(values[key] ?? null, { status: 409 }),
      ),
    },
  },
  error: (error) => new Response(error.message, { status: 500 }),
})
