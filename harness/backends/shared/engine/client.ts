/**
 * Runs the engine's own command, `docker` or `podman`. It does all builds and pulls, so that they use the user's
 * logins, credential helpers and `.dockerignore` exactly as they do without schism.
 */
import { delimiter, join } from 'node:path'
import { execa } from 'execa'
import { printableLine } from '../../../../results/report/text.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import { sanitizeText } from '../../../base/foreign-text.ts'
import type { Endpoint } from './connection/endpoint.ts'
import { describeEngine, type Engine, findEndpoint } from './engine.ts'
import { withLoginsOfVariable } from './logins.ts'

export interface Client {
  readonly program: string
  /**
   * How it builds: with the buildx plug-in, with the BuildKit client that `docker` had built in before version 23, with
   * Podman's builder, or with the classic builder, which lacks `RUN --mount`.
   */
  readonly builder: 'buildx' | 'buildkit' | 'podman' | 'classic'
}

const clients = new WeakMap<Engine, Promise<Client>>()

/** @throws EnvironmentError if neither command is installed */
export const findClient = (engine: Engine): Promise<Client> =>
  clients.getOrInsertComputed(engine, async () => {
    const isPodman = (await describeEngine(engine)).product === 'Podman'
    if (isPodman && (await ask('podman', '--version'))) return { program: 'podman', builder: 'podman' }
    let classic: Client | undefined
    // A machine may have a distribution's `docker` and a downloaded one. The first that has BuildKit is the best.
    for (const folder of (process.env.PATH ?? '').split(delimiter).filter(Boolean)) {
      const program = join(folder, 'docker')
      const version = await ask(program, '--version')
      if (!version) continue
      classic ??= { program, builder: 'classic' }
      // Podman's imitation of Docker's API has no BuildKit.
      if (isPodman) break
      if (await ask(program, 'buildx', 'version')) return { program, builder: 'buildx' }
      if (Number.parseInt(version.replace(/^\D+/, ''), 10) < 23) return { program, builder: 'buildkit' }
    }
    if (classic !== undefined) return classic
    throw new EnvironmentError(
      `schism builds and pulls images with the command ${isPodman ? 'podman' : 'docker'}, which is not on the PATH: ` +
        `install ${isPodman ? 'it' : 'it and its plug-in buildx'}`,
    )
  })

/** What a command prints; empty if it fails. */
const ask = async (program: string, ...argv: readonly string[]): Promise<string> => {
  const { failed, stdout } = await execa(program, argv, { reject: false, stdin: 'ignore' })
  return failed ? '' : stdout
}

type Variables = Readonly<Record<string, string | undefined>>

/** Points a client at the engine that schism has found, which need not be the one that it would choose by itself. */
const nameEndpoint = (endpoint: Endpoint, { builder }: Client): Variables => {
  if (builder === 'podman') return { CONTAINER_HOST: endpoint.address }
  const tls = endpoint.kind === 'tcp' ? endpoint.tls : undefined
  return {
    DOCKER_HOST: endpoint.address,
    DOCKER_CONTEXT: undefined,
    DOCKER_TLS: tls && '1',
    DOCKER_TLS_VERIFY: tls?.verify ? '1' : undefined,
    DOCKER_CERT_PATH: tls?.folder,
  }
}

export interface ClientCall {
  readonly argv: readonly string[]
  readonly env?: Variables
  readonly input?: NodeJS.ReadableStream | undefined
  /** Gets the latest line of the output, while the command takes long. */
  readonly onWait?: (line: string) => void
  readonly signal: AbortSignal
}

export interface ClientResult {
  readonly failed: boolean
  /** Standard output and error, in their order. */
  readonly output: string
}

/** A command that is faster than this says nothing. */
const PROGRESS_MS = 5000

/** Has no time limit: the client and the engine know when to give up on a registry. */
export const runClient = async (
  engine: Engine,
  { argv, env, input, onWait, signal }: ClientCall,
): Promise<ClientResult> => {
  const client = await findClient(engine)
  const endpoint = nameEndpoint(await findEndpoint(engine), client)
  let output = ''
  const printLatest = (): void =>
    onWait?.(
      printableLine(
        sanitizeText(
          output
            .slice(-2000)
            .replaceAll(/^#\d+ sha256:\w+$/gm, '')
            .trim()
            .split(/[\r\n]/)
            .at(-1)!,
        ),
        100,
      ),
    )
  using _ = setInterval(printLatest, PROGRESS_MS)
  return await withLoginsOfVariable(client.builder === 'podman', async (logins) => {
    const running = execa(client.program, argv, {
      // The platform is that of the image's settings alone. schism's own images must be native.
      env: { ...endpoint, ...logins, DOCKER_DEFAULT_PLATFORM: undefined, DOCKER_CLI_HINTS: 'false', ...env },
      stdin: input === undefined ? 'ignore' : 'pipe',
      buffer: false,
      reject: false,
      cancelSignal: signal,
    })
    for (const stream of [running.stdout, running.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (output += text))
    let inputError: unknown
    input?.on('error', (error) => {
      inputError = error
      running.kill()
    })
    input?.pipe(running.stdin!)
    const { failed, exitCode, originalMessage, signal: endedBy } = await running
    signal.throwIfAborted()
    if (inputError !== undefined) throw inputError
    return { failed, output: exitCode === undefined ? `${output}\nerror: ${originalMessage ?? endedBy}` : output }
  })
}
