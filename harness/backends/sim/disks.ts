/**
 * Faults of simulated disks. A simulated disk stores values and logs instead of files, so file corruption is not
 * supported.
 */

import { EnvironmentError } from '../../base/errors.ts'
import type { Disks } from '../../plugin/capabilities/disks.ts'
import type { Random } from '../../plugin/random.ts'
import { findNode } from '../cluster.ts'
import type { SimNode } from './node.ts'

/** The write rate of an unthrottled disk. */
const DEFAULT_BYTES_PER_S = 50e6

export const createSimDisks = (nodes: ReadonlyMap<string, SimNode>, random: Random): Disks => {
  const all = [...nodes.values()]
  const find = (name: string): SimNode => findNode(all, name)
  const onEach = (change: (node: SimNode) => void) => async (names: readonly string[]) =>
    names.map(find).forEach(change)
  const setError = (error: SimNode['diskError']) =>
    onEach((node) => {
      node.diskError = error
      node.affected.refused = 0
    })
  const noFiles = async (): Promise<never> => {
    throw new EnvironmentError('a simulated disk has no files')
  }
  return {
    list: noFiles,
    read: noFiles,
    write: noFiles,
    truncate: noFiles,
    snapshot: noFiles,
    restore: noFiles,
    changes: noFiles,
    damaged: async () => [],
    countAffected: async (name, how) => find(name).affected[how],
    probe: async (name) => find(name).diskError ?? (find(name).isStalled ? 'waits' : 'written'),
    loseUnsynced: async (names) =>
      names.map((name) => {
        const writesBack = find(name).disk.loseUnsynced(random)
        return {
          node: name,
          lostUnsynced: true,
          keptSynced: true,
          filesBack: 0,
          bytesBack: 0,
          writesBack,
        }
      }),
    fail: setError('EIO'),
    repair: setError(undefined),
    stall: onEach((node) => {
      node.isStalled = true
      node.affected.refused = 0
    }),
    release: async () => {
      for (const node of all) node.release()
    },
    fill: setError('ENOSPC'),
    empty: async () => {
      for (const node of all) if (node.diskError === 'ENOSPC') node.diskError = undefined
    },
    throttle: async (names, bytesPerSecond) => {
      for (const name of names) find(name).slowness = Math.max(1, DEFAULT_BYTES_PER_S / bytesPerSecond)
    },
    unthrottle: async () => {
      for (const node of all) node.slowness = 1
    },
    writeRate: async (name) => DEFAULT_BYTES_PER_S / find(name).slowness,
  }
}
