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
import { FailedCalls } from '../failed-calls.ts'
import type { DockerNode } from '../node.ts'
import { listProcessesInNamespace } from '../processes.ts'
import { createDataFileAccess } from './files.ts'
import { locateDataMount, locateJail, runJailedProgram } from './jail.ts'
import { mountOptions, thawArgv } from './storage.ts'

/** A write that takes longer than this counts as stuck; a normal write takes a few ms. */
const WRITE_TIMEOUT_S = 0.3

/** For each node, how to count what its last fault of each kind has affected. */
type Counters = Record<'refused' | 'slowed', Map<string, (name: string) => Promise<number | undefined>>>

export const createNodeDisks = (agent: Agent, nodes: readonly DockerNode[]): Disks => {
  const counters: Counters = { refused: new Map(), slowed: new Map() }
  return {
    ...createDataFileAccess(
      agent,
      nodes.map(({ name }) => name),
    ),
    probe: (node) =>
      runJailedProgram(agent, node, `write to the disk of ${node}`, 'docker/disks/probe.pl', [WRITE_TIMEOUT_S]),
    countAffected: async (name, how) => counters[how].get(name)?.(name),
    findRefusal: async (name) => findRefusal(findNode(nodes, name)),
    ...createFileSystemFaults(agent, nodes, counters),
    ...createThrottling(agent, nodes, counters),
  }
}

const findRefusal = ({ name, dataFolder }: DockerNode): EnvironmentError | undefined =>
  dataFolder === undefined
    ? withMistake(new EnvironmentError(`${name} has no data folder: no volume is its own`), 'no-data-folder')
    : undefined

type Failures = Pick<Disks, 'loseUnsynced' | 'fail' | 'repair' | 'stall' | 'release' | 'fill' | 'empty'>

const createFileSystemFaults = (agent: Agent, nodes: readonly DockerNode[], { refused }: Counters): Failures => {
  const [broken, full] = [new FailedCalls(agent, nodes, 'EIO'), new FailedCalls(agent, nodes, 'ENOSPC')]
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
  const watch = (calls: FailedCalls, names: readonly string[]): Promise<void> => {
    for (const name of names) refused.set(name, () => calls.count(name))
    return calls.watch(names)
  }
  const countBlocked = async (name: string): Promise<number | undefined> => {
    const processes = await listProcessesInNamespace(agent, await readNodePid(findNode(nodes, name)))
    const pids = processes.map(({ pid }) => pid)
    if (pids.length === 0) return undefined
    return Number(await agent.runProgram(`find the blocked threads of ${name}`, 'docker/disks/blocked.pl', pids))
  }
  return {
    loseUnsynced: (names) =>
      Promise.all(
        names.map(async (name) => parseLoss(name, await runPowerScript('take the power from', 'lose', [name]))),
      ),
    fail: async (names) => {
      await watch(broken, names)
      await runPowerScript('fail the disks of', 'fail', names)
    },
    repair: async (names) => {
      await broken.stop(names)
      await Promise.all(names.map((name) => runPowerScript('repair the disk of', 'remount', [name])))
    },
    stall: async (names) => {
      names.forEach(deviceOf)
      for (const name of names) refused.set(name, countBlocked)
      await Promise.all(names.map((name) => agent.run(['fsfreeze', '-f', locateDataMount(locateJail(name))])))
    },
    release: async () => {
      await agent.run(thawArgv)
    },
    fill: async (names) => {
      await watch(full, names)
      await setSpace('fill', names)
    },
    empty: async () => {
      await setSpace('empty', all)
      await full.stop()
    },
  }
}

const parseLoss = (node: string, output: string): PowerLoss => {
  const [isLost, isKept, filesBack = 0, bytesBack = 0] = output.split(' ').map(Number)
  return { node, lostUnsynced: isLost === 1, keptSynced: isKept === 1, filesBack, bytesBack }
}

type Rates = Pick<Disks, 'throttle' | 'unthrottle' | 'writeRate'>

const PAGE_BYTES = 4096

const createThrottling = (agent: Agent, nodes: readonly DockerNode[], { slowed }: Counters): Rates => {
  /** For each limited node, the bytes of its control group that are older than the limit, or those of test writes. */
  const foreign = new Map<string, { readonly pid: number; bytes: number }>()
  const run = (verb: 'limit' | 'measure' | 'count', { name }: DockerNode, pid: number, bytes = 0) =>
    agent.runProgram(`${verb} the disk of ${name}`, 'docker/disks/rate.sh', [verb, locateJail(name), pid, bytes])
  const countBytes = async (node: DockerNode, pid: number) => {
    const [read = Number.NaN, written = Number.NaN] = (await run('count', node, pid).catch(() => '?'))
      .split(' ')
      .map(Number)
    return { read, all: read + written }
  }
  const countPages = async (name: string): Promise<number | undefined> => {
    const [node, start] = [findNode(nodes, name), foreign.get(name)]
    if (start?.pid !== (await readNodePid(node))) return undefined
    const bytes = (await countBytes(node, start.pid)).all - start.bytes
    return Number.isNaN(bytes) ? undefined : Math.max(0, Math.ceil(bytes / PAGE_BYTES))
  }
  const limit = async (node: DockerNode, bytesPerSecond: number): Promise<void> => {
    const pid = await readNodePid(node)
    // A stopped node has no cgroup, and therefore no limit.
    if (pid > 0) await run('limit', node, pid, bytesPerSecond)
    foreign.delete(node.name)
    if (pid > 0 && bytesPerSecond > 0) foreign.set(node.name, { pid, bytes: (await countBytes(node, pid)).all })
  }
  return {
    throttle: async (names, bytesPerSecond) => {
      for (const name of names) slowed.set(name, countPages)
      await Promise.all(names.map((name) => limit(findNode(nodes, name), bytesPerSecond)))
    },
    unthrottle: async () => {
      await Promise.all(nodes.map((node) => limit(node, 0)))
    },
    writeRate: async (name, bytes) => {
      const [node, start] = [findNode(nodes, name), foreign.get(name)]
      const pid = await readNodePid(node)
      const before = start && (await countBytes(node, pid))
      const output = await run('measure', node, pid, bytes)
      // A test write also reads a few blocks of the file system's own.
      if (start && before) start.bytes += Number.parseInt(output, 10) + (await countBytes(node, pid)).read - before.read
      return parseRate(output)
    },
  }
}

/** Parses bytes per second from dd's last line, such as "65536 bytes (66 kB, 64 KiB) copied, 0.25 s, 262 kB/s". */
export const parseRate = (output: string): number => {
  const [, bytes, s] = /^(\d+) bytes .*copied, ([\d.e-]+) s,/.exec(output) ?? []
  if (bytes === undefined) throw new EnvironmentError(`dd said: ${output.trim()}`)
  return Number(bytes) / Number(s)
}
