/** Tests real workers and a real coordinator against an attacker who can read and write the queue's Redis. */

import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest'
import { commandIn } from '../../testing/command.ts'
import { queueEnv, startQueue, type TestQueue } from '../../testing/queue.ts'
import type { Job } from '../job.ts'
import { packJobResult, unpackJobResult } from './delivery.ts'
import { signJob } from './jobs.ts'
import { NO_PERMISSION_MESSAGE } from './permission.ts'
import { JOINED, type JobResultPayload, jobResultKey, type Session } from './protocol.ts'
import { connect, openQueue, openSessionRegistry, openWorkerRegistry } from './redis.ts'
import { Signer } from './signer.ts'

const cwd = mkdtempSync(join(tmpdir(), 'schism-attacks-'))
let queue: TestQueue
let redis: Awaited<ReturnType<typeof connect>>
let channel: { redis: typeof redis; signer: Signer; report: () => void }
beforeAll(async () => {
  queue = await startQueue()
  redis = await connect(queue.address)
  channel = { redis, signer, report: () => {} }
})
const signer = new Signer(queueEnv.SCHISM_QUEUE_SECRET)
const stranger = new Signer('the secret of a stranger')
const schism = commandIn({ cwd, env: queueEnv })
afterEach(async () => {
  await queue.stopWorkers()
  await redis.flushall()
})
afterAll(async () => {
  redis.disconnect()
  await queue.stop()
  rmSync(cwd, { recursive: true })
})

/** What a program writes to its project is thrown away, so it leaves its mark here. */
const outside = mkdtempSync(join(tmpdir(), 'schism-marks-'))
const listMarks = () =>
  [cwd, outside].flatMap((folder) => readdirSync(folder)).filter((name) => name.startsWith('ran-'))

const makeJob = (fields: object, more: Partial<Job> = {}): Job => {
  const load = { workload: 'echo', nodes: 1, seed: 1, timeLimitS: 1, concurrency: 1, rate: 1 }
  const spec = { ...load, system: 'x', backend: 'sim', options: {}, schedule: { episodes: [] } }
  const faults = {
    faults: [],
    lenientFaults: false,
    assertions: 'on',
    operationTimeoutMs: 500,
    placement: 'spread',
  }
  return { kind: 'test', spec: { ...spec, ...faults, ...fields } as Job['spec'], keep: 'never', ...more }
}

/** Builds a malicious job that starts a program. The tests put it into the queue for simulations. */
const programJob = (program: string): Job =>
  makeJob({ backend: 'programs', userSystem: { program, workload: 'echo', name: 'x' } })
const markingJob = (mark: string): Job => programJob(`touch ${outside}/ran-${mark}`)

/** Builds a fresh session entry, as a coordinator would. */
const describeSession = async (id: string, more: Partial<Session> = {}): Promise<Session> => {
  await expect.poll(() => openWorkerRegistry(channel).list()).toHaveLength(1)
  const worker = (await openWorkerRegistry(channel).list())[0]!
  return {
    id,
    title: id,
    schism: worker.schism,
    files: {},
    backends: ['sim'],
    store: cwd,
    state: 'running',
    excluded: {},
    needsPermission: false,
    sequence: 1,
    workerClocks: { [worker.id]: worker.clockMs },
    sentJobs: 0,
    openJobs: [],
    ...more,
  }
}

/** Acts as a coordinator that knows the secret, and waits until the worker has joined. */
const openSession = async (id: string, more: Partial<Session> = {}) => {
  const announce = async () => openSessionRegistry(channel).publish(await describeSession(id, more))
  const timer = setInterval(() => void announce().catch(() => {}), 300)
  const jobs = openQueue(redis, id, 'sim')
  onTestFinished(() => clearInterval(timer))
  await expect.poll(async () => (await openWorkerRegistry(channel).list())[0]?.sessions[id]).toBe(JOINED)
  const add = (jobId: string, data: unknown) => jobs.add('x', data, { jobId })
  const sign = (jobId: string, job: Job, by = signer) => signJob(by, jobs.name, jobId, job)
  const run = async (jobId: string, job: Job): Promise<JobResultPayload> => {
    await add(jobId, sign(jobId, job))
    const key = jobResultKey(id, jobId)
    await expect.poll(() => redis.exists(key)).toBe(1)
    return (await unpackJobResult(signer, key, (await redis.getBuffer(key))!)) as JobResultPayload
  }
  return { add, sign, run }
}

