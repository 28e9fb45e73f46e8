/**
 * Serves a build's secrets (`RUN --mount=type=secret`) and registry credentials. They are not sent with the build
 * request: BuildKit fetches each one by gRPC, over a session that we open first.
 */
import { randomUUID } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { Server, ServerCredentials, status } from '@grpc/grpc-js'
import { messageOf } from '../../../base/errors.ts'
import { findCredentials } from './credentials.ts'
import { callEngine, type Engine } from './engine.ts'
import { readFields } from './protobuf.ts'

export interface Session {
  readonly id: string
  close(): void
}

/**
 * Serves BuildKit's requests until closed.
 * @returns undefined if the engine lacks sessions and the build has no secrets
 */
export const openSession = async (
  engine: Engine,
  secrets: Readonly<Record<string, string>> | undefined,
): Promise<Session | undefined> => {
  const id = randomUUID()
  const unsupported = secrets === undefined ? [404, 405, 501] : []
  const socket = await callEngine('open a session with BuildKit', () => dial(engine, id), unsupported)
  if (socket === undefined) return undefined
  const server = new Server()
  server.addService(
    {
      GetSecret: defineRawMethod('/moby.buildkit.secrets.v1.Secrets/GetSecret'),
      Credentials: defineRawMethod('/moby.filesync.v1.Auth/Credentials'),
      // BuildKit closes a session that does not answer this every second.
      Check: defineRawMethod('/grpc.health.v1.Health/Check'),
    },
    {
      GetSecret: ({ request }: { request: Buffer }, answer: Answer) => {
        const name = String(readFields(request)[0]?.bytes)
        const secret = secrets?.[name]
        if (secret === undefined) answer({ code: status.NOT_FOUND, details: `secret ${name} not found` })
        else answer(null, encodeField(1, secret))
      },
      Credentials: ({ request }: { request: Buffer }, answer: Answer) =>
        encodeCredentials(engine, String(readFields(request)[0]?.bytes)).then(
          (message) => answer(null, message),
          (error) => answer({ code: status.UNKNOWN, details: messageOf(error) }),
        ),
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

/**
 * Encodes a registry login for BuildKit: a token, or a user name and password. Both are empty for an anonymous pull.
 */
const encodeCredentials = async (engine: Engine, registry: string): Promise<Buffer> => {
  const { username = '', password = '', identitytoken } = (await findCredentials(engine, registry)) ?? {}
  if (identitytoken !== undefined) return encodeField(2, identitytoken)
  return Buffer.concat([encodeField(1, username), encodeField(2, password)])
}

/** The health check's response, `status: SERVING`, encoded as protobuf. */
const serving = Buffer.from([0x08, 0x01])

/** Defines a gRPC method that passes its messages as raw bytes. */
const defineRawMethod = (path: string) => {
  const same = (bytes: Buffer): Buffer => bytes
  return {
    path,
    requestStream: false,
    responseStream: false,
    requestSerialize: same,
    requestDeserialize: same,
    responseSerialize: same,
    responseDeserialize: same,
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
    engine.modem.dial(options, (error: unknown, socket: unknown) => (error ? reject(error) : resolve(socket as Duplex)))
  })

/** Encodes a string as a protobuf field. */
const encodeField = (number: number, text: string): Buffer => {
  const bytes = Buffer.from(text)
  const length: number[] = []
  let rest = bytes.length
  for (; rest > 127; rest = Math.floor(rest / 128)) length.push((rest % 128) + 128)
  return Buffer.concat([Buffer.from([number * 8 + 2, ...length, rest]), bytes])
}
