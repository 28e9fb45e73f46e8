/**
 * Finds leftovers of faults in the kernel's network tables, cgroups, processes, mounts and clocks of every node. Two
 * readings of an idle cluster are equal, so any difference is an effect that a fault did not undo.
 */
import type { RunningCluster } from '../../../backends/cluster.ts'
import { runCommand } from '../../../backends/docker/channel.ts'
import type { Engine } from '../../../backends/shared/engine/engine.ts'
import { labelKeys } from '../../../backends/shared/engine/labels.ts'

/** Name of a check → the lines that it found. */
export type Traces = Readonly<Record<string, readonly string[]>>

export interface ClusterUnderTest {
  readonly engine: Engine
  readonly cluster: RunningCluster
  readonly runId: string
}

export const readFaultTraces = async ({ engine, cluster, runId }: ClusterUnderTest): Promise<Traces> => {
  const agent = `schism-${runId}-agent`
  const pidOf = async (container: string): Promise<number> => (await engine.getContainer(container).inspect()).State.Pid
  const found: Record<string, readonly string[]> = {}
  const note = async (what: string, argv: readonly string[]): Promise<void> => {
    const { output, errors } = await runCommand(engine, agent, argv)
    found[what] = linesOf(output + errors)
  }
  await Promise.all(
    cluster.nodes.map(async ({ name }) => {
      const container = `schism-${runId}-${name}`
      const net = ['nsenter', '-t', String(await pidOf(`${container}-net`)), '-n', '--']
      const pid = String(await pidOf(container))
      await note(`${name}: rules`, [...net, 'nft', '-s', 'list', 'ruleset'])
      await note(`${name}: queueing disciplines`, [...net, 'sh', '-c', 'tc qdisc; tc filter'])
      await note(`${name}: processes`, ['sh', '-c', statesOf, 'sh', pid])
      await note(`${name}: limits`, ['sh', '-c', limitsOf, 'sh', pid])
      await note(`${name}: data folder`, ['sh', '-c', 'grep -c . /proc/$0/mountinfo', pid])
      found[`${name}: container`] = await limitsOfContainer(engine, container)
    }),
  )
  await note('processes of the agent', ['sh', '-c', ownProcesses])
  await note('mounts of the agent', ['sh', '-c', 'sed "s/.* - //" /proc/self/mountinfo | sort'])
  found['wrong clocks'] = await wrongClocks(cluster)
  found.containers = await containersOf(engine, runId)
  return found
}

/** Lines that appear in only one of the two readings. */
export const diffTraces = (before: Traces, after: Traces): readonly string[] =>
  Object.entries(after).flatMap(([what, lines]) => {
    const known = before[what] ?? []
    const more = lines.filter((line) => !known.includes(line)).map((line) => `+ ${line}`)
    const fewer = known.filter((line) => !lines.includes(line)).map((line) => `- ${line}`)
    return [...more, ...fewer].map((line) => `${what}: ${line}`)
  })

/**
 * Splits output into lines. Values of a terabyte or more become `none`, because that is how kernels report "no limit".
 */
const linesOf = (text: string): readonly string[] =>
  text
    .split('\n')
    .map((line) => line.trim().replace(/\d{13,}$|(?<=^memory\.max )max$/, 'none'))
    .filter((line) => line !== '')

/** Reports stopped or traced processes and frozen cgroups. */
const statesOf = `
ns=$(readlink /proc/$1/ns/pid)
for p in /proc/[0-9]*; do
  [ "$(readlink $p/ns/pid 2>/dev/null)" = "$ns" ] || continue
  sed -n 's/^State:[[:space:]]*\\([TtD]\\).*/stopped/p; s/^TracerPid:[[:space:]]*[1-9].*/traced/p' $p/status 2>/dev/null
done | grep -v '^$' | sort | uniq
cg=$(sed -n 's/^[0-9]*:freezer://p' /proc/$1/cgroup)
cat "/host/cgroup/freezer$cg/freezer.state" 2>/dev/null ||
  grep frozen "/host/cgroup$(sed -n 's/^0:://p' /proc/$1/cgroup)/cgroup.events" 2>/dev/null || true`

/**
 * Limits of a process and of its cgroups, for both cgroup versions. Go raises its soft limit of open files to the hard
 * one or to one less, depending on its version, so these two count as equal.
 */
const limitsOf = `
grep 'open files' /proc/$1/limits | { read -r _ _ _ soft hard _; echo "open files $((soft + 1 == hard ? hard : soft)) $hard"; }
for pair in cpu:cpu.cfs_quota_us memory:memory.limit_in_bytes blkio:blkio.throttle.write_bps_device blkio:blkio.throttle.read_bps_device; do
  kind=\${pair%%:*}; file=\${pair#*:}
  cg=$(sed -n "s/^[0-9]*:\\([a-z_,]*,\\)*$kind\\(,[a-z_,]*\\)*://p" /proc/$1/cgroup)
  for f in /host/cgroup/$kind$cg/$file /host/cgroup/*$kind*$cg/$file; do
    [ -f "$f" ] && { echo "$file $(cat "$f")"; break; }
  done
done
cg=$(sed -n 's/^0:://p' /proc/$1/cgroup)
for file in cpu.max memory.max io.max; do
  [ -f "/host/cgroup$cg/$file" ] && echo "$file $(cat "/host/cgroup$cg/$file")"
done; true`

/** All processes in the agent's container except its main loop and this script. */
const ownProcesses = `
own=$(readlink /proc/self/ns/mnt)
for p in /proc/[0-9]*; do
  [ "$(readlink $p/ns/mnt 2>/dev/null)" = "$own" ] || continue
  tr '\\0\\n' '  ' < $p/cmdline 2>/dev/null | cut -c1-60; echo
done | grep -vE '^(sh|cut|tr|grep|sort|readlink|sed|uniq|wc)( |$)|^$' | sort | uniq`

/** Docker's record of a container's limits, which it would reapply at every start. */
const limitsOfContainer = async (engine: Engine, name: string): Promise<readonly string[]> => {
  const { HostConfig, State } = await engine.getContainer(name).inspect()
  const { Memory, NanoCpus, CpuQuota } = HostConfig
  return [
    `paused ${State.Paused}`,
    `running ${State.Running}`,
    `memory ${(Memory ?? 0) < 2 ** 40 ? (Memory ?? 0) : 0}`,
    `cpus ${NanoCpus || 0}`,
    `quota ${Math.max(0, CpuQuota || 0)}`,
  ]
}

/** A clock with a larger offset was not restored; ms. */
const MAX_CLOCK_OFFSET_MS = 50

const wrongClocks = async (cluster: RunningCluster): Promise<readonly string[]> => {
  const readings = (await cluster.clocks?.read(cluster.nodes.map(({ name }) => name))) ?? {}
  return Object.entries(readings).flatMap(([node, all]) =>
    all
      .filter(({ offsetMs }) => Math.abs(offsetMs) > MAX_CLOCK_OFFSET_MS)
      .map(({ process, offsetMs }) => `${node}: ${process} ${Math.round(offsetMs)} ms`),
  )
}

/** A change of version keeps the stopped container for its log, until the cluster is removed. */
const containersOf = async (engine: Engine, runId: string): Promise<readonly string[]> => {
  const filters = JSON.stringify({ label: [`${labelKeys.run}=${runId}`] })
  const list = await engine.listContainers({ all: true, filters })
  const isReplaced = (name: string, state: string): boolean => state === 'exited' && /-before-\d+$/.test(name)
  return list.flatMap(({ Names: [name = ''], State }) => (isReplaced(name, State) ? [] : name)).toSorted()
}
