/** The faults that use the system’s own procedure for changing its members. */
import type { FaultFamily } from '../../../harness/index.ts'
import grow from './grow.ts'
import replace from './replace.ts'
import rivalChanges from './rival-changes.ts'
import shrink from './shrink.ts'

export default {
  summary: 'changes the members of the running cluster',
  kinds: { grow, replace, 'rival-changes': rivalChanges, shrink },
} satisfies FaultFamily
