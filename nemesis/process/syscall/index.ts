/** The faults that act at one chosen system call. */
import type { FaultFamily } from '../../../harness/index.ts'
import crash from './crash.ts'
import error from './error.ts'
import hold from './hold.ts'

export default {
  summary: 'acts at a node’s n-th system call; only on virtual time',
  kinds: { crash, error, hold },
} satisfies FaultFamily