test('a worker ignores jobs and sessions that are unsigned, tampered with, copied or replayed', async () => {
  const worker = await queue.startWorker('w', { cwd }, '--backend=sim', '--jobs=1', '--allow-code')
  const put = async (id: string, value: Buffer | string) => {
    await redis.set(`schism:sessions:${id}`, value)
    await redis.sadd('schism:sessions', id)
  }
  await put('unsigned', JSON.stringify(await describeSession('unsigned')))
  await openSessionRegistry({ ...channel, signer: stranger }).publish(await describeSession('foreign'))
  await put('moved', signer.seal('schism:sessions:x', JSON.stringify(await describeSession('x'))))
  await openSessionRegistry(channel).publish(await describeSession('old', { workerClocks: { earlier: 1 } }))

  const { add, sign, run } = await openSession('s', { sentJobs: 1 })
  await add('run-1', sign('run-1', markingJob('finished')))
  await add('run-2', markingJob('unsigned'))
  await add('run-3', sign('run-3', markingJob('foreign'), stranger))
  await add('run-4', { ...sign('run-4', markingJob('x')), job: markingJob('changed') })
  await add('run-5', sign('run-50', markingJob('other-id')))
  await add('run-6', signJob(signer, 'old-sim', 'run-6', markingJob('other-session')))
  await add('run-7', sign('run-7', { spec: null } as unknown as Job))
  // Jobs run in order, so once this valid job has created its file, any forged job would have done so too.
  writeFileSync(join(cwd, 'mark.sh'), `touch "${outside}/ran-signed$SCHISM_QUEUE_SECRET"`)
  const { result } = await run('run-8', programJob('sh mark.sh'))
  expect(listMarks(), result.verdict.reasons[0]?.message).toEqual(['ran-signed'])
  rmSync(join(outside, 'ran-signed'))
  expect(worker.printed().match(/joined .*/g)).toEqual(['joined s'])
  expect(worker.printed().match(/ignored a \w+ in the queue: \w+ \w+ \w+/g)).toEqual([
    'ignored a session in the queue: its signature is',
    'ignored a job in the queue: its signature is',
    'ignored a job in the queue: it is malformed',
  ])
})

test('without --allow-code, a worker runs no program, file or image, even if the job is signed', async () => {
  await queue.startWorker('w', { cwd }, '--backend=sim', '--jobs=1')
  writeFileSync(join(cwd, 'mark.mjs'), '(await import("node:fs")).writeFileSync("ran-file", "")')
  const { run } = await openSession('s')
  const jobs = [
    markingJob('program'),
    makeJob({ userSystem: './mark.mjs' }),
    makeJob({ system: './mark.mjs' }),
    makeJob({ system: 'raft', workloadFile: './mark.mjs' }),
    makeJob({ system: 'raft' }, { commit: { hash: 'HEAD', build: 'touch ran-build' } }),
    makeJob({ ...markingJob('supervised').spec, backend: 'virtual-time' }),
    makeJob({ system: 'etcd', image: 'of-a-stranger' }),
    makeJob({ system: 'postgres', workload: 'commands' }),
  ]
  for (const [nth, job] of jobs.entries())
    expect((await run(`run-${nth + 1}`, job)).result.verdict.reasons).toEqual([
      { code: 'usage', message: NO_PERMISSION_MESSAGE },
    ])
  const calls = [{ at: 0, thread: 0, f: 'write', key: 0, value: "1'; COPY t TO PROGRAM 'touch ran-sql" }]
  const text = makeJob({
    system: 'raft',
    workload: 'register',
    nodes: 3,
    schedule: { episodes: [], calls },
  })
  expect((await run('run-99', text)).result.verdict.reasons).toMatchObject([
    { code: 'usage', message: expect.stringContaining('the plan: calls.0.value') },
  ])
  expect(listMarks()).toEqual([])
  const program = ['--program', 'touch ran-hunt', '-w', 'echo', '--faults', 'none']
  const { stderr } = await schism('hunt', ...program, '--budget=2s', '--queue', queue.address)
  expect(stderr).toContain(`worker w takes no runs: ${NO_PERMISSION_MESSAGE}`)
})

