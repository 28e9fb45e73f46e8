/** The options of RabbitMQ. */
import type { Options, OptionValues } from '../../harness/index.ts'

export const rabbitOptions = {
  queue: {
    type: 'choice',
    summary: 'type of the queue: a Raft group, or a classic queue with mirrors',
    choices: ['quorum', 'classic'],
    default: 'quorum',
  },
  receive: {
    type: 'choice',
    summary: 'how clients receive messages: one by one (basic.get), or by a short subscription',
    choices: ['get', 'subscribe'],
    default: 'get',
  },
  'partition-handling': {
    type: 'choice',
    summary: 'cluster_partition_handling (the default of RabbitMQ: ignore)',
    choices: ['pause_minority', 'autoheal', 'ignore'],
    default: 'pause_minority',
  },
  'net-ticktime': {
    type: 'integer',
    summary: 'time after which a silent node is considered down (net_ticktime)',
    unit: 's',
    min: 1,
    max: 3600,
    default: 60,
  },
} as const satisfies Options

export type RabbitOptions = OptionValues<typeof rabbitOptions>
