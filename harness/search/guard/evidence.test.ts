import { expect, test } from 'vitest'
import { testExcuse } from '../../../checkers/testing/excuses.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { random } from '../../base/random.ts'
import type { Job } from '../../executor/job.ts'
import { planRun } from '../../run/plan.ts'
import { loadSystem } from '../../targets/resolve.ts'
import { drawRun } from '../hunt/draw.ts'
import { findViolation } from '../minimize/violation.ts'
import { CALL, describeFaults, hunt, openWorker, target } from '../testing/worker.ts'
import { type CheckOptions, checkFinding, type FindingCheck } from './check.ts'
import { countVariantsNeeded, measureVariants } from './evidence.ts'
import { executeExactPlan } from './known.ts'
import type { PlannedFinding } from './plan.ts'
import { listRelatives } from './relatives.ts'

const { catalog } = target
const MANY_LOSSES: PlannedEpisode = {
  at: 0.05,
  for: 0.1,
  fault: 'request:lose',
  plan: { from: 'worker', to: 'postgres', request: 'CHARGE', times: 12 },
}
const ALWAYS = { violations: 4, runs: 4 }

const find = (episodes = [MANY_LOSSES], more: Partial<RunRecord> = {}, calls = [CALL]): PlannedFinding => {
  const run = planRun({ ...drawRun(hunt, 1, catalog), timeLimitS: 1, schedule: { episodes, calls }, ...more }, catalog)
  return { run, target, episodes, rule: { checker: 'once', type: 'duplicated' } }
}

/** A worker that charges twice in the runs that `shows` selects. */
const open = (shows: (run: RunRecord) => unknown, requests = ['CHARGE', 'FEE']): CheckOptions => {
  const run = (job: Job, signal: AbortSignal) => {
    const spec = job.spec as RunRecord
    return openWorker({ requests, repeats: shows(spec) ? { [describeFaults(spec)]: 'CHARGE' } : {} }).executor.run(
      job,
      signal,
    )
  }
  return { ...openWorker({ requests }), executor: { backlog: () => 1, run } }
}

const fixed = open(() => false)
const check = async (finding: PlannedFinding, options = fixed): Promise<FindingCheck> =>
  checkFinding(finding, await executeExactPlan(finding, options), options)
const toExitCode = ({ state }: FindingCheck): number => ({ fixed: 0, gone: 0, unknown: 2 })[state as string] ?? 1
const has = ({ schedule }: RunRecord, fault: string, text = ''): boolean =>
  schedule.episodes.some((one) => one.fault === fault && JSON.stringify(one.plan).includes(text))
const hasManyLosses = (run: RunRecord): boolean => has(run, 'request:lose', 'times')

const measure = async ({ run }: PlannedFinding, options: CheckOptions) => {
  const { anomaly } = findViolation(await executeExactPlan(find(), open(hasManyLosses)))!
  return measureVariants({ run, anomaly }, { ...options, catalog, isOver: () => false })
}

test('a measurement ends with its fourth violation, or after its last try', async () => {
  expect(
    await measure(
      find(),
      open(({ seed }) => seed % 5 === 1),
    ),
  ).toEqual({ violations: 4, runs: 20 })
  expect(
    await measure(
      find(),
      open(({ seed }) => seed === 1),
    ),
  ).toEqual({ violations: 0, runs: 48 })
})

test.each([0.02, 0.1, 0.3, 0.6, 0.9])(
  'a bug that a share of %d of the variants show passes at most 1 in 100',
  (share) => {
    const [{ run }, chance, trials] = [find(), random(1), 20_000]
    let passes = 0
    for (let trial = 0; trial < trials; trial++) {
      const measured = { violations: 0, runs: 0 }
      for (; measured.violations < 4 && measured.runs < 48; measured.runs++)
        measured.violations += Number(chance.float() < share)
      const needed = countVariantsNeeded(run, measured, 1)
      if (typeof needed === 'number') passes += (1 - share) ** needed
    }
    expect(passes / trials).toBeLessThanOrEqual(0.01)
  },
)

test('a finding passes with as many clean variants as its measurement asks for, and a hunt', async () => {
  const { state, says, result } = await check({ ...find(), measured: { violations: 4, runs: 20 } })
  expect([state, result.verdict.excuses]).toMatchObject(['gone', [{ name: 'not-seen', count: 1 }]])
  expect(says).toMatch(/^not seen in 40 variants of its plan.* a hunt of \d+ runs/)
})

