/** Real workers on a real Redis. `npm run bench -- queue` does the same with 300 runs. */
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { execa } from 'execa'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import type { CiRecord } from '../../../results/ci/record.ts'
import { WITHOUT_ISOLATION } from '../../testing/built.ts'
import { commandIn } from '../../testing/command.ts'
import { queueEnv, startQueue, type TestQueue } from '../../testing/queue.ts'
import { findFreePort } from './redis.ts'

const root = join(import.meta.dirname, '../../..')
const cwd = mkdtempSync(join(tmpdir(), 'schism-queue-'))
/** A running program does not see later changes of its project, so it waits for files here. */
const outside = mkdtempSync(join(tmpdir(), 'schism-signs-'))
const makeFolder = (name: string): string => {
  mkdirSync(join(cwd, name), { recursive: true })
  return join(cwd, name)
}
const here = { cwd, env: { TMPDIR: makeFolder('tmp') } }
/** For workers whose runs need not be killed. */
const cheap = { cwd, env: { ...here.env, ...WITHOUT_ISOLATION } }
const SIM = ['--backend', 'sim', '--jobs', '1', '--allow-code']
let queue: TestQueue
/** A second installation of schism, which tests may change. */
const other = makeFolder('other')
beforeAll(async () => {
  queue = await startQueue()
  const filter = (file: string) => !/\/dist\/(node_modules|types)$/.test(file)
  for (const part of ['bin', 'dist', 'package.json'])
    cpSync(join(root, part), join(other, part), { recursive: true, filter })
  symlinkSync(join(root, 'node_modules'), join(other, 'node_modules'))
})
afterEach(() => queue.stopWorkers())
afterAll(async () => {
  await queue.stop()
  rmSync(cwd, { recursive: true })
})
const schism = commandIn({ cwd, env: queueEnv })
const HUNT = ['hunt', 'outbox', '--time-limit', '1', '--rate', '20', '--faults', 'partition,kill', '--json']

test('each run counts once, although a worker is killed and Redis loses everything', async () => {
  const [doomed, survivor] = await Promise.all([
    queue.startWorker('a', here, ...SIM),
    queue.startWorker('b', cheap, ...SIM),
  ])
  const hunt = schism(...HUNT, '--seeds', '1..30', '--queue', queue.address)
  const countDone = async () => (await queue.ask('keys', 'schism:*-sim:run-*')).split('\n').length
  await expect.poll(countDone, { timeout: 120_000 }).toBeGreaterThan(5)
  doomed!.child.kill('SIGKILL')
  await queue.restart()
  const { stdout, stderr, exitCode } = await hunt
  expect(exitCode, stderr).toBe(0)
  expect(stderr).toMatch(/does not answer; waiting for it\n[\s\S]* is back/)
  const { trials } = JSON.parse(stdout)
  expect(trials.map(({ seed }: { seed: number }) => seed)).toEqual(Array.from({ length: 30 }, (_, nth) => nth + 1))
  expect(trials.slice(-3)).toEqual(
    JSON.parse((await schism(...HUNT, '--seeds', '28..30', '--jobs', '1')).stdout).trials,
  )
  // Until a worker has seen the end of the session, it may write keys again. It removes them when it leaves.
  await survivor!.awaitText(/left schism hunt/)
  await queue.stopWorkers()
  await expect.poll(() => queue.ask('keys', 'schism:*-sim:*')).toBe('')
  expect(readdirSync(here.env.TMPDIR)).toEqual([])
})

test('ci gives the same results, files and exit code with a local queue as without one', async () => {
  const run = { system: 'raft', workload: 'register', backend: 'sim', timeLimit: 3, rate: 50 }
  const runs = [run, { ...run, options: { bug: 'RA4' } }]
  writeFileSync(join(cwd, 'ci.json'), JSON.stringify({ runs, again: 1 }))
  const play = async (...more: readonly string[]) => {
    rmSync(join(cwd, 'results'), { recursive: true, force: true })
    const { exitCode, stdout } = await commandIn({ cwd })('ci', 'ci.json', '--json', '--jobs', '1', ...more)
    const cases = (JSON.parse(stdout) as CiRecord).cases.map(({ tookMs: _, ...one }) => {
      const folder = join(cwd, 'results/runs/ci', one.run!)
      const files = readdirSync(folder, { recursive: true }).toSorted()
      return {
        ...one,
        files,
        input: JSON.parse(readFileSync(join(folder, 'verdict.json'), 'utf8')).input,
      }
    })
    // Normalize the run ids and times, and the line breaks that depend on them.
    const text = JSON.stringify(cases).replaceAll(/\d{8}T\d{6}(-raft-register-1-)\w{4}|\d\d:\d\d:\d\d/g, '$1')
    return { exitCode, cases: JSON.parse(text) }
  }
  const alone = await play()
  expect(alone).toMatchObject({
    exitCode: 1,
    cases: [{ result: 'passed' }, { again: { runs: 1 } }],
  })
  expect(await play('--queue')).toEqual(alone)
})

