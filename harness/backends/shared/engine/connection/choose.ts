/**
 * Chooses the container engine, with the same precedence as `docker`: DOCKER_HOST, DOCKER_CONTEXT, then the current
 * context. Podman's CONTAINER_HOST comes next. The well-known sockets are tried only if none of these is set.
 */

import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { codeOf } from '../../../../../checkers/core/js-values.ts'
import { tryOr } from '../../../../../checkers/core/try-or.ts'
import { decodeText } from '../../../../../results/utf8.ts'
import { messageOf } from '../../../../base/errors.ts'
import { formatDidYouMean } from '../../../../base/suggestion.ts'
import {
  DEFAULT_PIPE,
  DEFAULT_SOCKET,
  type Endpoint,
  NoEngineError,
  parseAddress,
  type TlsSettings,
} from './endpoint.ts'

/** The environment variables that affect which engine is chosen. */
const VARIABLES = [
  'DOCKER_HOST',
  'DOCKER_CONTEXT',
  'DOCKER_CONFIG',
  'DOCKER_TLS',
  'DOCKER_TLS_VERIFY',
  'DOCKER_CERT_PATH',
  'DOCKER_TLS_CERTDIR',
  'CONTAINER_HOST',
  'CONTAINER_SSHKEY',
  'COLIMA_HOME',
  'XDG_CONFIG_HOME',
  'XDG_RUNTIME_DIR',
] as const

/** The machine that schism runs on. */
export interface ControllerHost {
  readonly env: Readonly<Partial<Record<(typeof VARIABLES)[number], string>>>
  readonly platform: NodeJS.Platform
  readonly home: string
  readonly temp: string
  readonly uid: number | undefined
}

/** Describes this machine. An empty environment variable counts as unset, as it does for `docker`. */
export const describeControllerHost = (): ControllerHost => ({
  env: Object.fromEntries(VARIABLES.map((name) => [name, process.env[name] || undefined])),
  platform: process.platform,
  home: findHome(),
  temp: tmpdir(),
  uid: process.getuid?.(),
})

/** Returns the home folder, or `/` if the user has none, which can happen inside a container. */
const findHome = (): string => tryOr('/', homedir)

export type EngineCandidates = readonly [Endpoint, ...Endpoint[]]

/**
 * The engine that the user has configured, or else the well-known sockets in order.
 * @throws NoEngineError for an invalid setting
 */
export const listCandidates = (machine: ControllerHost): EngineCandidates => {
  const { env } = machine
  if (env.DOCKER_HOST) return [parseEndpoint(env.DOCKER_HOST, 'DOCKER_HOST', machine)]
  const context = env.DOCKER_CONTEXT ?? readCurrentContext(machine)
  if (context && context !== 'default') return [readContext(context, machine)]
  const tlsVariable = (['DOCKER_TLS_VERIFY', 'DOCKER_TLS'] as const).find((name) => env[name])
  if (tlsVariable) return [parseEndpoint('tcp://localhost:2376', tlsVariable, machine)]
  const standard = machine.platform === 'win32' ? DEFAULT_PIPE : DEFAULT_SOCKET
  if (env.DOCKER_CONTEXT) return [parseAddress(standard, { source: 'DOCKER_CONTEXT' })]
  if (env.CONTAINER_HOST) {
    const podman = { keyFile: env.CONTAINER_SSHKEY }
    return [parseAddress(env.CONTAINER_HOST, { source: 'CONTAINER_HOST', podman })]
  }
  const service = serviceCertificates(machine) ? ['tcp://docker:2376'] : []
  return [
    parseAddress(standard),
    ...usualSockets(machine).map((address) => parseAddress(address)),
    ...service.map((address) => parseEndpoint(address, 'DOCKER_TLS_CERTDIR', machine)),
  ]
}

/** Parses an address, with TLS settings from the environment variables. @throws NoEngineError */
export const parseEndpoint = (address: string, source: string, machine: ControllerHost): Endpoint =>
  parseAddress(address, { source, readTls: () => readTlsOfVariables(machine) })

