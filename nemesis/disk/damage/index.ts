/** The faults that change the content of data files. */
import type { FaultFamily } from '../../../harness/index.ts'
import bitflip from './bitflip.ts'
import copyChunk from './copy-chunk.ts'
import snapshotRestore from './snapshot-restore.ts'
import truncate from './truncate.ts'

export default {
  summary: 'damages data files',
  kinds: { bitflip, 'copy-chunk': copyChunk, 'snapshot-restore': snapshotRestore, truncate },
} satisfies FaultFamily
