/** The level of isolation that a system's claim about single operations or about transactions comes to. */
import { isolationLevels, levelNamed } from './lattice.ts'

/** Claims about single operations, as said of transactions. */
const transactional: Readonly<Record<string, string>> = {
  linearizable: 'strict-serializable',
  sequential: 'strong-session-serializable',
}

/** The option by which a workload lets the level be chosen that its history is judged at. */
export const levelOption = (usual: string) =>
  ({
    type: 'choice',
    summary: 'the level of isolation that is judged; claimed: what the system promises',
    choices: ['claimed', ...isolationLevels],
    default: usual,
  }) as const

/** The level that the value of this option asks for: `claimed` is what the system promises. */
export const chosenLevel = (option: string, claimed: string): string =>
  option === 'claimed' ? promisedLevel(claimed) : option

/** A level of the lattice; the weakest where transactions are promised nothing. */
export const promisedLevel = (claimed: string): string =>
  levelNamed(transactional[claimed] ?? claimed) ?? 'read-uncommitted'
