/**
 * The Google File System: one master, and chunkservers.
 * Source: Ghemawat et al., "The Google File System", 2003. Read `client.ts` first.
 */
import { findLeaders, requireLeaders } from '../shared/client.ts'
import { defineReferenceSystem, servers, snapshotOption, toLogOptions } from '../shared/system.ts'
import { leaseOption } from '../shared/tuning.ts'
import { bugs } from './bugs.ts'
import { isStrict, LEASE_MS, MASTER } from './chunks.ts'
import { Chunkserver } from './chunkserver.ts'
import { GfsClient } from './client.ts'
import { Master } from './master.ts'

const paper = {
  model: 'at-least-once',
  says: 'a record is "appended atomically at least once", and regions are defined or consistent as in table 1 (Ghemawat and others 2003)',
} as const
const strict = {
  model: 'linearizable',
  says: 'a record is appended once, and every read sees all acknowledged mutations',
} as const

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'Google File System: chunks with versions and leases, atomic record append',
  // No disk may be lost, because a chunk may have only one up-to-date replica.
  spareDisks: 0,
  sizes: { default: 5, allowed: [4, 5] },
  options: {
    variant: {
      type: 'choice',
      summary:
        'paper; or strict, with duplicate detection, two-phase writes and all reads through the primary; a bug chooses its own',
      choices: ['paper', 'strict'],
      default: 'paper',
      drawn: ['paper', 'strict'],
    },
    'snapshot-after': snapshotOption(2, 20),
    'lease-ms': leaseOption(LEASE_MS, 200),
  },
  members: (nodes) => [{ name: MASTER, role: 'manager', serves: false }, ...servers(nodes - 1)],
  program: (world, options, { role }) =>
    new (role === 'manager' ? Master : Chunkserver)(world, {
      ...toLogOptions(options),
      leaseMs: options['lease-ms'],
    }),
  ready: requireLeaders(1),
  primaries: findLeaders,
  clients: { file: async (context) => new GfsClient(context) },
  claims: (options) => ({ file: isStrict(options) ? strict : paper }),
})
