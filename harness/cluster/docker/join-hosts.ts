/** Joins what each host can do to its own nodes into one capability for the whole cluster. */
import type { Clocks } from '../../plugin/capabilities/clocks.ts'
import type { Disks } from '../../plugin/capabilities/disks.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import type { Resources } from '../../plugin/capabilities/resources.ts'
import { settleAll } from '../../promises.ts'

/**
 * Which hosts get a call, by its first argument. `node`: a name. `nodes`: a list of names, which is split. `setting`: names, or
 * values by name, that replace an earlier setting, so hosts without any get the call too. `all`: it names no nodes.
 */
type Route = 'node' | 'nodes' | 'setting' | 'all'

export interface OnHost<Capability> {
  readonly names: readonly string[]
  readonly capability: Capability
}

type Method = (...args: unknown[]) => Promise<unknown>

const joinHosts =
  <Capability extends object>(routes: Readonly<Record<keyof Capability, Route>>) =>
  (hosts: readonly OnHost<Capability>[]): Capability => {
    if (hosts.length === 1) return hosts[0]!.capability
    // The first host reports an unknown name.
    const hostOf = (name: unknown) =>
      hosts.find(({ names }) => names.includes(`${name}`)) ?? hosts[0]!
    const joined = Object.entries<Route>(routes).map(([method, route]) => {
      const call = ({ capability }: OnHost<Capability>, ...args: unknown[]) =>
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

/** Two hosts may use the same process id. Linux has none above this, so the digits above it can name the host. */
const PIDS = 10_000_000

export const joinProcesses = (hosts: readonly OnHost<Processes>[]): Processes => {
  const numbered = hosts.map(
    ({ names, capability }, nth): OnHost<Processes> => ({
      names,
      capability: {
        ...capability,
        list: async (name) =>
          (await capability.list(name)).map((one) => ({ ...one, pid: one.pid + nth * PIDS })),
        signal: (pids, signal) =>
          capability.signal(
            pids.filter((pid) => Math.floor(pid / PIDS) === nth).map((pid) => pid % PIDS),
            signal,
          ),
      },
    }),
  )
  return joinHosts<Processes>({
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
}
