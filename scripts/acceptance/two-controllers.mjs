/**
 * Checks that two controllers in different PID namespaces can share one Docker engine, as CI jobs in containers do. One
 * runs to completion, while the other is repeatedly killed at random moments. The surviving run must be valid, and
 * `schism clean` must eventually remove everything that the killed runs left behind. Needs root.
 *
 *   node scripts/acceptance/two-controllers.mjs [times]
 */
import { randomInt } from 'node:crypto'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { execa } from 'execa'
import { root } from '../setup.mjs'

const times = Number(process.argv[2] ?? 10)
using store = mkdtempDisposableSync(join(tmpdir(), 'schism-two-'))
const job = `two-controllers-${process.pid}`

/** Each victim is killed within this time, which covers cluster start-up, some faults and teardown. */
const MAX_RUN_MS = 15_000
/**
 * How long to retry `schism clean`. It waits a minute before it removes a run that was started in another PID
 * namespace.
 */
const CLEANUP_TIMEOUT_MS = 150_000

const startInNewNamespace = (...args) =>
  execa('unshare', ['--pid', '--kill-child', '--mount-proc', process.execPath, join(root, 'bin/schism.mjs'), ...args], {
    reject: false,
    all: true,
    env: { SCHISM_JOB: job },
  })

const startRun = (seconds) =>
  startInNewNamespace(
    ...'test etcd --nodes 3 --workload set --faults pause --rate 5 --quiet'.split(' '),
    '--time-limit',
    String(seconds),
    '--store',
    store.path,
  )

const listLeftovers = async () => {
  const lists = ['container ls -a', 'network ls', 'volume ls'].map((command) =>
    execa('docker', [...command.split(' '), '-q', '--filter', `label=schism.job=${job}`]),
  )
  return (await Promise.all(lists)).flatMap(({ stdout }) => stdout.split('\n').filter(Boolean))
}

const survivor = startRun((times * MAX_RUN_MS) / 1000)
for (let nth = 1; nth <= times; nth++) {
  const victim = startRun(3)
  const afterMs = randomInt(1000, MAX_RUN_MS)
  await Promise.race([sleep(afterMs), victim])
  victim.kill('SIGKILL')
  await victim
  console.log(`${nth}/${times}  killed after ${afterMs} ms`)
}
const { exitCode, all } = await survivor
if (exitCode !== 0) throw new Error(`the other run ended with ${exitCode}:\n${all}`)
for (const end = Date.now() + CLEANUP_TIMEOUT_MS; (await listLeftovers()).length > 0; await sleep(5000)) {
  if (Date.now() > end) throw new Error(`left behind: ${(await listLeftovers()).join(', ')}`)
  await startInNewNamespace('clean')
}
console.log('the other run was valid, and nothing is left')
