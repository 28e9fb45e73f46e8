/**
 * Holds, delays, reorders or corrupts packets in a netfilter queue in the node's namespace, which `queue.pl` serves.
 * That program keeps the settings, so healing needs no state here. It exits when the last kind of shaping is cleared.
 */

import type { Shaping, ShapingCount } from '../../../../plugin/capabilities/traffic.ts'
import { formatPortRange, type PortScope } from '../addresses.ts'
import { buildProgramCommand } from '../programs.ts'
import { listIpAddresses, type NetworkMember, type ShapingPoint } from './places.ts'

export type QueuedShaping = Extract<Shaping, { kind: 'delay' | 'reorder' | 'corrupt' | 'hold' }>

/** Sends a command to the queue of a node. */
export type QueueCommand = (node: NetworkMember, text: string) => Promise<string>

/** Applies one kind of shaping to exactly these links of a node, replacing its earlier links. */
export const setQueue = (
  command: QueueCommand,
  node: NetworkMember,
  points: readonly ShapingPoint[],
  queued: QueuedShaping,
): Promise<string> => command(node, `set ${queued.kind} ${listParameters(queued).join(' ')} ${formatPeers(points)}`)

/** Lets held packets go on, and keeps the rules. */
export const releaseQueue = (command: QueueCommand, node: NetworkMember): Promise<string> =>
  command(node, 'release hold')

export const clearQueue = (command: QueueCommand, node: NetworkMember, kind: QueuedShaping['kind']): Promise<string> =>
  command(node, `clear ${kind}`)

/** Reads the packet counts of a node's `queue.pl`, by direction and address. Empty if `queue.pl` is not running. */
export const readQueueCounts = async (
  command: QueueCommand,
  node: NetworkMember,
  kind: QueuedShaping['kind'],
): Promise<ReadonlyMap<string, Omit<ShapingCount, 'link'>>> => {
  const text = await command(node, 'counts')
  const lines = text.split('\n').map((line) => line.split(' '))
  return new Map(
    lines.flatMap(([of, end = '', packets, touched]) =>
      of === kind ? [[end, { packets: Number(packets), touched: Number(touched) }]] : [],
    ),
  )
}

/** @param holder the process with which the queue ends */
export const buildQueueCommand = (holder: number, text: string, scope?: PortScope): readonly string[] => {
  const ports = scope ? [scope.ports.map((range) => formatPortRange(range, ':')).join(), scope.spared.join()] : []
  return buildProgramCommand('shared/agent/traffic/queue.pl', [holder, text, ...ports])
}

/** The three parameters of a kind of shaping, as `queue.pl` expects them. */
const listParameters = (queued: QueuedShaping): readonly (string | number)[] => {
  switch (queued.kind) {
    case 'delay':
      return [queued.ms, queued.jitterMs, queued.distribution]
    case 'reorder':
      return [queued.percent, queued.gapMs, '-']
    case 'corrupt':
      return [queued.percent, '-', '-']
    case 'hold':
      return ['-', '-', '-']
  }
}

const formatPeers = (points: readonly ShapingPoint[]): string =>
  points
    .flatMap(({ direction, addresses }) => listIpAddresses(addresses).map((address) => `${direction}:${address}`))
    .join(' ')