test('workers with a different build, a different file or a full disk are reported, and the others do the work', async () => {
  const [stale, full] = [makeFolder('stale'), makeFolder('full')]
  writeFileSync(join(other, 'dist/systems/reference/raft/more.js'), 'export {}')
  for (const folder of [cwd, stale])
    cpSync(join(root, 'harness/testing/simulated-store.mjs'), join(folder, 'store.mjs'))
  appendFileSync(join(stale, 'store.mjs'), '// an older version')
  const runs = [{ system: './store.mjs', backend: 'sim', timeLimit: 1 }]
  writeFileSync(join(cwd, 'ci.json'), JSON.stringify({ runs }))
  const hasDisk = !(await execa('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'none', full], { reject: false })).failed
  try {
    await Promise.all([
      queue.startWorker('other', { ...cheap, bin: join(other, 'bin/schism.mjs') }, ...SIM),
      queue.startWorker('stale', { ...cheap, cwd: stale }, ...SIM),
      hasDisk && queue.startWorker('full', { cwd, env: { ...cheap.env, TMPDIR: full } }, ...SIM),
    ])
    let printed = ''
    const onStderr = (text: string) => (printed += text)
    const ci = commandIn({ cwd, env: queueEnv, onStderr })('ci', 'ci.json', '--queue', queue.address)
    const awaitText = (pattern: RegExp) => expect.poll(() => printed).toMatch(pattern)
    await awaitText(/worker other takes no runs: it has schism [\d.]+\+\w{8}, expected [\d.]+\+/)
    await awaitText(/worker stale takes no runs: \.\/store.mjs has other content there/)
    if (hasDisk) await awaitText(/worker full takes no runs: \S+ has less than 100 MB free/)
    await awaitText(/waiting for a worker that can run simulations: npx schism worker --queue redis:/)
    const good = await queue.startWorker('good', cheap, ...SIM, '--once')
    expect((await ci).exitCode).toBe(0)
    expect(printed.match(/takes no runs/g)).toHaveLength(hasDisk ? 3 : 2)
    expect((await good.child).stdout).toBe('worker good executed 1 run')
  } finally {
    await queue.stopWorkers()
    if (hasDisk) await execa('umount', [full])
  }
})

test('a worker notices that its schism was built again, but only if the code differs', async () => {
  const file = join(other, 'dist/packed/harness/executor/queue/inputs.js')
  const { readInputs, describeInputMismatch } = await import(/* @vite-ignore */ file)
  const inputs = readInputs([])
  const build = () => appendFileSync(file, '\n')
  build()
  expect(describeInputMismatch(inputs)).toBeUndefined()
  writeFileSync(join(other, 'dist/nemesis/newer.js'), 'export {}')
  build()
  expect(describeInputMismatch(inputs)).toMatch(/changed on the disk/)
})

test('a run that times out is an error, and the next run still executes', async () => {
  // Unlike a simulation, a run in real time waits for its deadline without computing.
  cpSync(join(root, 'examples/program/node.mjs'), join(cwd, 'node.mjs'))
  const system = { program: 'node node.mjs', workload: 'echo' }
  const run = { system, backend: 'programs', nodes: 1, rate: 5 }
  const runs = [
    { ...run, timeLimit: '24h' },
    { ...run, timeLimit: 1 },
  ]
  // Disable retries, because each would wait for the same timeout again.
  writeFileSync(join(cwd, 'ci.json'), JSON.stringify({ runs, retries: 0 }))
  const play = async (seconds: number): Promise<void> => {
    await queue.startWorker('w', here, ...SIM.with(1, 'programs'), '--run-timeout', `${seconds}s`)
    const { exitCode, stdout } = await schism('ci', 'ci.json', '--json', '--queue', queue.address)
    await queue.stopWorkers()
    const [long, short] = (JSON.parse(stdout) as CiRecord).cases
    expect(long).toMatchObject({ result: 'error', says: `worker w: the run did not end within ${seconds}.0 s` })
    expect(exitCode).toBe(253)
    // Both runs have one deadline. On a busy host the short run misses it too, and needs a later one.
    if (short!.says === long!.says && seconds < 50) return play(seconds === 10 ? 55 : 10)
    expect(short!.result, short!.says).toBe('passed')
  }
  await play(10)
})

test('a worker on which every run fails is excluded, and its runs are retried on one that joins later', async () => {
  const broken = makeFolder('broken')
  // The good worker's first run waits for the file `go`, so that the broken one gets the other runs.
  const start = `import { existsSync } from 'node:fs'
    while (existsSync('node.mjs') && !existsSync('${join(outside, 'go')}')) await new Promise((resolve) => setTimeout(resolve, 50))
    await import('./node.mjs')`
  for (const folder of [cwd, broken]) writeFileSync(join(folder, 'start.mjs'), start)
  cpSync(join(root, 'examples/program/node.mjs'), join(cwd, 'node.mjs'))
  const programs = SIM.with(1, 'programs')
  const resumeGood = await queue.pauseWorker(await queue.startWorker('good', cheap, ...programs))
  const failing = await queue.startWorker('broken', { ...cheap, cwd: broken }, ...programs)
  const resumed = failing.awaitText(/^(?!starts).*, seed 1: /m).finally(resumeGood)
  const system = ['--program', 'node start.mjs', '-w', 'echo', '--nodes', '1', '--faults', 'none']
  system.push('--backend', 'programs', '-o', 'init-ms=60000')
  const options = ['--time-limit', '1', '--seeds', '1..3', '--json', '--queue', queue.address]
  const onStderr = (text: string) => text.includes('takes no runs') && writeFileSync(join(outside, 'go'), '')
  const { exitCode, stdout, stderr } = await commandIn({ cwd, env: queueEnv, onStderr })('hunt', ...system, ...options)
  await resumed
  expect(stderr).toMatch(/^schism: worker broken takes no runs: 3 runs failed there \(/)
  expect([exitCode, JSON.parse(stdout).trials.length], stdout).toEqual([0, 3])
})

test('a run that fails on one of two workers after the budget has ended counts as not run', async () => {
  const late = makeFolder('late')
  // Both workers wait for the file, so each has one run when the budget ends. Only one has `node.mjs`.
  const start = `import { existsSync } from 'node:fs'
    while (!existsSync('${join(outside, 'over')}')) await new Promise((resolve) => setTimeout(resolve, 50))
    await import('./node.mjs')`
  for (const folder of [cwd, late]) writeFileSync(join(folder, 'wait.mjs'), start)
  cpSync(join(root, 'examples/program/node.mjs'), join(cwd, 'node.mjs'))
  const programs = SIM.with(1, 'programs')
  const [failing] = await Promise.all([
    queue.startWorker('late', { ...cheap, cwd: late }, ...programs),
    queue.startWorker('good', cheap, ...programs),
  ])
  const budgetMs = 5000
  const words = `-w echo --nodes 1 --faults none --backend programs -o init-ms=60000 --time-limit 1 --budget ${budgetMs}ms`
  const hunt = schism('hunt', '--program', 'node wait.mjs', ...words.split(' '), '--json', '--queue', queue.address)
  // On a busy host, the budget may end before the worker gets a run.
  await Promise.race([failing!.awaitText(/^starts /m).catch(() => {}), delay(6 * budgetMs, undefined, { ref: false })])
  await delay(budgetMs)
  writeFileSync(join(outside, 'over'), '')
  const { exitCode, stdout } = await hunt
  expect([0, 2], stdout).toContain(exitCode)
})

test('without a worker, the budget still ends a hunt', async () => {
  const { exitCode, stdout } = await schism(...HUNT, '--budget', '1s', '--queue', queue.address)
  expect([exitCode, JSON.parse(stdout).trials]).toEqual([2, []])
  const inContainers = ['hunt', 'etcd', '--backend', 'docker', '--budget', '1s']
  expect((await schism(...inContainers, '--queue', queue.address)).exitCode).toBe(253)
})

test('an address that is not Redis causes a one-line error that hides the password', async () => {
  const port = await findFreePort()
  const hunt = async (address: string) => {
    const { exitCode, stderr } = await schism(...HUNT, '--queue', address)
    return `${exitCode} ${stderr}`
  }
  const place = `schism: --queue redis://:…@127.0.0.1:${port}`
  expect(await hunt('amqp://host')).toMatch(/^254 schism: --queue amqp:\/\/host: expected redis:[^\n]*$/)
  expect(await hunt(`redis://:secret@127.0.0.1:${port}`)).toContain(`253 ${place}: no Redis answers there`)
  const web = createServer().listen(port, '127.0.0.1')
  expect(await hunt(`redis://:secret@127.0.0.1:${port}`)).toBe(
    `254 ${place}: expected Redis or Valkey, but another kind of server answers`,
  )
  web.close()
})
