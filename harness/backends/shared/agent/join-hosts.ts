/**
 * Combines the capabilities of several hosts into one for the whole cluster, by routing each call to the right hosts.
 */

import { settleAll } from '../../../base/promises.ts'
import type { Clocks } from '../../../plugin/capabilities/clocks.ts'
import type { Disks } from '../../../plugin/capabilities/disks.ts'
import type { Processes } from '../../../plugin/capabilities/processes.ts'
import type { Resources } from '../../../plugin/capabilities/resources.ts'

/**
 * How a call is routed, based on its first argument:
 * - `node`: one name. The call goes to that node's host.
 * - `nodes`: a list of names, which is split by host. Hosts with none of them are skipped.
 * - `setting`: names, or values by name, that replace an earlier setting. Split by host, but every host is called.
 * - `all`: no names. Every host gets the same call.
 */
type Route = 'node' | 'nodes' | 'setting' | 'all'

export interface HostCapability<Capability> {
  readonly names: readonly string[]
  readonly capability: Capability
}

type Method = (...args: unknown[]) => Promise<unknown>

const joinHosts =
  <Capability extends object>(routes: Readonly<Record<keyof Capability, Route>>) =>
  (hosts: readonly HostCapability<Capability>[]): Capability => {
    if (hosts.length === 1) return hosts[0]!.capability
    // An unknown node name goes to the first host, which then reports the error.
    const hostOf = (name: unknown) => hosts.find(({ names }) => names.includes(`${name}`)) ?? hosts[0]!
    const joined = Object.entries<Route>(routes).map(([method, route]) => {
      const call = ({ capability }: HostCapability<Capability>, ...args: unknown[]) =>
        (capability as Record<string, Method>)[method]!(...args)
      const routed: Method = async (first, ...rest) => {
        if (route === 'node') return call(hostOf(first), first, ...rest)
        const calls = hosts.flatMap((host) => {
          if (route === 'all') return [call(host, first, ...rest)]
          const own = Array.isArray(first)
            ? first.filter((name) => hostOf(name) === host)
            : Object.fromEntries(Object.entries(first!).filter(([name]) => hostOf(name) === host))
          return route === 'nodes' && (own as []).length === 0 ? [] : [call(host, own, ...rest)]
        })
        const results = await settleAll(calls)
        return results.every(Array.isArray) ? results.flat() : Object.assign({}, ...results)
      }
      return [method, routed]
    })
    return Object.fromEntries(joined) as Capability
  }

export const joinClocks = joinHosts<Clocks>({
  set: 'setting',
  clear: 'all',
  read: 'setting',
  ask: 'node',
})

export const joinResources = joinHosts<Resources>({
  limitCpu: 'setting',
  limitMemory: 'setting',
  exhaustMemory: 'nodes',
  limitFds: 'nodes',
  cpu: 'node',
  memory: 'node',
  wasOutOfMemory: 'node',
  fds: 'node',
  countRefusedFds: 'node',
  liftCpu: 'all',
  liftMemory: 'all',
  liftFds: 'all',
} as const)

export const joinDisks = joinHosts<Disks>({
  list: 'node',
  read: 'node',
  write: 'node',
  truncate: 'node',
  snapshot: 'node',
  restore: 'node',
  changes: 'node',
  probe: 'node',
  countAffected: 'node',
  findRefusal: 'node',
  writeRate: 'node',
  loseUnsynced: 'nodes',
  fail: 'nodes',
  repair: 'nodes',
  stall: 'nodes',
  fill: 'nodes',
  throttle: 'nodes',
  damaged: 'all',
  release: 'all',
  empty: 'all',
  unthrottle: 'all',
} as const)

/** PIDs can collide across hosts. Linux PIDs are below this number, so the higher digits can encode the host. */
const PIDS = 10_000_000

export const joinProcesses = (hosts: readonly HostCapability<Processes>[]): Processes => {
  const numbered = hosts.map(
    ({ names, capability }, nth): HostCapability<Processes> => ({
      names,
      capability: {
        ...capability,
        list: async (name) => (await capability.list(name)).map((one) => ({ ...one, pid: one.pid + nth * PIDS })),
        signal: (pids, signal) =>
          capability.signal(
            pids.filter((pid) => Math.floor(pid / PIDS) === nth).map((pid) => pid % PIDS),
            signal,
          ),
      },
    }),
  )
  const joined = joinHosts<Omit<Processes, 'unplug' | 'hasFinished' | 'changeAddress' | 'declaredGraceMs'>>({
    kill: 'nodes',
    terminate: 'nodes',
    start: 'nodes',
    pause: 'nodes',
    resume: 'nodes',
    wipe: 'nodes',
    state: 'node',
    list: 'node',
    isWiped: 'node',
    signal: 'all',
  } as const)(numbered)
  return {
    ...joined,
    declaredGraceMs: hosts.reduce((sum, { capability }) => sum + (capability.declaredGraceMs ?? 0), 0),
  }
}
