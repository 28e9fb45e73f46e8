import type { ContainerInspectInfo } from 'dockerode'
import { expect, test } from 'vitest'
import { loadPlugIns } from '../../base/catalog.ts'
import { type PlannedFault, whyCannotInject } from './attached-limits.ts'

const faults = await loadPlugIns('faults')

const planned = (name: string): PlannedFault => {
  const fault = faults.get(name)!
  return {
    ...fault,
    name,
    needs: [...fault.needs, ...(name === 'pause' ? ['freezer' as const] : [])],
  }
}

const container = (name: string, HostConfig: object = {}, networks = ['bridge']) => {
  const Networks = Object.fromEntries(networks.map((one) => [one, { IPAddress: '172.17.0.2' }]))
  const info = { HostConfig, State: { Running: true }, NetworkSettings: { Networks } }
  return { name, info: info as ContainerInspectInfo }
}

const listRefused = (other: ReturnType<typeof container>, active: readonly string[] = []) =>
  [...faults.keys()].filter((name) => whyCannotInject(planned(name), active.map(planned), [container('app'), other]))

const never = listRefused(container('db'))
const links = ['bandwidth', 'corrupt', 'duplicate', 'loss', 'partition', 'reorder', 'reset', 'slow']
const endings = ['crash-loop', 'kill', 'memory', 'restart', 'stop']
const clocks = ['clock-drift', 'clock-jump', 'clock-strobe']

test('plain containers accept all faults that leave their data and versions alone', () => {
  const allowed = [...faults.keys()].filter((name) => !never.includes(name))
  expect(allowed).toEqual([...links, ...endings, ...clocks, 'cpu', 'fds', 'pause'].toSorted())
})

test.each([
  ['--rm', container('db', { AutoRemove: true }), [], endings],
  ['a CPU limit', container('db', { NanoCpus: 1e9 }), [], ['cpu']],
  ['a memory limit', container('db', { Memory: 1e9 }), [], ['memory']],
  ["the host's processes", container('db', { PidMode: 'host' }), [], [...clocks, 'fds', 'pause']],
  ["the host's network", container('db', { NetworkMode: 'host' }, []), [], links],
  ['two networks', container('db', {}, ['bridge', 'back']), [], links],
  ['another network', container('db', {}, ['back']), [], links],
  ['an active partition', container('db'), ['partition'], endings],
  ['an active kill', container('db'), ['kill'], links],
])('an attached container with %s refuses the faults that could not be injected or healed', (_, db, active, more) => {
  expect(listRefused(db, active).filter((name) => !never.includes(name))).toEqual(more)
})
