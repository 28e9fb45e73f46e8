/** A program on a single node. If it keeps keys, nothing but its disk can make its writes durable. */
import { testsProgram } from '../../../results/contracts/backends.ts'
import type { Kind } from './policy.ts'

export const storageEngine: Kind = ({ spec, plan }) =>
  testsProgram(spec) &&
  spec.nodes === 1 && {
    areRoundsLate: true,
    // Values must not repeat, so the calls after a recovery come from the end of the sample.
    reserveS: 0.4,
    triesCrashStates: plan?.checkpoint !== undefined,
    readsDamagedFiles: true,
  }