const usualSockets = ({ env, platform, home, temp, uid }: ControllerHost): readonly string[] => {
  if (platform === 'win32')
    return ['dockerDesktopLinuxEngine', 'podman-machine-default'].map((name) => `npipe:////./pipe/${name}`)
  const runtime = env.XDG_RUNTIME_DIR ?? `/run/user/${uid}`
  const podmanMachine = `${home}/.local/share/containers/podman/machine`
  return [
    `${home}/.docker/run/docker.sock`,
    `${home}/.docker/desktop/docker.sock`,
    `${env.COLIMA_HOME ?? `${home}/.colima`}/default/docker.sock`,
    `${env.XDG_CONFIG_HOME ?? `${home}/.config`}/colima/default/docker.sock`,
    `${home}/.orbstack/run/docker.sock`,
    `${home}/.rd/docker.sock`,
    `${runtime}/docker.sock`,
    // Try rootful Podman before rootless Podman, because it supports more faults.
    '/run/podman/podman.sock',
    `${runtime}/podman/podman.sock`,
    `${temp}/podman/podman-machine-default-api.sock`,
    `${runtime}/podman/podman-machine-default-api.sock`,
    `${podmanMachine}/podman.sock`,
    `${podmanMachine}/qemu/podman.sock`,
  ].map((path) => `unix://${path}`)
}

export const configFolder = ({ env, home }: ControllerHost): string => env.DOCKER_CONFIG ?? join(home, '.docker')

/** Ignores an unreadable file, as `docker` does. */
export const readJson = (file: string) => tryOr(undefined, () => JSON.parse(decodeText(readFileSync(file))))

const readCurrentContext = (machine: ControllerHost): string =>
  String(readJson(join(configFolder(machine), 'config.json'))?.currentContext ?? '')

const readContext = (name: string, machine: ControllerHost): Endpoint => {
  const store = join(configFolder(machine), 'contexts')
  const readMeta = (id: string) => readJson(join(store, 'meta', id, 'meta.json'))
  const id = createHash('sha256').update(name).digest('hex')
  const { Host, SkipTLSVerify } = readMeta(id)?.Endpoints?.docker ?? {}
  if (typeof Host !== 'string') {
    const ids = existsSync(join(store, 'meta')) ? readdirSync(join(store, 'meta')) : []
    const known = ['default', ...ids.flatMap((other) => readMeta(other)?.Name ?? [])]
    const setting = machine.env.DOCKER_CONTEXT ? 'DOCKER_CONTEXT' : join(configFolder(machine), 'config.json')
    throw new NoEngineError(`${setting}: unknown Docker context '${name}'${formatDidYouMean(name, known)}`)
  }
  const readTls = (): TlsSettings | undefined => {
    const tls = readTlsFiles(join(store, 'tls', id, 'docker'), !SkipTLSVerify)
    return SkipTLSVerify || tls.ca || tls.cert ? tls : undefined
  }
  return parseAddress(Host, { source: `Docker context ${name}`, readTls })
}

/**
 * The folder in which a Docker-in-Docker service has put certificates for its clients. The `docker` image looks there
 * too.
 */
const serviceCertificates = ({ env }: ControllerHost): string | undefined => {
  const folder = env.DOCKER_TLS_CERTDIR && join(env.DOCKER_TLS_CERTDIR, 'client')
  return folder && existsSync(join(folder, 'key.pem')) ? folder : undefined
}

const readTlsOfVariables = (machine: ControllerHost): TlsSettings | undefined => {
  const { DOCKER_TLS, DOCKER_TLS_VERIFY, DOCKER_CERT_PATH } = machine.env
  const service = DOCKER_CERT_PATH ? undefined : serviceCertificates(machine)
  // Any value turns verification on, even 0.
  const verify = Boolean(DOCKER_TLS_VERIFY ?? service)
  if (!verify && !DOCKER_TLS) return undefined
  const tls = readTlsFiles(DOCKER_CERT_PATH ?? service ?? configFolder(machine), verify)
  if (verify && tls.ca === undefined)
    throw new NoEngineError(
      `DOCKER_TLS_VERIFY is set, but ${join(tls.folder, 'ca.pem')} does not exist: ` +
        'set DOCKER_CERT_PATH to the folder with ca.pem, cert.pem and key.pem',
    )
  return tls
}

const readTlsFiles = (folder: string, verify: boolean): TlsSettings => {
  const read = (name: string): string | undefined => {
    try {
      return readFileSync(join(folder, name), 'utf8')
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return undefined
      throw new NoEngineError(`cannot read the TLS files of the Docker engine: ${messageOf(error)}`)
    }
  }
  return { folder, verify, ca: read('ca.pem'), cert: read('cert.pem'), key: read('key.pem') }
}