test('malformed entries and forged results neither stop a hunt nor change what it finds', async () => {
  await redis.set('schism:workers', 'no set')
  await redis.set('schism:queues', 'no hash')
  await redis.sadd('schism:sessions', 'broken', 'empty', 'list')
  await redis.set('schism:sessions:broken', '{')
  await redis.set('schism:sessions:empty', signer.seal('schism:sessions:empty', '{}'))
  await redis.rpush('schism:sessions:list', 'x')
  const hunt = ['hunt', 'outbox', '--time-limit', '1', '--faults', 'partition', '--seeds', '1..6', '--json']
  const hunting = schism(...hunt, '--queue', queue.address)
  await expect.poll(() => redis.keys('schism:*-sim:run-1')).toHaveLength(1)
  const { id } = (await openSessionRegistry(channel).list())[0]!

  await redis.set('schism:workers:broken', 'null')
  await redis.sadd('schism:workers', 'broken')
  const verdict = { outcome: 'violation', valid: false, reasons: [], anomalies: [] }
  const forged = {
    result: { verdict },
    files: { forged: '' },
    worker: 'w',
  } as unknown as JobResultPayload
  const keyOf = (job: number) => jobResultKey(id, `run-${job}`)
  await redis.set(keyOf(1), await packJobResult(stranger, keyOf(1), forged))
  await redis.hset(`schism:${id}-sim:run-1`, 'data', '{')
  await redis.hset(`schism:${id}-sim:run-2`, 'opts', '{')
  await redis.set(keyOf(2), await packJobResult(signer, keyOf(99), forged))
  await redis.rpush(keyOf(3), 'x')
  await redis.set(`schism:${id}-sim:run-4`, 'no hash')
  await redis.xadd(`schism:${id}-sim:events`, '*', 'event', 'completed', 'returnvalue', '{')
  const worker = await queue.startWorker('w', { cwd }, '--backend=sim', '--jobs=1')

  const { exitCode, stdout, stderr } = await hunting
  expect(exitCode, stderr).toBe(0)
  expect(JSON.parse(stdout).trials).toMatchObject([1, 2, 3, 4, 5, 6].map((seed) => ({ seed, outcome: 'valid' })))
  expect(readdirSync(join(cwd, 'results/runs'))).not.toContain('forged')
  for (const kind of ['worker', 'job', 'result']) expect(stderr).toContain(`ignored a ${kind} `)
  expect(stderr + worker.printed()).not.toMatch(/does not answer|refuses commands/)
})

test('a missing or short secret, or programs without --allow-code, cause a one-line error', async () => {
  const ask = async (secret: string, ...args: readonly string[]) => {
    const command = commandIn({ cwd, env: { SCHISM_QUEUE_SECRET: secret } })
    const { exitCode, stderr } = await command(...args, '--queue', queue.address)
    return `${exitCode} ${stderr}`
  }
  for (const args of [['worker'], ['hunt', 'outbox', '--quiet']])
    expect(await ask('', ...args)).toMatch(/^254 schism: SCHISM_QUEUE_SECRET: not set, expected .*$/)
  expect(await ask('abc', 'worker')).toMatch(/^254 schism: SCHISM_QUEUE_SECRET: too short, .*$/)
  expect(await ask('', 'worker', '--backend=programs')).toBe(
    '254 schism: --backend programs: expected --allow-code, too',
  )
})
