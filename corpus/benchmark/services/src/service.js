// What the services in JavaScript share. Their own code is correct: the bug is in a package.
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

/** Imports the version of a package that has the bug, or with FIXED the one that has its fix. */
export const load = (name) => import(`${name}-${process.env.FIXED ? 'fixed' : 'affected'}`)

/** Each route maps a request's JSON to that of its answer. An error is a 503. */
export const serve = (routes) =>
  createServer(async (request, response) => {
    const route = routes[`${request.method} ${request.url}`]
    const answer = (status, value = null) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(value))
    try {
      if (route) answer(200, await route(JSON.parse((await text(request)) || 'null')))
      else answer(404)
    } catch (error) {
      answer(503, error.message)
    }
  }).listen(8080)

export const retry = async (step) => {
  for (;;) {
    try {
      return await step()
    } catch {
      await sleep(500)
    }
  }
}
