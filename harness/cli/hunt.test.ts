/** `schism hunt` end to end: the files that it saves, replays of its finding, and invalid input. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

const folder = createTestFolder()

const schism = commandIn({ cwd: folder })

const finding = join(folder, 'findings', 'raft', 'RA3')
const planFile = join(finding, 'plan.json')
const historyOf = (of: string): string => readFileSync(join(of, 'history.jsonl'), 'utf8')

const optionsOf = (file: string): object => JSON.parse(readFileSync(file, 'utf8')).options

/** Writes a copy of the finding's plan with some fields changed, and returns its path. */
const changed = (name: string, changes: object): string => {
  const path = join(folder, `${name}.json`)
  const plan = JSON.parse(readFileSync(planFile, 'utf8'))
  writeFileSync(path, JSON.stringify({ ...plan, ...changes }))
  return path
}

let document: Record<string, unknown>
beforeAll(async () => {
  const hunt =
    'hunt raft --option bug=RA3 -w register -f partition --seed 5 --jobs 1 --shrink-runs 300 --keep findings --json'
  const { exitCode, stdout } = await schism(...hunt.split(' '), '--expect', 'violation:stale-read')
  expect(exitCode).toBe(0)
  document = JSON.parse(stdout)
})

describe('a hunt', () => {
  test('prints its coverage, the violation and its minimized size', () => {
    expect(document).toMatchObject({
      version: 1,
      finding,
      hunt: { runs: expect.any(Number), seed: expect.any(Number), before: {}, after: {} },
      results: [{ valid: false, anomalies: [{ type: 'stale-read', checker: 'linearizable' }] }],
    })
    const { after } = document.hunt as { after: { operations: number; episodes: number } }
    expect(after.operations).toBeLessThanOrEqual(10)
    expect(after.episodes).toBeLessThanOrEqual(3)
  })

  test('saves a finding, and stores the run with its HTML report', () => {
    const names = ['history.jsonl', 'hunt.json', 'plan.json', 'run.json', 'verdict.json']
    expect(readdirSync(finding).toSorted()).toEqual(names)
    const run = document.folder as string
    expect(readdirSync(run)).toEqual(expect.arrayContaining([...names, 'report.html']))
    expect(historyOf(run)).toBe(historyOf(finding))
    const messages = readFileSync(join(run, 'logs', 'messages.log'), 'utf8')
    expect(messages).toMatch(/^[\d.]+ n\d -> n\d \([\d.]+ ms\) \S+ \{.*"term":\d/m)
    expect(messages).toMatch(/^[\d.]+ n\d : disk synced$/m)
  })

  test('keeps another finding of the same seeded bug beside the first one', async () => {
    const hunt = 'hunt raft --option bug=RA4 --jobs 1 --shrink-runs 0 --keep several --json --seed'.split(' ')
    const saved = []
    for (const seed of ['1', '2']) saved.push(JSON.parse((await schism(...hunt, seed)).stdout).finding)
    expect(saved).toEqual([join(folder, 'several/raft/RA4'), expect.stringMatching(/several.raft.[\w-]+\.json$/)])
    const seeds = [join(saved[0], 'plan.json'), saved[1]].map((file) => JSON.parse(readFileSync(file, 'utf8')).seed)
    expect(seeds[0]).not.toBe(seeds[1])
  })

  test('has the same coverage with two processes as with one', async () => {
    const hunt = async (jobs: string) => {
      const asked = ['--seeds', '1..12', '--time-limit', '1', '--all', '--json', '--jobs', jobs]
      const command = commandIn({ cwd: folder, isIsolated: jobs !== '1' })
      return JSON.parse((await command('hunt', 'raft', ...asked)).stdout).trials
    }
    const [one, two] = await Promise.all([hunt('1'), hunt('2')])
    expect(one).toHaveLength(12)
    expect(two).toEqual(one)
  })

  test('is unknown if none of the named faults takes effect', async () => {
    const tooShort = '--seeds 1..2 --time-limit 1 --nodes 1 --faults wipe --json'.split(' ')
    const { exitCode, stdout } = await schism('hunt', 'raft', ...tooShort)
    expect(JSON.parse(stdout).reasons).toMatchObject([{ code: 'search-incomplete' }])
    expect(exitCode).toBe(2)
  })

  test('ends at level 0 as soon as the usual faults have hit, and says so first', async () => {
    const { exitCode, stdout } = await schism(...'hunt outbox --level 0 --time-limit 1 --rate 20 --jobs 1'.split(' '))
    expect([exitCode, stdout]).toEqual([
      0,
      expect.stringMatching(/^no violation; hit by partition, kill, pause, clock-/),
    ])
  })

  test('counts a fault that its short form has named', async () => {
    const asked = '--runs 50 --jobs 1 --time-limit 2 --rate 20 --faults kill:n1 --fault-interval 0.5'.split(' ')
    const { exitCode, stdout } = await schism('hunt', 'raft', ...asked)
    expect(exitCode, stdout).toBe(0)
  })

  test('exits with 2 if an expected violation is missing, and with 0 if nothing is found', async () => {
    const short = ['hunt', 'raft', '-f', 'kill', '--seeds', '1..1', '--time-limit', '2', '--jobs', '1', '--quiet']
    const quiet = await schism(...short)
    expect([quiet.exitCode, quiet.stderr]).toEqual([0, ''])
    const tooMany = ['--seeds', '1..100000', '--time-limit', '2', '--quiet', '--budget', '1s']
    const hurried = await schism('hunt', 'raft', ...tooMany)
    expect(hurried.exitCode).toBe(2)
    expect(hurried.stdout).toMatch(/ran \d+ of 100000 runs before the time limit/)
    const expecting = await schism(...short, '--expect', 'violation')
    expect(expecting.exitCode).toBe(2)
    expect(expecting.stdout).toMatch(/expected a violation, found none/)
  })
})

describe('a finding', () => {
  const replay = (...args: string[]) => schism('test', 'raft', '--backend', 'sim', '--json', ...args)

  test('is replayed byte for byte from its plan', async () => {
    const { exitCode, stdout, stderr } = await replay('--plan', planFile)
    expect([exitCode, stderr]).toEqual([1, ''])
    const { folder: run } = JSON.parse(stdout)
    expect(historyOf(run)).toBe(historyOf(finding))
  })

  test('has no violation in the correct build', async () => {
    const { exitCode, stdout } = await replay('--plan', planFile, '-o', 'bug=none')
    const [{ valid, anomalies }] = JSON.parse(stdout).results
    // So few operations may be too few to be called valid.
    expect([exitCode, anomalies]).toEqual([valid === true ? 0 : 2, []])
  })

  test('can be repeated, with a confidence interval', async () => {
    const { exitCode, stdout } = await replay('--plan', planFile, '--runs', '3')
    const { repeated, results } = JSON.parse(stdout)
    expect([exitCode, results.length, repeated.runs]).toEqual([1, 3, 3])
    expect(repeated.violations).toBeGreaterThanOrEqual(1)
    expect(repeated.interval[0]).toBeLessThan(repeated.violations / 3)
  })

  test('from another schism version still runs, with a warning for each difference', async () => {
    const options = { bug: 'RA3', colour: 'blue' }
    const { exitCode, stderr } = await replay('--plan', changed('old', { schism: '0.0.1', options }))
    // With other options, the run may not show the violation.
    expect([0, 1, 2]).toContain(exitCode)
    expect(stderr).toMatch(/old\.json: found by schism 0\.0\.1; in version /)
    expect(stderr).toMatch(/old\.json: option colour=blue no longer exists: ignored/)
    expect(stderr).toMatch(/old\.json: option snapshot-after is new: using its default 100/)
  })
})

describe('a one-line error is printed', () => {
  const line = async (args: readonly string[], code: number, says: RegExp): Promise<void> => {
    const { exitCode, stderr } = await schism(...args)
    expect(stderr).toMatch(says)
    expect([exitCode, stderr.trim().split('\n').length]).toEqual([code, 1])
  }

  test.each([
    [['hunt', 'raft', '-o', 'bug=RA99'], /bug=RA99: expected none or RA1 or/],
    [['test', 'raft', '--backend', 'sim', '-o', 'bug=RA99'], /bug=RA99: expected none or RA1 or/],
    [['test', 'etcd', '-o', 'bug=RA3'], /--option bug: unknown/],
    [['hunt', 'raft', '--without-faults', 'kill:n1'], /--without-faults kill:n1: expected only the name/],
    [['hunt', 'raft', '--seeds', 'many'], /--seeds many: expected FROM\.\.TO/],
    [['hunt', 'raft', '--seeds', '9..1'], /--seeds 9\.\.1: the end is smaller than the start/],
    [['hunt', 'raft', '--jobs', '0'], /--jobs 0: expected an integer from 1/],
    [['hunt', 'raft', '--expect', 'nothing'], /--expect nothing: expected violation/],
    [['hunt'], /expected a test file .*, a system from "schism list", /],
    [['hunt', 'rafd'], /unknown system "rafd"; did you mean "raft"\?/],
    [['test', 'raft', '--seed', 'x'], /--seed x: expected an integer/],
    [['test', 'raft', '--runs', '0'], /--runs 0: expected an integer from 1/],
    [['test', 'etcd', '--backend', 'sim'], /cannot simulate etcd, only the reference systems/],
  ])('for the invalid arguments %j', (args, says) => line(args, 254, says))

  test('for a damaged finding, or a finding of another system', async () => {
    await line(['test', 'chain', '--plan', planFile], 254, /plan\.json: made for the system raft, not for chain/)
    const older = changed('older', { version: 7 })
    await line(['test', 'raft', '--plan', older], 254, /older\.json: version: /)
    const bug = changed('bug', { options: { ...optionsOf(planFile), bug: 'RA99' } })
    await line(['test', 'raft', '--plan', bug, '--backend', 'sim'], 254, /RA99: expected none/)
  })

  test.each([[['test', 'raft', '--backend', 'docker', '--quiet']], [['hunt', 'etcd']]])(
    'if %j needs containers and there is no engine',
    (args) => line(args, 253, /[Dd]ocker|engine/),
  )
})
