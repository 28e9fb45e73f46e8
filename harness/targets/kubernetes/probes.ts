/** Runs the readiness probes of pods. This module reads no files, so it also works on virtual time. */
import { once } from 'node:events'
import { get as getHttp, type IncomingMessage } from 'node:http'
import { get as getHttps } from 'node:https'
import { connect } from 'node:net'
import { messageOf } from '../../base/errors.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { ClusterNode, Endpoint } from '../../plugin/members.ts'

interface HttpProbe {
  readonly kind: 'http' | 'https'
  readonly port: number
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
}

export type Probe = (
  | { readonly kind: 'exec'; readonly argv: readonly string[] }
  | { readonly kind: 'tcp'; readonly port: number }
  | HttpProbe
) & {
  /** For a sidecar: the container that has the pod's address. */
  readonly pod?: string
}

/** Without a timeout, a probe of a partitioned pod hangs while the kernel backs off. */
const TIMEOUT_MS = 5000

/** @param probes by the name of a node or a helper @throws Error that names a pod that is not ready */
export const runProbes = async (
  probes: Readonly<Record<string, Probe>>,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<void> => {
  const all = [...cluster.nodes, ...(cluster.helpers ?? [])]
  const probing = all.flatMap((node) => {
    if (!Object.hasOwn(probes, node.name)) return []
    const probe = probes[node.name]!
    if (probe.kind === 'exec') return cluster.exec(node.name, probe.argv)
    return probePort(probe, all.find(({ name }) => name === probe.pod) ?? node, signal)
  })
  await Promise.all(probing)
}

const probePort = async (
  probe: Exclude<Probe, { readonly kind: 'exec' }>,
  node: ClusterNode,
  signal: AbortSignal,
): Promise<unknown> => {
  const endpoint = node.endpoint(probe.port)
  const probing = probe.kind === 'tcp' ? probeTcp(endpoint, signal) : probeHttp(probe, endpoint, signal)
  return probing.catch((error: unknown) => {
    throw new Error(`${node.name}: its probe of port ${probe.port} failed: ${messageOf(error)}`)
  })
}

const probeTcp = async (endpoint: Endpoint, signal: AbortSignal): Promise<void> => {
  const socket = connect(endpoint)
  socket.setTimeout(TIMEOUT_MS, () => socket.destroy(new Error('no answer')))
  await once(socket, 'connect', { signal }).finally(() => socket.destroy())
}

const probeHttp = async (
  { kind, path, headers }: HttpProbe,
  endpoint: Endpoint,
  signal: AbortSignal,
): Promise<void> => {
  // Like Kubernetes, accept any certificate.
  const options = {
    ...endpoint,
    path,
    headers,
    agent: false,
    timeout: TIMEOUT_MS,
    rejectUnauthorized: false,
  }
  const request = kind === 'https' ? getHttps(options) : getHttp(options)
  // Destroying the request raises another error after the outcome is known.
  request.on('error', () => {}).on('timeout', () => request.destroy(new Error('no answer')))
  const answer = once(request, 'response', { signal }).finally(() => request.destroy())
  const [{ statusCode = 0 }] = (await answer) as [IncomingMessage]
  if (statusCode >= 400) throw new Error(`GET ${path} returned ${statusCode}`)
}
