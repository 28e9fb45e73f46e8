/**
 * Kills the controller with SIGKILL at random moments of a run. Then verifies that `schism clean` removes every
 * container, network and volume, and that `schism check` can still check the history.
 *
 *   node scripts/suite/kill-controller.mjs [times]
 */
import { spawn, spawnSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { existsSync, mkdtempDisposableSync, readdirSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { root } from '../setup.mjs'

const times = Number(process.argv[2] ?? 20)
const schism = join(root, 'bin', 'schism.mjs')
using store = mkdtempDisposableSync(join(tmpdir(), 'schism-kill-'))

/** The maximum duration of a run: set-up, 15 s of faults, recovery and teardown. */
const MAX_RUN_MS = 35_000

const runSchism = (...args) => spawnSync(process.execPath, [schism, ...args], { encoding: 'utf8', timeout: 120_000 })

/** The containers, networks and volumes that still have the run's label. */
const listLeftovers = (run) =>
  ['container', 'network', 'volume'].flatMap((kind) => {
    const all = kind === 'container' ? ['-a'] : []
    const { stdout } = spawnSync('docker', [kind, 'ls', ...all, '-q', '--filter', `label=schism.run=${run}`], {
      encoding: 'utf8',
    })
    return stdout.split('\n').filter((line) => line !== '')
  })

const killOneRun = async (nth) => {
  const before = new Set(readdirSync(store.path))
  const after = randomInt(200, MAX_RUN_MS)
  const controller = spawn(
    process.execPath,
    [schism, 'test', 'redis-sentinel', '--workload', 'set', '--faults', 'partition,kill,pause'].concat([
      '--time-limit',
      '15',
      '--seed',
      String(nth),
      '--store',
      store.path,
      '--quiet',
    ]),
    { stdio: 'ignore' },
  )
  const ended = new Promise((resolve) => controller.once('exit', resolve))
  await Promise.race([sleep(after), ended])
  controller.kill('SIGKILL')
  await ended
  const run = readdirSync(store.path).find((name) => name !== 'latest' && !before.has(name))
  const cleaned = runSchism('clean')
  if (cleaned.status !== 0) throw new Error(`clean exited with ${cleaned.status}: ${cleaned.stderr}`)
  if (run === undefined) return `killed after ${after} ms, before the run began`
  const rest = listLeftovers(run)
  if (rest.length > 0) throw new Error(`${run}: left behind: ${rest.join(', ')}`)
  if (!existsSync(join(store.path, run, 'run.json'))) return `killed after ${after} ms, before the plan`
  const checked = runSchism('check', join(store.path, run))
  if (![0, 1, 2].includes(checked.status))
    throw new Error(`${run}: check exited with ${checked.status}: ${checked.stderr}`)
  const { size } = statSync(join(store.path, run, 'history.jsonl'))
  return `killed after ${after} ms: ${size} bytes of history judged (exit ${checked.status}), nothing left`
}

// Build the images first. That takes longer than a run, so the first kills would otherwise all hit the build.
runSchism('test', 'redis-sentinel', '--time-limit', '1', '--quiet', '--store', store.path)
for (let nth = 1; nth <= times; nth++) console.log(`${nth}/${times}  ${await killOneRun(nth)}`)
console.log(`killed ${times} controllers: nothing left behind, every history judged`)