test.each([
  ['has no measurement', undefined],
  ['was too rare', { violations: 1, runs: 48 }],
  ['never showed again', { violations: 0, runs: 48 }],
])('a finding that %s is unknown, unless one line accepts that', async (_, measured) => {
  expect(await check({ ...find(), measured })).toMatchObject({ state: 'unknown', lacksEvidence: true })
  const { state, result } = await check({ ...find(), measured, acceptNotSeen: 'read the fix' })
  expect([state, result.verdict.excuses]).toEqual([
    'gone',
    [{ name: 'accepted-not-seen', count: 1, detail: 'read the fix' }],
  ])
})

test('variants whose fault misses are no evidence', async () => {
  const finding = {
    ...find([MANY_LOSSES, { ...MANY_LOSSES, fault: 'request:delay', plan: { request: 'GONE' } }]),
    measured: ALWAYS,
  }
  expect((await check(finding)).state).toBe('unknown')
})

test('after a request is renamed, each request of its link gets the variants', async () => {
  const [finding, requests] = [{ ...find(), measured: ALWAYS }, ['FEE', 'PAY']]
  const needsOtherSeed = (run: RunRecord) => hasManyLosses(run) && has(run, 'request:lose', 'PAY') && run.seed === 4
  expect((await check(finding, open(needsOtherSeed, requests))).state).toBe('moved')
  expect(
    (
      await check(
        finding,
        open(() => false, requests),
      )
    ).state,
  ).toBe('gone')
})

test('a fix that survives only lost requests meets the other failures of its link', async () => {
  const options = open((run) => has(run, 'partition'))
  expect((await check({ ...find(), measured: ALWAYS }, options)).state).toBe('moved')
  expect((await check({ ...find(), measured: ALWAYS, hunted: { withoutFaults: ['partition'] } }, options)).state).toBe(
    'gone',
  )
})

test('a fix that survives only lost requests meets as many timeouts', async () => {
  const options = open(
    ({ schedule }) =>
      schedule.episodes.filter(({ fault, plan }) => fault === 'request:delay' && /"nth":1/.test(JSON.stringify(plan)))
        .length >= 12,
  )
  expect((await check({ ...find(), measured: ALWAYS }, options)).state).toBe('moved')
})

test('a fix of replicas that survives a partition meets a leader that has slept through one', async () => {
  const { catalog } = await loadSystem({ system: 'etcd' })
  const episodes = [{ at: 1, for: 2, fault: 'partition', plan: { shape: 'isolate', targets: 'leader' } }]
  const replicas = { ...hunt, system: 'etcd' }
  const run = planRun({ ...drawRun(replicas, 1, catalog), schedule: { episodes } }, catalog)
  expect(listRelatives(run, replicas, catalog)[0]!.faults).toEqual(['pause', 'partition', 'slow'])
  const withoutPauses = listRelatives(run, { ...replicas, withoutFaults: ['pause'] }, catalog)
  expect(withoutPauses.flatMap(({ faults }) => faults)).not.toContain('pause')
})

test('a fix that survives only the next day meets other dates', async () => {
  const finding = { ...find([], { startDate: '2030-01-01T23:59:58Z' }), measured: ALWAYS }
  expect(
    (
      await check(
        finding,
        open((run) => has(run, 'clock-jump', '-604800000')),
      )
    ).state,
  ).toBe('moved')
})

const race = find([], {}, [CALL, { ...CALL, thread: 1, at: 0.12 }])

test.each<[string, (run: RunRecord) => unknown, string]>([
  ['no order shows it', () => false, 'fixed'],
  ['one call must be held', (run) => has(run, 'request:delay', 'FEE') && run.schedule.calls!.length > 1, 'moved'],
  [
    'the calls must begin together',
    ({ schedule: { calls = [] } }) => calls.length === 2 && calls[0]!.at === calls[1]!.at,
    'moved',
  ],
  ['it needs another seed', ({ seed }) => seed === 20, 'moved'],
])('the state of a race without a fault if %s', async (_, shows, state) => {
  expect((await check(race, open(shows))).state).toBe(state)
})

testExcuse('not-seen', 'a rare bug whose plan has lost its lucky seed', async () => {
  const before = open((run) => hasManyLosses(run) && run.seed % 10 === 1)
  const after = open((run) => hasManyLosses(run) && run.seed % 30 === 0)
  return toExitCode(await check({ ...find(), measured: await measure(find(), before) }, after))
})

testExcuse('accepted-not-seen', 'a bug that a variant shows', async () =>
  toExitCode(
    await check(
      { ...find(), acceptNotSeen: 'read the fix' },
      open(({ seed }) => seed === 9),
    ),
  ),
)

testExcuse('accepted-not-seen', 'a system whose runs have no verdict', async () =>
  toExitCode(
    await check(
      { ...find(), acceptNotSeen: 'read the fix' },
      openWorker({ requests: ['CHARGE'], doubt: () => 'vacuous' }),
    ),
  ),
)
