/**
 * `npm run bench -- queue`: tests and times the job queue. First, three workers share 300 runs; halfway through, one
 * worker is killed and Redis restarts. Then the throughput of four workers is compared with `--jobs 2` without a queue.
 * Needs redis-server, and is meant for two cores.
 */
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempDisposableSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { startQueue, startSchism } from '../harness/testing/queue.ts'
import { formatTable, median } from './measure.ts'

const RUNS = 800
const ROUNDS = 5
using folder = mkdtempDisposableSync(join(tmpdir(), 'schism-bench-'))
const spawnOptions = { cwd: folder.path, env: { TMPDIR: join(folder.path, 'tmp') } }
mkdirSync(spawnOptions.env.TMPDIR)
const queue = await startQueue()
const startWorkers = (count: number) =>
  Promise.all(
    Array.from({ length: count }, (_, nth) =>
      queue.startWorker(`w${nth}`, spawnOptions, '--backend', 'sim', '--jobs', '1'),
    ),
  )

/** @returns runs per second, from the start of the command to its end */
const hunt = async (runs: number, ...options: readonly string[]): Promise<number> => {
  const begun = performance.now()
  const args = ['hunt', 'raft', '--seeds', `1..${runs}`, '--json', ...options]
  const { trials } = JSON.parse((await startSchism(args, spawnOptions).child).stdout)
  const seeds = trials.map(({ seed }: { seed: number }) => seed)
  assert.deepEqual(
    seeds,
    Array.from({ length: runs }, (_, nth) => nth + 1),
  )
  return (1000 * runs) / (performance.now() - begun)
}

try {
  const [victim] = await startWorkers(3)
  const hunted = hunt(300, '--queue', queue.address)
  while (!/:run-1[5-9]\d$/m.test(await queue.ask('keys', 'schism:*:run-*'))) await delay(200)
  victim!.child.kill('SIGKILL')
  await queue.restart()
  await hunted
  await queue.stopWorkers()
  assert.deepEqual([await queue.ask('keys', 'schism:*-sim:*'), readdirSync(spawnOptions.env.TMPDIR)], ['', []])
  console.log('300 runs, one worker killed, Redis restarted: 300 results, each once, nothing left')

  await startWorkers(4)
  // Report the first hunt separately, because it includes the warm-up of the workers.
  console.log(`first command of the workers: ${(await hunt(RUNS, '--queue', queue.address)).toFixed(1)} runs/s`)
  const rounds: [alone: number, queued: number, ratio: number][] = []
  for (let nth = 0; nth < ROUNDS; nth++) {
    const alone = await hunt(RUNS, '--jobs', '2')
    const queued = await hunt(RUNS, '--queue', queue.address)
    rounds.push([alone, queued, queued / alone])
  }
  console.log(formatTable(['--jobs 2, runs/s', '4 workers, runs/s', 'ratio'], rounds))
  console.log(`median ratio: ${median(rounds.map(([, , ratio]) => ratio)).toFixed(2)}`)
} finally {
  await queue.stop()
}
