/**
 * Serves the secrets of a build (`RUN --mount=type=secret`). They are not sent with the build: BuildKit asks for each
 * one that a step mounts, by gRPC over a connection that is opened before.
 */
import { randomUUID } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { Server, ServerCredentials, status } from '@grpc/grpc-js'
import { attempt, type Engine } from './engine.ts'
import { readFields } from './protobuf.ts'

export interface Session {
  readonly id: string
  close(): void
}

/** Answers BuildKit's questions for secrets until it is closed. */
export const offerSecrets = async (
  engine: Engine,
  secrets: Readonly<Record<string, string>>,
): Promise<Session> => {
  const id = randomUUID()
  const socket = await attempt('open a session with BuildKit', () => dial(engine, id))
  const server = new Server()
  server.addService(
    {
      GetSecret: methodOf('/moby.buildkit.secrets.v1.Secrets/GetSecret'),
      // BuildKit closes a session that does not answer this every second.
      Check: methodOf('/grpc.health.v1.Health/Check'),
    },
    {
      GetSecret: ({ request }: { request: Buffer }, answer: Answer) => {
        const name = String(readFields(request)[0]?.bytes)
        const secret = secrets[name]
        if (secret === undefined)
          answer({ code: status.NOT_FOUND, details: `secret ${name} not found` })
        else answer(null, asField(Buffer.from(secret)))
      },
      Check: (_: unknown, answer: Answer) => answer(null, serving),
    },
  )
  server.createConnectionInjector(ServerCredentials.createInsecure()).injectConnection(socket)
  return {
    id,
    close: () => {
      server.forceShutdown()
      socket.destroy()
    },
  }
}

type Answer = (error: { code: number; details: string } | null, message?: Buffer) => void

/** `status: SERVING`. */
const serving = Buffer.from([0x08, 0x01])

/** A method whose messages stay bytes. */
const methodOf = (path: string) => {
  const same = (bytes: Buffer): Buffer => bytes
  return {
    ...{ path, requestStream: false, responseStream: false },
    ...{ requestSerialize: same, requestDeserialize: same },
    ...{ responseSerialize: same, responseDeserialize: same },
  }
}

const dial = (engine: Engine, id: string): Promise<Duplex> =>
  new Promise((resolve, reject) => {
    const options = {
      method: 'POST',
      path: '/session',
      hijack: true,
      headers: { Upgrade: 'h2c', 'X-Docker-Expose-Session-Uuid': id },
      statusCodes: { 200: true, 500: 'server error' },
    }
    engine.modem.dial(options, (error: unknown, socket: unknown) =>
      error ? reject(error) : resolve(socket as Duplex),
    )
  })

/** A message whose first field holds these bytes. */
const asField = (bytes: Buffer): Buffer => {
  const length: number[] = []
  let rest = bytes.length
  for (; rest > 127; rest = Math.floor(rest / 128)) length.push((rest % 128) + 128)
  return Buffer.concat([Buffer.from([0x0a, ...length, rest]), bytes])
}
