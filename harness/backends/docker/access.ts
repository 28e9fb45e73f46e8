/** Gives a user's own code the addresses, ports and logs of containers, and runs commands in them. */

import { omitUndefined } from '../../../results/defined.ts'
import { EnvironmentError } from '../../base/errors.ts'
import { createSerialQueue } from '../../base/promises.ts'
import type { Member } from '../../plugin/members.ts'
import { type ClusterRequest, type ContainerAccess, findNode } from '../cluster.ts'
import { listListeners } from '../shared/agent/listeners.ts'
import type { Engine } from '../shared/engine/engine.ts'
import { requireAbilities } from './abilities.ts'
import type { Agent } from './agent.ts'
import { runCommand } from './channel.ts'
import { readLastLines } from './logs.ts'
import type { DockerNode } from './node.ts'
import type { OpenTunnel } from './tunnel/tunnel.ts'

interface AccessParts {
  readonly hosts: readonly { readonly engine: Engine; readonly agent: Agent }[]
  readonly nodes: readonly DockerNode[]
  /** The nodes that faults can target. All other containers are helpers. */
  readonly members: readonly Member[]
  /** Absent if schism has not started the containers. */
  readonly request?: Pick<ClusterRequest, 'system' | 'needs'>
  readonly tunnel: OpenTunnel | undefined
}

export const createContainerAccess = (parts: AccessParts): ContainerAccess => {
  const { hosts, nodes, members } = parts
  const { system, needs: prepared = {} } = parts.request ?? {}
  const tried = new Set(Object.values(prepared).flat())
  const inTurn = createSerialQueue()
  const describe = async ({ name, engine, addresses, networkPid }: DockerNode) => {
    const member = members.find((one) => one.name === name)
    const { service } = member ?? system?.helpers?.find((one) => one.name === name) ?? {}
    const { agent } = hosts.find((host) => host.engine === engine)!
    return {
      name,
      role: member?.role ?? 'helper',
      ...omitUndefined({ service }),
      isHelper: member === undefined,
      host: addresses.ipv4,
      ports: networkPid > 0 ? await listPorts(agent, networkPid) : [],
    }
  }
  return {
    list: () => Promise.all(nodes.map(describe)),
    findRoute: () => parts.tunnel?.route,
    readLog: async (name, lines) => {
      const node = findNode(nodes, name)
      const versions = [...node.earlier, node.container]
      const logs = versions.map((container) => readLastLines({ ...node, container }, lines))
      return (await Promise.all(logs)).flat().slice(-lines)
    },
    exec: async (name, argv) => execInNode(findNode(nodes, name), argv),
    requireAbilities: (fault, needs) =>
      inTurn(async () => {
        // Test each ability only once: some probes leave files in the agent's container, and would fail a second time.
        const untried = needs.filter((need) => !tried.has(need))
        for (const host of hosts) await requireAbilities({ [fault]: untried }, { ...host, ...(system && { system }) })
        for (const need of untried) tried.add(need)
      }),
  }
}

/** Runs a command in a node's container and returns its output. @throws EnvironmentError if the exit code is not 0 */
export const execInNode = async ({ name, engine, container }: DockerNode, argv: readonly string[]): Promise<string> => {
  const { exitCode, output, errors } = await runCommand(engine, container, argv)
  if (exitCode === 0) return output
  const reason = (errors || output).trim().replaceAll(/\s*\n\s*/g, '; ')
  throw new EnvironmentError(`${name}: ${argv.join(' ')} ended with exit code ${exitCode}: ${reason}`)
}

/** Lists the ports on which clients can reach a node. */
const listPorts = async (agent: Agent, networkPid: number): Promise<readonly number[]> => {
  const listeners = await listListeners(agent, networkPid)
  return [...new Set(listeners.flatMap(({ port, isLocal }) => (isLocal ? [] : port)))]
}
