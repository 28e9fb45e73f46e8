/** A program that speaks Maelstrom's protocol, on any number of nodes. */
import { testsProgram } from '../../../results/contracts/backends.ts'
import { LEVEL_SHARES } from './application.ts'
import type { Kind } from './policy.ts'

export const program: Kind = ({ spec }) =>
  testsProgram(spec) && {
    // Its promises, such as a latency, assume the network of Maelstrom.
    keepsSpeed: true,
    // So nothing else is worth a run before its crash states.
    shareOfLevel: (open, asked) => (open === 1 && asked !== 0 ? Infinity : LEVEL_SHARES[open]),
    // Its rounds begin at once, and cut and kill under load.
    hasLevelZero: false,
    areRoundsLate: false,
    mayBeStateless: true,
    // Its promises, such as the messages for each operation, assume that clients keep calling.
    staysYoung: true,
    // A split brain is visible only with clients on both sides, and a program gets too few runs to rely on luck.
    spreadsClients: true,
    confirmsOn: 'programs',
  }
