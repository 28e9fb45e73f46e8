/** The HTTP server of `schism serve`: checks each request and answers it. */
import { randomBytes } from 'node:crypto'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import { errorResponse, type HttpResponse, respond, toReadable } from './answer.ts'
import { authorizeRequest, type ServerIdentity } from './guard.ts'
import { Site, type SiteOptions } from './site.ts'

export interface ServeOptions extends SiteOptions {
  readonly host: string
  /** 0 for any free port. */
  readonly port: number
  /** Is called for unexpected errors. */
  readonly failed: (error: unknown) => void
}

export interface RunningServer {
  readonly port: number
  /** The address, with the token. */
  readonly url: string
  close(): Promise<void>
}

/** Starts the server. @throws EnvironmentError if it cannot listen on the address */
export const serve = async (options: ServeOptions): Promise<RunningServer> => {
  const { host } = options
  const token = randomBytes(24).toString('base64url')
  const site = new Site(options)
  let gate: ServerIdentity = { token, host, port: options.port }
  const server = createServer((request, response) => {
    void handle(request, response, { ...options, site, gate })
  })
  try {
    const port = await listening(server, options)
    gate = { token, host, port }
    return {
      port,
      url: `http://${host.includes(':') ? `[${host}]` : host}:${port}/${options.job === undefined ? '' : 'job'}?token=${token}`,
      close: async () => {
        const closed = new Promise((done) => server.close(done))
        server.closeAllConnections()
        await Promise.all([closed, site.close()])
      },
    }
  } catch (error) {
    await site.close()
    throw error
  }
}

const listening = (server: Server, { host, port }: ServeOptions): Promise<number> =>
  new Promise((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      const reasons: Readonly<Record<string, string>> = {
        EADDRINUSE: 'the port is in use; choose another with --port, or any free port with --port 0',
        EACCES: 'this user may not use the port; choose another with --port',
        EADDRNOTAVAIL: 'this machine does not have that address; choose another with --host',
        ENOTFOUND: 'unknown host name; choose an address of this machine with --host',
      }
      const reason = reasons[error.code ?? ''] ?? error.message
      reject(new EnvironmentError(`cannot listen on port ${port} of ${host}: ${reason}`))
    })
    server.listen(port, host, () => resolve((server.address() as AddressInfo).port))
  })

interface Handling extends Pick<ServeOptions, 'failed'> {
  readonly site: Site
  readonly gate: ServerIdentity
}

const handle = async (
  request: IncomingMessage,
  response: ServerResponse,
  { site, gate, failed }: Handling,
): Promise<void> => {
  const { method = '', url = '', headers } = request
  // No request needs a body.
  request.resume()
  const { host, origin, cookie } = headers
  const admission = authorizeRequest({ method, url, host, origin, cookie }, gate)
  const send = async (answer: HttpResponse) => respond(response, method, await toReadable(answer, headers.accept))
  try {
    if (admission.kind === 'refused') await send(errorResponse(admission.status, admission.says))
    else if (admission.kind === 'welcome') {
      response.setHeader('Set-Cookie', admission.cookie)
      response.setHeader('Location', admission.location)
      respond(response, method, errorResponse(303, 'token accepted'))
    } else {
      const { path, query } = admission
      await send(await site.answer({ method, path, query }))
    }
  } catch (error) {
    failed(error)
    if (response.headersSent) response.destroy()
    else await send(errorResponse(500, messageOf(error)))
  }
}
