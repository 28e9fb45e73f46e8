/** What the other jails see of one that is down (`supervisor/network/outages.c`). */
import { milliseconds } from '../../../base/clock.ts'
import type { HalfOpenConnection } from '../../cluster.ts'
import type { Supervisor } from '../supervisor.ts'

/** Implements `RunningCluster.skipKeepalives`. @param names the jails in the order of their indexes */
export const skipKeepalives = async (
  supervisor: Supervisor,
  names: readonly string[],
  beyondMs: number,
  resetsAll = false,
): Promise<readonly HalfOpenConnection[]> => {
  const { lines } = await supervisor.ask('skip_keepalives', { beyond: milliseconds(beyondMs), all: resetsAll })
  return [...lines.matchAll(/(\d+) (\d+)/g)].map(([, node, ns]) => ({
    node: names[Number(node)]!,
    ...(ns !== '0' && { skippedMs: Number(ns) / 1e6 }),
  }))
}
