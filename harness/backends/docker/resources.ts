/**
 * Limits the CPU time, memory and open files of nodes. CPU and memory limits go through the engine, so they survive a
 * restart; their effect is read from cgroups. Open files are limited per running process.
 *
 * To make a node run out of memory, we fill its /dev/shm. That file counts against the node's memory but belongs to no
 * process, so the OOM killer has to pick a process of the system under test.
 */

import { EnvironmentError } from '../../base/errors.ts'
import type { CpuUse, FileUse, MemoryUse, Resources } from '../../plugin/capabilities/resources.ts'
import { findNode } from '../cluster.ts'
import type { Engine } from '../shared/engine/engine.ts'
import type { Agent } from './agent.ts'
import { runCommand } from './channel.ts'
import { createNodeRunner, inspectNode, readNodePid } from './containers.ts'
import { FailedCalls } from './failed-calls.ts'
import { readLimits, setLimits } from './limits.ts'
import type { DockerNode } from './node.ts'
import { isPodman } from './podman.ts'
import { listProcessesInNamespace } from './processes.ts'

/** The kernel grants at least 1 ms in each period, so a small share needs a long period. */
const PERIOD_US = 100_000
const LONG_PERIOD_US = 1_000_000
const MIN_QUOTA_US = 1_000

/** The limit that means "no limit", because the engine cannot remove a memory limit once it is set. */
export const UNLIMITED_BYTES = 8 * 2 ** 40
const MIN_MEMORY_BYTES = 6 * 2 ** 20

const BALLAST = '/dev/shm/schism-ballast'

export const createNodeResources = (engine: Engine, agent: Agent, nodes: readonly DockerNode[]): Resources => {
  const find = (name: string) => findNode(nodes, name)
  const onEach = createNodeRunner(nodes)
  const all = nodes.map(({ name }) => name)
  const oomKills = watchOomKills(engine, agent)
  const readings = async (name: string, wanted: readonly string[]) => {
    const pid = await readNodePid(find(name))
    if (pid <= 0) return undefined
    const read = parseCgroupStats(await agent.readGroups(pid, wanted))
    return read.size === 0 ? undefined : read
  }

  return {
    limitCpu: (limits) =>
      onEach(Object.keys(limits), (node) => {
        const cores = limits[node.name]!
        const period = cores * PERIOD_US < MIN_QUOTA_US ? LONG_PERIOD_US : PERIOD_US
        const quota = Math.max(MIN_QUOTA_US, Math.round(cores * period))
        return setLimits(node, { CpuPeriod: period, CpuQuota: quota })
      }),
    cpu: async (name) => {
      const read = await readings(name, cpuFiles)
      return read === undefined ? undefined : parseCpuUse(read)
    },
    liftCpu: () =>
      onEach(all, async (node) => {
        if (((await readLimits(node)).CpuQuota ?? 0) > 0) await setLimits(node, { CpuPeriod: PERIOD_US, CpuQuota: -1 })
      }),

    limitMemory: async (limits) => {
      await oomKills.watch(Object.keys(limits))
      await onEach(Object.keys(limits), (node) => {
        const bytes = Math.max(MIN_MEMORY_BYTES, Math.round(limits[node.name]!))
        return setLimits(node, { Memory: bytes, MemorySwap: bytes })
      })
    },
    exhaustMemory: (names) => onEach(names, (node) => exhaust(engine, node)),
    memory: async (name) => {
      const read = await readings(name, memoryFiles)
      return read === undefined ? undefined : memoryUse(read)
    },
    wasOutOfMemory: async (name) => {
      const read = await readings(name, ['memory/memory.oom_control', 'unified/memory.events'])
      if (read === undefined) return oomKills.hasEnded(find(name))
      return ['memory.oom_control oom_kill', 'memory.events oom_kill'].some((key) => (read.get(key) ?? 0) > 0)
    },
    liftMemory: () =>
      onEach(all, async (node) => {
        const { Memory = 0 } = await readLimits(node)
        if (Memory === 0 || Memory >= UNLIMITED_BYTES) return
        await setLimits(node, { Memory: UNLIMITED_BYTES, MemorySwap: UNLIMITED_BYTES })
        const pid = await readNodePid(node)
        if (pid > 0) await removeBallast(agent, pid)
      }),

    ...openFiles(engine, agent, nodes),
  }
}

