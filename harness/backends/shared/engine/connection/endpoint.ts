/** The address of an engine, in the forms that `docker` accepts. */
import { EnvironmentError } from '../../../../base/errors.ts'

/** Certificates and keys in PEM. */
export interface TlsSettings {
  /** The folder that contains the certificates, for error messages. */
  readonly folder: string
  readonly verify: boolean
  readonly ca: string | undefined
  readonly cert: string | undefined
  readonly key: string | undefined
}

interface Named {
  readonly address: string
  /** The variable or context that names the engine. Absent for one of the usual sockets. */
  readonly source?: string | undefined
}

/** A Unix socket, or a named pipe of Windows. */
export interface SocketEndpoint extends Named {
  readonly kind: 'socket'
  readonly path: string
}

export interface TcpEndpoint extends Named {
  readonly kind: 'tcp'
  readonly host: string
  readonly port: number
  readonly tls: TlsSettings | undefined
}

export interface SshEndpoint extends Named {
  readonly kind: 'ssh'
  /** The arguments of `ssh` that name the server, ending with its host. */
  readonly destination: readonly string[]
  /** The command on the server that connects its standard input and output to the engine. */
  readonly command: readonly string[]
}

export type Endpoint = SocketEndpoint | TcpEndpoint | SshEndpoint

/** No engine can be used: none is found, or the connection to it fails. The message says what to do. */
export class NoEngineError extends EnvironmentError {}

export const DEFAULT_SOCKET = 'unix:///var/run/docker.sock'
export const DEFAULT_PIPE = 'npipe:////./pipe/docker_engine'

export interface AddressContext {
  readonly source?: string
  /** Loads the TLS settings. It is called only for TCP addresses, since `docker` ignores TLS for all others. */
  readonly readTls?: () => TlsSettings | undefined
  /**
   * Set for an address from Podman's settings. Over SSH we then run `podman` on the server, and log in with `keyFile`.
   */
  readonly podman?: { readonly keyFile: string | undefined }
}

/** Parses an engine address such as `tcp://host:2376`. @throws NoEngineError listing the valid address formats */
export const parseAddress = (text: string, context: AddressContext = {}): Endpoint => {
  const [, scheme = 'tcp', rest = ''] = /^(?:(\w+):\/\/)?(.*)$/s.exec(text.trim())!
  const endpoint = parseRest(scheme, rest, context)
  if (endpoint !== undefined) return endpoint
  const shown = text.replace(/:(?!\/\/).*@/s, ':PASSWORD@')
  throw new NoEngineError(
    `${context.source}: ${shown}: expected unix:///PATH, npipe:////./pipe/NAME, tcp://HOST:PORT or ssh://USER@HOST`,
  )
}

const parseRest = (scheme: string, rest: string, context: AddressContext): Endpoint | undefined => {
  if (scheme === 'tcp') return parseTcp(rest, context)
  if (scheme === 'ssh') return parseSsh(rest, context)
  if (scheme !== 'unix' && scheme !== 'npipe') return undefined
  if (rest === '') return parseAddress(scheme === 'unix' ? DEFAULT_SOCKET : DEFAULT_PIPE, context)
  const path = scheme === 'npipe' ? rest.replaceAll('/', '\\') : rest
  return { kind: 'socket', address: `${scheme}://${rest}`, source: context.source, path }
}

const withoutBrackets = (host: string): string => host.replace(/^\[(.*)\]$/, '$1')

const parseTcp = (rest: string, { source, readTls }: AddressContext): TcpEndpoint | undefined => {
  // The default port is 2375 even with TLS, as in `docker`.
  const [all, host = 'localhost', port = '2375'] = /^(\[[\da-f:.]+\]|[\w.-]+)?(?::(\d+)?)?\/?$/i.exec(rest) ?? []
  if (all === undefined || Number(port) > 65535) return undefined
  return {
    kind: 'tcp',
    address: `tcp://${host}:${port}`,
    source,
    host: withoutBrackets(host),
    port: Number(port),
    tls: readTls?.(),
  }
}

/**
 * No part may begin with a hyphen or contain a character that a shell interprets: `ssh` puts the user and the host into
 * the shell command of a ProxyCommand, and the server's shell reads the path.
 */
const SSH = /^(?:(\w[\w.@+-]*)@)?(\[[\da-f:.]+\]|\w[\w.-]*)(?::(\d+))?(?:\/|(\/[\w./@+-]+))?$/i

const parseSsh = (rest: string, { source, podman }: AddressContext): SshEndpoint | undefined => {
  const plain = rest.replaceAll('%40', '@')
  const [, user, host, port, path] = SSH.exec(podman ? plain.replace(/\?.*/, '') : plain) ?? []
  if (host === undefined) return undefined
  const option = (name: string, value: string | undefined) => (value ? [name, value] : [])
  const [program, socketOption] = podman ? ['podman', '--url'] : ['docker', '--host']
  return {
    kind: 'ssh',
    address: `ssh://${rest}`,
    source,
    destination: [
      ...option('-i', podman?.keyFile),
      ...option('-l', user),
      ...option('-p', port),
      '--',
      withoutBrackets(host),
    ],
    command: [program, ...option(socketOption, path && `unix://${path}`), 'system', 'dial-stdio'],
  }
}
