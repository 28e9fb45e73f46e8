/** Why a connection to an engine failed, and what to do about it on this platform, in one line. */
import { codeOf, fieldsOf } from '../../../../../checkers/core/js-values.ts'
import { messageOf } from '../../../../base/errors.ts'
import { pathInPackage } from '../../../../base/version.ts'
import type { Endpoint, SocketEndpoint, SshEndpoint, TcpEndpoint } from './endpoint.ts'
import { findProduct } from './products.ts'
import { SshFailure } from './ssh.ts'

/** A server answered, but not like a Docker engine. */
export class UnexpectedResponse extends Error {
  constructor(
    readonly firstLine: string,
    readonly status: number | undefined,
  ) {
    super(`it answers ${JSON.stringify(firstLine.slice(0, 60))}`)
  }
}

/** Formats an engine's address for messages, with the variable or Docker context that it came from. */
export const describeEndpoint = ({ address, source }: Endpoint): string =>
  source === undefined ? address : `${address} (${source})`

export const explainConnectionError = (endpoint: Endpoint, error: unknown, platform: NodeJS.Platform): string => {
  if (endpoint.kind === 'socket') return explainSocket(endpoint, error, platform)
  return endpoint.kind === 'tcp' ? explainTcp(endpoint, error) : explainSsh(endpoint, error)
}

const howToInstall = (platform: NodeJS.Platform): string => {
  if (platform === 'darwin') return 'start or install Docker Desktop, OrbStack, Colima or Podman machine'
  if (platform === 'win32') return 'start or install Docker Desktop, Rancher Desktop or Podman machine'
  return `start or install Docker or Podman; on Debian, run bash ${pathInPackage('scripts/install-docker.sh')}`
}

const explainSocket = (endpoint: SocketEndpoint, error: unknown, platform: NodeJS.Platform): string => {
  const code = codeOf(error)
  if (code === 'EACCES' || code === 'EPERM')
    return `permission denied on ${describeEndpoint(endpoint)}: ${howToGetAccess(endpoint, platform)}`
  const start = findProduct(endpoint.path)?.howToStart
  const isAbsent = code === 'ENOENT' || code === 'ECONNREFUSED'
  const location = `no Docker engine answers at ${describeEndpoint(endpoint)}`
  if (!isAbsent) return `${location}: ${messageOf(error)}; ${start ?? 'restart the engine'}`
  const { source } = endpoint
  if (source === undefined) return `${location}: ${start ?? howToInstall(platform)}`
  // Also suggest changing the setting, which may be left over from an engine that is no longer used.
  const other = source.startsWith('Docker context') ? 'choose another with "docker context use"' : `unset ${source}`
  return `${location}: ${start ?? 'start that engine'}, or ${other}`
}

const howToGetAccess = ({ path }: SocketEndpoint, platform: NodeJS.Platform): string => {
  if (platform === 'win32') return 'add your user to the group docker-users, and sign in again'
  if (platform === 'darwin') return 'start the engine as your own user'
  if (path.includes('podman'))
    return 'run as root, or start a rootless engine with "systemctl --user start podman.socket"'
  return 'run as root, or add your user to the group docker (usermod -aG docker $USER) and log in again'
}

const explainTcp = (endpoint: TcpEndpoint, error: unknown): string => {
  const location = describeEndpoint(endpoint)
  const { tls } = endpoint
  const code = codeOf(error)
  if (error instanceof UnexpectedResponse && tls === undefined && error.status === 400)
    return (
      `the server at ${location} seems to expect TLS: ` +
      'set DOCKER_TLS_VERIFY=1, and DOCKER_CERT_PATH to the folder with ca.pem, cert.pem and key.pem'
    )
  if (tls !== undefined) {
    // Extract just the reason, because OpenSSL's messages begin with memory addresses and source file names.
    const found = fieldsOf(error).reason ?? /SSL routines:\w*:([^:]+)/.exec(messageOf(error))?.[1]
    const reason = messageOf(found ?? error)
    if (/wrong version number|packet length too long/.test(reason))
      return `the server at ${location} does not use TLS: check the port, or turn TLS off (DOCKER_TLS_VERIFY, DOCKER_TLS)`
    if (/alert.*(certificate|unknown ca)/.test(reason))
      return `the Docker engine at ${location} rejects the client certificate (${reason}): check cert.pem and key.pem in ${tls.folder}`
    if (code.startsWith('ERR_OSSL'))
      return `cannot use cert.pem and key.pem in ${tls.folder} (${reason}): expected a certificate and its unencrypted key, in PEM`
    if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
      return `the certificate of ${location} is for another name (${reason}): use one of its names in the address`
    if (/CERT|SIGNATURE/.test(code))
      return `the certificate of ${location} is not trusted (${reason}): check ca.pem in ${tls.folder}`
  }
  // Fall back to the code: if a host name has several addresses, Node's error has no message.
  const reason = messageOf(error) || code
  return `no Docker engine answers at ${location}: ${reason}; check the address, and that the engine has started`
}

const explainSsh = (endpoint: SshEndpoint, error: unknown): string => {
  const location = describeEndpoint(endpoint)
  if (codeOf(error) === 'ENOENT')
    return `cannot reach ${location}: there is no ssh program in PATH; install OpenSSH's client`
  const login = ['ssh', ...endpoint.destination.filter((word) => word !== '--')].join(' ')
  const reason = messageOf(error).replace(/\.$/, '')
  if (error instanceof SshFailure && error.exitCode === 255)
    return `cannot log in to ${location}: ${reason}; "${login}" must work without a question`
  if (error instanceof UnexpectedResponse && error.status === undefined)
    return `no Docker engine answers at ${location}: ${reason}; the shell on the server must print nothing when it starts`
  const check = [login, ...endpoint.command.slice(0, -2), 'version'].join(' ')
  return `no Docker engine answers at ${location}: ${reason}; "${check}" must work`
}