const KILLED_EXIT_CODE = 137

/**
 * Detects whether the OOM killer ended a node's last process. Docker reports this, but Podman may miss it. On Podman we
 * infer it: the node had a memory limit, it died of SIGKILL, and the kernel's `oom_kill` counter has risen.
 */
const watchOomKills = (engine: Engine, agent: Agent) => {
  let limited: readonly string[] = []
  let before = 0
  const count = async () => Number(await agent.run(['sed', '-n', 's/^oom_kill //p', '/proc/vmstat']))
  return {
    watch: async (names: readonly string[]): Promise<void> => {
      if (!(await isPodman(engine))) return
      before = await count()
      limited = names
    },
    hasEnded: async (node: DockerNode): Promise<boolean> => {
      const { OOMKilled, ExitCode } = (await inspectNode(node)).State
      if (OOMKilled) return true
      const isSuspect = limited.includes(node.name) && ExitCode === KILLED_EXIT_CODE
      return isSuspect && (await count()) > before
    },
  }
}

/** Values from cgroup files, with keys such as `cpu.stat nr_throttled` or `memory.max`. A value of `max` is omitted. */
type Readings = ReadonlyMap<string, number>

/**
 * Parses lines `CONTROLLER FILE LINE`. For example, `cpu cpu.stat nr_throttled 3` gives `cpu.stat nr_throttled` → 3.
 */
export const parseCgroupStats = (text: string): Readings =>
  new Map(
    text.split('\n').flatMap((line) => {
      const [, name, value] = /^\S+ (.+) (-?\d+)$/.exec(line) ?? []
      return name === undefined ? [] : [[name, Number(value)] as const]
    }),
  )

const cpuFiles = [
  'cpu/cpu.cfs_quota_us',
  'cpu/cpu.cfs_period_us',
  'cpu/cpu.stat',
  'unified/cpu.max',
  'unified/cpu.stat',
]

/**
 * Extracts the CPU limit and the throttle count. cgroup v1 has two files for quota and period; v2 has both in
 * `cpu.max`.
 */
export const parseCpuUse = (read: Readings): CpuUse => {
  const throttled = read.get('cpu.stat nr_throttled') ?? 0
  const line = [...read.keys()].find((key) => /^cpu\.max \d+$/.test(key))
  const quota = read.get('cpu.cfs_quota_us') ?? Number(line?.split(' ')[1] ?? -1)
  const period = read.get('cpu.cfs_period_us') ?? read.get(line ?? '') ?? PERIOD_US
  return quota > 0 ? { limitCores: quota / period, throttled } : { throttled }
}

const memoryFiles = [
  ...['usage_in_bytes', 'limit_in_bytes', 'failcnt', 'memsw.failcnt', 'stat'].map((file) => `memory/memory.${file}`),
  ...['current', 'max', 'events', 'stat'].map((file) => `unified/memory.${file}`),
]

const memoryUse = (read: Readings): MemoryUse => {
  const first = (...keys: readonly string[]) => keys.map((key) => read.get(key)).find((value) => value !== undefined)
  const used = first('memory.usage_in_bytes', 'memory.current') ?? 0
  const cached = ['inactive_file', 'active_file'].map(
    (kind) => first(`memory.stat total_${kind}`, `memory.stat ${kind}`) ?? 0,
  )
  const limit = first('memory.limit_in_bytes', 'memory.max') ?? UNLIMITED_BYTES
  return {
    used,
    needed: Math.max(0, used - cached[0]! - cached[1]!),
    // With cgroup v1, a page first meets the limit that includes swap.
    hits: (first('memory.failcnt', 'memory.events max') ?? 0) + (first('memory.memsw.failcnt') ?? 0),
    rereads: first('memory.stat workingset_refault_file', 'memory.stat workingset_refault') ?? 0,
    ...(limit < UNLIMITED_BYTES ? { limit } : {}),
  }
}

/**
 * Deletes the file that fills a node's memory. The agent does this, because a paused node cannot run commands. The
 * chroot keeps symlinks from leading to the host.
 */
const removeBallast = (agent: Agent, pid: number): Promise<string> =>
  agent.run(['perl', '-e', 'chroot shift and unlink shift', `/proc/${pid}/root`, BALLAST])

