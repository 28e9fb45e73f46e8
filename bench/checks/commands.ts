/** The commands beside `check` that `bench/speed.ts` times. */
import { join } from 'node:path'
import { pathInPackage } from '../../harness/base/version.ts'

export interface Command {
  readonly name: string
  /** The name of the same command with a tenth of the work. */
  readonly smaller?: string
  /** What follows `schism`. */
  readonly words: readonly string[]
  /** Set if it builds an image or the supervisor on its first use. */
  readonly needsCache?: true
}

const SIMULATION = 'raft --backend sim --workload register --faults partition --rate 100'.split(' ')
const VIRTUAL_TIME = '--backend virtual-time --faults none --seed 1'.split(' ')
const PROGRAM = ['--program', pathInPackage('examples/program/node.py'), ...'-w broadcast --nodes 3'.split(' ')]
const REDIS = ['--compose', pathInPackage('examples/compose/docker-compose.yml'), '--client', 'redis', '-w', 'register']

/** Each command gets the size 1 or 10. Those that read a run take the one that the first has stored. */
const kinds: Readonly<Record<string, (size: number) => readonly (string | number)[]>> = {
  'simulated test': (size) => ['test', ...SIMULATION, '--seed', 1, '--time-limit', 5 * size],
  replay: () => ['replay', 'latest'],
  show: () => ['show', 'latest'],
  convert: () => ['convert', 'latest', '--to', 'edn'],
  'simulated hunt': (size) => ['hunt', ...SIMULATION, '--time-limit', 5, '--jobs', 1, '--seeds', `1..${2 * size}`],
  'program on virtual time': (size) => ['test', ...PROGRAM, ...VIRTUAL_TIME, '--rate', 20, '--time-limit', 3 * size],
  'Redis on virtual time': (size) => ['test', ...REDIS, ...VIRTUAL_TIME, '--rate', 500, '--time-limit', size],
}

/** @param folder where to store the runs */
export const listCommands = (folder: string): readonly Command[] => [
  { name: '--help', words: ['--help'] },
  { name: 'list', words: ['list'] },
  ...[1, 10].flatMap((size) =>
    Object.entries(kinds).map(
      ([kind, toWords]): Command => ({
        name: `${kind}, ${size}×`,
        ...(size > 1 && { smaller: `${kind}, 1×` }),
        ...(size === 1 && kind.endsWith('virtual time') && { needsCache: true }),
        words: [...toWords(size).map(String), '--store', join(folder, `runs-${size}`)],
      }),
    ),
  ),
]
