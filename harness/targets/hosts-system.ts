/**
 * Turns running servers into a system: `schism test --hosts a:5432,b:5432 --client postgres`. schism only connects
 * clients to them.
 */

import type { TlsOptions } from '../../results/contracts/user-system.ts'
import type { RunningHosts } from '../backends/backend.ts'
import type { RunningCluster } from '../backends/cluster.ts'
import { UNKNOWN_VERSION } from '../backends/shared/versions.ts'
import type { Catalog } from '../base/catalog.ts'
import { BrokenClient, messageOf, UsageError } from '../base/errors.ts'
import { addPublicText } from '../base/secrets.ts'
import type { ClientContext } from '../plugin/client.ts'
import type { ClusterNode } from '../plugin/members.ts'
import type { Target } from '../plugin/protocol.ts'
import type { System } from '../plugin/system.ts'
import { type ClientChoice, chooseClient } from './client-choice.ts'
import { createCommandFaults, type FaultCommands } from './command-faults.ts'
import { containerlessSystemFields } from './containerless.ts'
import { readTlsSettings } from './tls-settings.ts'

export interface HostsSystem extends ClientChoice, FaultCommands, TlsOptions {
  /** The servers, each as `HOST`, `HOST:PORT` or `NAME=HOST:PORT`. */
  readonly hosts: readonly string[]
}

/**
 * Builds a system from running servers. Its catalog has only the faults that the user defined with commands.
 * @throws UsageError
 */
export const createHostsSystem = (given: HostsSystem, catalog: Catalog) => {
  const { protocol, client, argument, describeSystem } = chooseClient(given, catalog)
  const nodes = parseHosts(given.hosts, protocol.port)
  addPublicText(given.hosts.join(' '))
  const targetOf = (context: ClientContext): Target => ({
    ...context,
    argument,
    command: [],
    environment: process.env as Target['environment'],
    namespace: (context.cluster as RunningCluster).facts.namespace!,
  })
  const system: System = {
    ...containerlessSystemFields,
    ...describeSystem(targetOf),
    drivers: protocol.drivers ?? [],
    version: UNKNOWN_VERSION,
    summary: given.hosts.join(', '),
    sizes: { default: nodes.length, allowed: [nodes.length] },
    members: () => nodes.map(({ name, role, serves }) => ({ name, role, serves })),
    ready: async (cluster, signal) => {
      let reason: unknown
      // Check nodes sequentially, because the checks may create the same tables. Continue after a failure, because a
      // replica may be waiting for its primary's tables.
      for (const node of cluster.nodes)
        await protocol.ready(targetOf({ cluster, node, options: {} }), signal).catch((error: unknown) => {
          if (error instanceof UsageError || error instanceof BrokenClient) throw error
          reason ??= new Error(`${node.name}: ${messageOf(error)}`)
        })
      if (reason !== undefined) throw reason
    },
  }
  const faults = createCommandFaults(given, nodes)
  const hosts: RunningHosts = {
    nodes,
    tls: readTlsSettings(given, client),
    removeData: async (cluster, node) => protocol.removeData?.(targetOf({ cluster, node, options: {} })),
  }
  return {
    name: given.name ?? 'your-cluster',
    system,
    hosts,
    defaults: () => ({ faults: [...faults.keys()] }),
    catalog: { ...catalog, faults, templates: new Map() },
  }
}

/**
 * Matches `[NAME=]HOST[:PORT]`. It excludes special characters, because names and hosts are inserted into shell
 * commands.
 */
const HOST = /^(?:(\w[\w.-]*)=)?(?:(\w[\w.-]*)|\[([\da-f:.]+)\])(?::(\d+))?$/i

const parseHosts = (hosts: readonly string[], usualPort: number | undefined): readonly ClusterNode[] => {
  // Keep the hosts out of the error message: a password with a comma would be split across entries, and part of it
  // could leak.
  if (hosts.some((text) => text.includes('@')))
    throw new UsageError(
      '--hosts: found a login, expected HOST:PORT or NAME=HOST:PORT; give user and password in variables such as PGPASSWORD',
    )
  const parsed = hosts.map((text) => {
    const [, name, plain, host = plain, digits = usualPort] = HOST.exec(text) ?? []
    const port = Number(digits)
    if (host !== undefined && port >= 1 && port <= 65_535) return { name, host, port }
    throw new UsageError(`--hosts ${text}: expected HOST:PORT or NAME=HOST:PORT`)
  })
  const nodes = parsed.map(({ name, host, port }) => ({
    name: name ?? (parsed.filter((one) => one.host === host).length > 1 ? `${host}:${port}` : host),
    role: 'server',
    serves: true,
    address: host,
    endpoint: () => ({ host, port }),
  }))
  const twice = nodes.find(({ name }, nth) => nodes.findIndex((one) => one.name === name) < nth)
  if (twice !== undefined) throw new UsageError(`--hosts: ${twice.name} is there twice`)
  return nodes
}