/** Fills the node's /dev/shm. The command ends when it is killed with the node (137), or when /dev/shm is full. */
const exhaust = async (engine: Engine, node: DockerNode): Promise<void> => {
  const argv = ['dd', 'if=/dev/zero', `of=${BALLAST}`, 'bs=64k']
  const { exitCode, errors } = await runCommand(engine, node.container, argv)
  if (exitCode === 126 || exitCode === 127)
    throw new EnvironmentError(`${node.name}: its image has no dd to fill memory with: ${errors}`)
}

/** The argv that runs a script as the owner of a process, who may read and limit its open files. */
const asOwner = (pid: number, script: string): readonly string[] => [
  'sh',
  '-c',
  [
    `set -- $(sed -n 's/^[UG]id:[[:space:]]*\\([0-9]*\\).*/\\1/p' /proc/${pid}/status)`,
    `exec setpriv --reuid "$1" --regid "$2" --clear-groups sh -c '${script}'`,
  ].join('; '),
]

const countOpen = (pid: number) => `ls /proc/${pid}/fd | wc -l`
const setLimit = (pid: number, files: string) => `prlimit --pid ${pid} --nofile=${files}:`

const openFiles = (
  _engine: Engine,
  agent: Agent,
  nodes: readonly DockerNode[],
): Pick<Resources, 'limitFds' | 'fds' | 'countRefusedFds' | 'liftFds'> => {
  const refused = new FailedCalls(agent, nodes, 'EMFILE')
  /**
   * Each process's limit before the fault, by pid. A process that started later is reset to the holder container's
   * limit.
   */
  const before = new Map<number, number>()
  const pidsOf = async (node: DockerNode): Promise<readonly number[]> =>
    (await listProcessesInNamespace(agent, await readNodePid(node))).map(({ pid }) => pid)
  /** Runs a script as the owner of a process. A failure is ignored if the process has exited meanwhile. */
  const runUnlessExited = async (pid: number, script: string): Promise<void> => {
    await agent.run(asOwner(pid, script)).catch(async (error: unknown) => {
      if ((await agent.observe(pid)) !== undefined) throw error
    })
  }
  const limit = async (pid: number, spare: number) => {
    before.set(pid, before.get(pid) ?? (await readFileLimits(agent, pid))?.soft ?? 0)
    await runUnlessExited(pid, setLimit(pid, `$(($(${countOpen(pid)}) + ${spare}))`))
  }
  const lift = async (pid: number, defaultLimit: number) => {
    const now = await readFileLimits(agent, pid)
    const wanted = Math.min(before.get(pid) ?? defaultLimit, now?.hard ?? 0)
    if (now !== undefined && now.soft < wanted) await runUnlessExited(pid, setLimit(pid, `${wanted}`))
  }

  return {
    limitFds: async (names, spare) => {
      await refused.watch(names)
      await createNodeRunner(nodes)(names, async (node) =>
        Promise.all((await pidsOf(node)).map((pid) => limit(pid, spare))),
      )
    },
    countRefusedFds: (name) => refused.count(name),
    fds: async (name): Promise<FileUse | undefined> => {
      const pid = await readNodePid(findNode(nodes, name))
      const now = pid > 0 ? await readFileLimits(agent, pid) : undefined
      if (now === undefined) return undefined
      return { open: Number(await agent.run(asOwner(pid, countOpen(pid)))), limit: now.soft }
    },
    liftFds: async () => {
      await Promise.all(
        nodes.map(async (node) => {
          const defaultLimit = (await readFileLimits(agent, node.networkPid))?.soft ?? 0
          await Promise.all((await pidsOf(node)).map((pid) => lift(pid, defaultLimit)))
        }),
      )
      before.clear()
      await refused.stop()
    },
  }
}

/** A process' limits on open files; undefined when it is gone. */
const readFileLimits = async (agent: Agent, pid: number) => {
  const text = await agent.run(['sh', '-c', `cat /proc/${pid}/limits 2>/dev/null || true`])
  const [, soft, hard] = /^Max open files\s+(\d+)\s+(\d+)/m.exec(text) ?? []
  return soft === undefined ? undefined : { soft: Number(soft), hard: Number(hard) }
}
