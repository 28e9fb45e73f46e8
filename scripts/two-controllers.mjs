/**
 * Checks that two controllers in different PID namespaces can share one Docker engine, as CI jobs in containers do. One runs
 * to completion, while the other is repeatedly killed at random moments. The surviving run must be valid, and `schism clean`
 * must eventually remove everything that the killed runs left behind. Needs root.
 *
 *   node scripts/two-controllers.mjs [times]
 */
import { randomInt } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { execa } from 'execa'
import { root } from './setup.mjs'

const times = Number(process.argv[2] ?? 10)
const store = mkdtempSync(join(tmpdir(), 'schism-two-'))
const job = `two-controllers-${process.pid}`

/** Long enough for the start of a cluster, some faults and its removal. */
const LIFE_MS = 15_000
/** How long to wait for the clean-up. schism does not remove a run from another namespace for a minute. */
const PATIENCE_MS = 150_000

const startElsewhere = (...args) =>
  execa(
    'unshare',
    [
      '--pid',
      '--kill-child',
      '--mount-proc',
      process.execPath,
      join(root, 'bin/schism.mjs'),
      ...args,
    ],
    { reject: false, all: true, env: { SCHISM_JOB: job } },
  )

const startRun = (seconds) =>
  startElsewhere(
    ...'test etcd --nodes 3 --workload set --faults pause --rate 5 --quiet'.split(' '),
    ...['--time-limit', String(seconds), '--store', store],
  )

const listLeft = async () => {
  const lists = ['container ls -a', 'network ls', 'volume ls'].map((words) =>
    execa('docker', [...words.split(' '), '-q', '--filter', `label=schism.job=${job}`]),
  )
  return (await Promise.all(lists)).flatMap(({ stdout }) => stdout.split('\n').filter(Boolean))
}

try {
  const survivor = startRun((times * LIFE_MS) / 1000)
  for (let nth = 1; nth <= times; nth++) {
    const victim = startRun(3)
    const afterMs = randomInt(1000, LIFE_MS)
    await Promise.race([sleep(afterMs), victim])
    victim.kill('SIGKILL')
    await victim
    console.log(`${nth}/${times}  killed after ${afterMs} ms`)
  }
  const { exitCode, all } = await survivor
  if (exitCode !== 0) throw new Error(`the other run ended with ${exitCode}:\n${all}`)
  for (const end = Date.now() + PATIENCE_MS; (await listLeft()).length > 0; await sleep(5000)) {
    if (Date.now() > end) throw new Error(`left behind: ${(await listLeft()).join(', ')}`)
    await startElsewhere('clean')
  }
  console.log('the other run was valid, and nothing is left')
} finally {
  rmSync(store, { recursive: true })
}
