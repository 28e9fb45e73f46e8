// The HTTP interface of the services in JavaScript that keep notes.
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

/** PUT /notes/ID calls `write`, and GET calls `read`, which returns a string or null. An error is a 503. */
export const serve = (write, read) =>
  createServer(async (request, response) => {
    const answer = (status, body) =>
      response.writeHead(status, { 'content-type': 'text/plain' }).end(body)
    const [, id] = request.url.split('/notes/')
    try {
      if (id === undefined) return answer(404)
      if (request.method === 'PUT') await write(id, await text(request))
      const note = request.method === 'PUT' ? '' : await read(id)
      answer(note === null ? 404 : 200, note)
    } catch (error) {
      answer(503, error.message)
    }
  }).listen(8080)
