/**
 * `npm run bench -- start-up [FOLDER]`: times whole commands, and compares them with a bare start of Node. FOLDER
 * contains Porcupine's etcd logs (default: those in the corpus). The commands take turns, so that a busy machine slows
 * all of them equally.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, readdirSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formatTable, median, writeLines } from './measure.ts'

const ROUNDS = 9

interface Case {
  readonly name: string
  readonly argv: readonly string[]
  /** The target time, as a multiple of the time of `node -e 0`. */
  readonly goal?: number
}

const bin = join(import.meta.dirname, '../../bin/schism.mjs')
using folder = mkdtempDisposableSync(join(tmpdir(), 'schism-bench-'))

const writeSmallHistory = (): string => {
  const path = join(folder.path, 'small.jsonl')
  writeLines(path, (write) => {
    for (let value = 0; value < 25; value++)
      for (const f of ['write', 'read'])
        for (const type of ['invoke', 'ok']) write(JSON.stringify({ process: 0, type, f, value }))
  })
  return path
}

const listEtcdCases = (from: string): readonly Case[] => {
  const logs = readdirSync(from)
    .map((name) => join(from, name))
    .filter((path) => path.endsWith('.log') && statSync(path).size > 0)
  const name = `check, ${logs.length} etcd logs`
  const verdicts = [bin, 'check', '--model', 'cas-register', '--json', ...logs]
  return [
    { name: `${name}, verdicts and proofs`, argv: verdicts, goal: 5 },
    { name: `${name}, reports with all levels`, argv: [bin, 'check', ...logs] },
  ]
}

const simulation = ['raft', '--backend', 'sim', '--seed', '1', '--time-limit', '1']
const etcd = process.argv[3] ?? join(import.meta.dirname, '../../corpus/histories/porcupine/jepsen-etcd')
const cases: readonly Case[] = [
  { name: 'node -e 0', argv: ['-e', '0'] },
  { name: '--help', argv: [bin, '--help'], goal: 4 },
  { name: 'check, one small history', argv: [bin, 'check', writeSmallHistory()], goal: 4 },
  ...listEtcdCases(etcd),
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
