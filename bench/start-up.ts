/**
 * `npm run bench -- start-up`: times whole commands, and compares them with a bare start of Node. The commands take
 * turns, so that a busy machine slows all of them equally. `checkers.ts` times `schism check`.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formatTable, median } from './measure.ts'

const ROUNDS = 9

interface Case {
  readonly name: string
  readonly argv: readonly string[]
  /** The target time, as a multiple of the time of `node -e 0`. */
  readonly goal?: number
}

const bin = join(import.meta.dirname, '../../bin/schism.mjs')
using folder = mkdtempDisposableSync(join(tmpdir(), 'schism-bench-'))

const simulation = ['raft', '--backend', 'sim', '--seed', '1', '--time-limit', '1']
const cases: readonly Case[] = [
  { name: 'node -e 0', argv: ['-e', '0'] },
  { name: '--help', argv: [bin, '--help'], goal: 4 },
  { name: 'test, simulated second', argv: [bin, 'test', ...simulation, '--store', folder.path] },
]

/** Node does not report the CPU time of a child process, so this uses the shell's `time`. */
const measure = ({ name, argv }: Case) => {
  const script = 'TIMEFORMAT="%R %U %S"; time "$@" >/dev/null 2>&1'
  const { status, stderr } = spawnSync('bash', ['-c', script, '-', process.execPath, ...argv], {
    encoding: 'utf8',
    env: { ...process.env, LC_ALL: 'C' },
  })
  if (status !== 0 && status !== 1) throw new Error(`${name}: exit code ${status}`)
  const [wall, user, system] = stderr.split(' ').map((seconds) => Number(seconds) * 1000)
  return { wall: wall!, cpu: user! + system! }
}

const rounds = Array.from({ length: ROUNDS }, () => cases.map(measure))

const rows = cases.map(({ name, goal }, at) => [
  name,
  ...(['wall', 'cpu'] as const).flatMap((kind) => [
    median(rounds.map((round) => round[at]![kind])),
    median(rounds.map((round) => round[at]![kind] / round[0]![kind])),
  ]),
  goal ?? '',
])
console.log(formatTable(['', 'ms', 'times Node', 'processor ms', 'times Node', 'goal'], rows))
