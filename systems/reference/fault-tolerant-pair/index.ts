/**
 * Fault-tolerant virtual machines: two hosts and a shared storage.
 * Source: Scales et al., "The Design of a Practical System for Fault-Tolerant Virtual Machines", 2010. Read `host.ts`
 * first.
 */

import type { Cluster } from '../../../harness/index.ts'
import { askStatuses, findLeaders, openRegisterWithLocalReads, openSet } from '../shared/client.ts'
import { openLock } from '../shared/lock-client.ts'
import { defineReferenceSystem, namesWithRole, snapshotOption, toLogOptions } from '../shared/system.ts'
import { batchOption } from '../shared/tuning.ts'
import { bugs } from './bugs.ts'
import { Host } from './host.ts'
import { SharedStorage } from './shared-storage.ts'

const claim = {
  model: 'linearizable',
  says:
    '"no externally visible state or data is lost" when the primary fails: output rule and test-and-set ' +
    '(Scales, Nelson, Venkitachalam 2010, section 2)',
} as const

const ready = async (cluster: Cluster): Promise<void> => {
  const hosts = (await askStatuses(cluster)).filter(({ role }) => role !== undefined)
  const unready = hosts.filter((host) => host.isReady !== true).map(({ role }) => String(role))
  if (unready.length > 0) throw new Error(`not ready: ${unready.join(', ')}`)
}

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'fault-tolerant virtual machines: a backup replays the inputs of the primary',
  sizes: { default: 3, allowed: [3] },
  options: { 'snapshot-after': snapshotOption(5, 20, 100), batch: batchOption(64, 4) },
  members: () => [
    { name: 's1', role: 'shared-storage', serves: false },
    { name: 'n1', role: 'host', serves: true },
    { name: 'n2', role: 'host', serves: true },
  ],
  program: (world, options, { name, role }, peers) => {
    if (role === 'shared-storage') return new SharedStorage(world, options.bug)
    const hosts = namesWithRole(peers, 'host')
    return new Host(world, {
      ...toLogOptions(options),
      otherHost: hosts.find((host) => host !== name)!,
      sharedStorage: namesWithRole(peers, 'shared-storage')[0]!,
      first: { pair: 1, role: name === hosts[0] ? 'primary' : 'backup' },
    })
  },
  ready,
  primaries: findLeaders,
  clients: { register: openRegisterWithLocalReads, set: openSet, lock: openLock },
  claims: () => ({ register: claim, set: claim, lock: claim }),
})
