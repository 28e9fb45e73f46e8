/**
 * Disk faults. Power loss, I/O errors, stalls and full disks need a separate file system for each node (`storage.ts`).
 * Throttling uses the node's cgroup and works on any disk.
 */

import { withMistake } from '../../../../checkers/core/mistakes.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import type { Disks, PowerLoss } from '../../../plugin/capabilities/disks.ts'
import { findNode } from '../../cluster.ts'
import type { Agent } from '../agent.ts'
import { readNodePid } from '../containers.ts'
import type { DockerNode } from '../node.ts'
import { createDataFileAccess } from './files.ts'
import { locateDataMount, locateJail, runJailedProgram } from './jail.ts'
import { mountOptions, thawArgv } from './storage.ts'

/** A write that takes longer than this counts as stuck; a normal write takes a few ms. */
const WRITE_TIMEOUT_S = 0.3

export const createNodeDisks = (agent: Agent, nodes: readonly DockerNode[]): Disks => ({
  ...createDataFileAccess(
    agent,
    nodes.map(({ name }) => name),
  ),
  probe: (node) =>
    runJailedProgram(agent, node, `write to the disk of ${node}`, 'docker/disks/probe.pl', [WRITE_TIMEOUT_S]),
  countAffected: async () => undefined,
  findRefusal: async (name) => findRefusal(findNode(nodes, name)),
  ...createFileSystemFaults(agent, nodes),
  ...createThrottling(agent, nodes),
})

const findRefusal = ({ name, dataFolder }: DockerNode): EnvironmentError | undefined =>
  dataFolder === undefined
    ? withMistake(new EnvironmentError(`${name} has no data folder: no volume is its own`), 'no-data-folder')
    : undefined

type Failures = Pick<Disks, 'loseUnsynced' | 'fail' | 'repair' | 'stall' | 'release' | 'fill' | 'empty'>

const createFileSystemFaults = (agent: Agent, nodes: readonly DockerNode[]): Failures => {
  const all = nodes.filter((node) => node.device !== undefined && !findRefusal(node)).map(({ name }) => name)
  const deviceOf = (name: string): string => {
    const node = findNode(nodes, name)
    const refusal = findRefusal(node)
    if (node.device !== undefined && !refusal) return node.device
    throw refusal ?? new EnvironmentError(`the data folder of ${name} shares its file system with others`)
  }
  const runPowerScript = (what: string, verb: string, names: readonly string[]): Promise<string> => {
    const pairs = names.flatMap((name) => [locateJail(name), deviceOf(name)])
    const task = `${what} ${names.join(', ')}`
    return agent.runProgram(task, 'docker/disks/power.pl', [verb, mountOptions, ...pairs])
  }
  const setSpace = async (verb: 'fill' | 'empty', names: readonly string[]): Promise<void> => {
    await Promise.all(
      names.map((name) => {
        deviceOf(name)
        return runJailedProgram(agent, name, `${verb} the disk of ${name}`, 'docker/disks/space.sh', [verb])
      }),
    )
  }
  return {
    loseUnsynced: (names) =>
      Promise.all(
        names.map(async (name) => parseLoss(name, await runPowerScript('take the power from', 'lose', [name]))),
      ),
    fail: async (names) => {
      await runPowerScript('fail the disks of', 'fail', names)
    },
    repair: async (names) => {
      await Promise.all(names.map((name) => runPowerScript('repair the disk of', 'remount', [name])))
    },
    stall: async (names) => {
      names.forEach(deviceOf)
      await Promise.all(names.map((name) => agent.run(['fsfreeze', '-f', locateDataMount(locateJail(name))])))
    },
    release: async () => {
      await agent.run(thawArgv)
    },
    fill: (names) => setSpace('fill', names),
    empty: () => setSpace('empty', all),
  }
}

const parseLoss = (node: string, output: string): PowerLoss => {
  const [isLost, isKept, filesBack = 0, bytesBack = 0] = output.split(' ').map(Number)
  return { node, lostUnsynced: isLost === 1, keptSynced: isKept === 1, filesBack, bytesBack }
}

type Rates = Pick<Disks, 'throttle' | 'unthrottle' | 'writeRate'>

const createThrottling = (agent: Agent, nodes: readonly DockerNode[]): Rates => {
  const run = (verb: 'limit' | 'measure', { name }: DockerNode, pid: number, bytes: number) =>
    agent.runProgram(`${verb} the disk of ${name}`, 'docker/disks/rate.sh', [verb, locateJail(name), pid, bytes])
  const limit = async (node: DockerNode, bytesPerSecond: number): Promise<void> => {
    const pid = await readNodePid(node)
    // A stopped node has no cgroup, and therefore no limit.
    if (pid > 0) await run('limit', node, pid, bytesPerSecond)
  }
  return {
    throttle: async (names, bytesPerSecond) => {
      await Promise.all(names.map((name) => limit(findNode(nodes, name), bytesPerSecond)))
    },
    unthrottle: async () => {
      await Promise.all(nodes.map((node) => limit(node, 0)))
    },
    writeRate: async (name, bytes) => {
      const node = findNode(nodes, name)
      return parseRate(await run('measure', node, await readNodePid(node), bytes))
    },
  }
}

/** Parses bytes per second from dd's last line, such as "65536 bytes (66 kB, 64 KiB) copied, 0.25 s, 262 kB/s". */
export const parseRate = (output: string): number => {
  const [, bytes, s] = /^(\d+) bytes .*copied, ([\d.e-]+) s,/.exec(output) ?? []
  if (bytes === undefined) throw new EnvironmentError(`dd said: ${output.trim()}`)
  return Number(bytes) / Number(s)
}
