/** Configurations. Every mistake gives a one-line error that names the file, the field and what was expected. */

import { mkdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { describe, expect, test } from 'vitest'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import { buildTopology } from '../../run/schedule/topology.ts'
import { makeCases } from './cases.ts'
import { readConfig } from './config.ts'
import { loadConfig } from './file.ts'

const folder = createTestFolder()

const file = writerIn(folder)

const catalog = await loadCatalog()
const remarks: string[] = []

const casesIn = async (config: object) =>
  makeCases({
    source: 'c.json',
    config: readConfig('c.json', config),
    catalog,
    hasEngine: false,
    resolvePath: (path) => join(folder, path),
    warn: (line) => remarks.push(line),
  })

describe('a configuration', () => {
  test('has one hunt for each combination, and hunts with different seeds share no run', async () => {
    const cases = await casesIn({ runs: [{ system: 'raft', hunt: '5m', faults: ['none', 'kill'], seeds: 2 }] })
    const far = cases[1]!.run.seed
    expect(far).toBeGreaterThan(1e6)
    expect(cases.map(({ name, run }) => [name, run.command])).toEqual([
      ['hunt raft no faults seed 1', 'npx schism hunt raft --seed 1 --faults none --budget 300s --all'],
      [`hunt raft no faults seed ${far}`, `npx schism hunt raft --seed ${far} --faults none --budget 300s --all`],
      ['hunt raft kill seed 1', 'npx schism hunt raft --faults kill --seed 1 --budget 300s --all'],
      [`hunt raft kill seed ${far}`, `npx schism hunt raft --faults kill --seed ${far} --budget 300s --all`],
    ])
  })

  test('lets a hunt keep a listed seed and its expectation, and does not minimize what it expects', async () => {
    const [one] = await casesIn({ runs: [{ system: 'raft', hunt: '5s', seeds: [42], expect: 'violation:lost' }] })
    expect(one!.run.command).toBe('npx schism hunt raft --seed 42 --budget 5s --expect violation:lost')
    expect(one!.hunt).toMatchObject({ shrinkRuns: 0 })
  })

  test.each([
    ['level-0', '--level 0'],
    ['level-0,5s', '--budget 5s --level 0'],
  ])('takes the limit %s', async (hunt, options) => {
    const [one] = await casesIn({ runs: [{ system: 'raft', hunt }] })
    expect(one!.run.command).toBe(`npx schism hunt raft ${options} --all`)
  })

  test('gives a hunt the workload and the options of the finding that is its plan', async () => {
    const plan = relative(folder, join(import.meta.dirname, '../../../corpus/findings/raft/RA3/plan.json'))
    const [one] = await casesIn({ runs: [{ system: 'raft', hunt: '5s', plan }] })
    expect(one!.run).toMatchObject({ workload: 'register', options: { bug: 'RA3' } })
  })

  test('moves an entry to the backend that its plan needs, and says so', async () => {
    const episode = { at: 1, for: 1, fault: 'kill', plan: { targets: 'all' } }
    const { plan } = catalog.faults.get('syscall:crash')!
    const topology = buildTopology(catalog.systems.get('etcd')!, 5)
    const crash = { ...episode, fault: 'syscall:crash', plan: plan(topology, random(1), 0) }
    file('kill.json', JSON.stringify({ episodes: [episode] }))
    file('crash.json', JSON.stringify({ episodes: [crash] }))
    const cases = await casesIn({
      runs: [{ system: 'etcd', nodes: 5, plan: ['kill.json', 'crash.json'] }],
    })
    expect(cases.map(({ run }) => run.backend)).toEqual(['docker', 'virtual-time'])
    expect(remarks.splice(0)).toContainEqual(expect.stringMatching(/^etcd: using --backend virtual-time/))
  })

  test('replays a finding on its own backend if the configured one refuses it', async () => {
    const path = join(import.meta.dirname, '../../../corpus/findings/raft/RA3/plan.json')
    const plan = JSON.parse(readFileSync(path, 'utf8'))
    const aimed = { when: { on: 'send' }, for: 1, fault: 'kill', plan: { targets: 'one' } }
    mkdirSync(join(folder, 'aimed/raft/RA3'), { recursive: true })
    file('aimed/raft/RA3/plan.json', JSON.stringify({ ...plan, schedule: { episodes: [aimed] } }))
    const [replay] = await casesIn({ backend: 'docker', findings: 'aimed' })
    expect(replay!.run.backend).toBe('sim')
    expect(remarks.splice(0).join()).toContain('docker cannot trigger a fault on messages')
  })

  test('yields one uniquely named case for each combination of the values in an entry', async () => {
    const cases = await casesIn({
      seed: 5,
      runs: [
        {
          system: ['raft', 'chain'],
          workload: ['register', 'set'],
          faults: ['none', 'kill,pause'],
          seeds: 3,
        },
        {
          system: 'raft',
          seeds: [8, 8],
          timeLimit: '90s',
          options: { bug: 'RA3', 'snapshot-after': 10 },
        },
        {
          system: 'raft',
          template: 'flapping-leader',
          nodes: [3, 5],
          operationTimeout: 0.5,
          expect: 'violation',
        },
      ],
    })
    expect(cases).toHaveLength(24 + 2 + 2)
    expect(new Set(cases.map(({ name }) => name)).size).toBe(28)
    expect(cases.map(({ run }) => run.seed).slice(0, 4)).toEqual([5, 6, 7, 5])
    expect(cases[3]).toMatchObject({
      name: 'raft register kill,pause seed 5',
      faults: 'kill,pause',
    })
    expect(cases[24]).toMatchObject({
      name: 'raft no faults bug=RA3 snapshot-after=10 seed 8 (runs.1)',
      run: {
        timeLimitS: 90,
        options: { bug: 'RA3', 'snapshot-after': '10' },
        rate: 200,
        command: expect.stringContaining('--option bug=RA3'),
        workload: 'register',
      },
    })
    expect(cases[27]).toMatchObject({
      faults: 'flapping-leader',
      run: { nodes: 5, operationTimeoutMs: 500, expect: '' },
    })
  })

  test('runs findings first, and expects seeded bugs to reproduce but not fixed bugs', async () => {
    const findings = join(import.meta.dirname, '../../../corpus/findings')
    const config = { runs: [{ system: 'raft' }], findings: '.' }
    const cases = await makeCases({
      source: 'c.json',
      config: readConfig('c.json', config),
      catalog,
      hasEngine: true,
      resolvePath: () => findings,
      warn: () => {},
    })
    const [last] = cases.slice(-1)
    expect(last).toMatchObject({ run: { backend: 'docker' }, place: 'runs.0' })
    const known = cases.slice(0, -1)
    expect(known.every(({ finding, run }) => finding !== undefined && run.backend === 'sim')).toBe(true)
    const expected = (name: string) => known.find((one) => one.name === name)?.run.expect
    expect(expected('finding raft RA3')).toBe('stale-read')
    expect(expected('finding primary-backup set-lost-1121')).toBeUndefined()
  })

  test('may use the plan of a finding, which supplies its own defaults', async () => {
    const findings = join(import.meta.dirname, '../../../corpus/findings')
    const config = readConfig('c.json', { runs: [{ system: 'raft', plan: 'raft/RA3/plan.json' }] })
    const [one] = await makeCases({
      source: 'c.json',
      config,
      catalog,
      hasEngine: false,
      warn: () => {},
      resolvePath: (path) => join(findings, path),
    })
    expect(one).toMatchObject({
      run: { backend: 'sim', seed: 4, nodes: 3, timeLimitS: 2, options: { bug: 'RA3' } },
    })
  })

  test('runs in containers if an engine is available, otherwise in the simulation if possible', async () => {
    const config = readConfig('c.json', {
      runs: [{ system: ['etcd', 'raft'] }, { system: 'raft', backend: 'docker' }],
    })
    const backends = async (hasEngine: boolean) => {
      const around = { source: 'c.json', catalog, resolvePath: () => '', warn: () => {} }
      const cases = await makeCases({ ...around, config, hasEngine })
      return cases.map(({ run }) => run.backend)
    }
    expect(await backends(true)).toEqual(['docker', 'docker', 'docker'])
    expect(await backends(false)).toEqual(['docker', 'sim', 'docker'])
  })
})

describe('an invalid configuration', () => {
  const run = { system: 'raft' }
  const ofRaft = join(import.meta.dirname, '../../../corpus/findings/raft/RA3/plan.json')
  test.each([
    [{ runs: [{ ...run, worklaod: 'set' }] }, 'runs.0.worklaod: unknown; did you mean "workload"?'],
    [{ rnus: [run] }, 'rnus: unknown; did you mean "runs"?'],
    [
      { runs: [{ system: { compose: 'a.yml', service: 'x', client: 'redis' } }] },
      'runs.0.system.service: unknown; did you mean "services"?',
    ],
    [{}, 'expected runs or findings'],
    [{ runs: [{}] }, 'runs.0.system: expected string or object, found nothing'],
    [
      { runs: [{ ...run, timeLimit: 'soon' }] },
      'runs.0.timeLimit: expected a duration from 1s to 1d, such as 30s or 5m',
    ],
    [{ runs: [{ ...run, hunt: true }] }, /^runs\.0\.hunt: expected a time/],
    [{ runs: [{ ...run, hunt: '1m', faults: 'partitoin' }] }, /runs\.0: unknown fault "partitoin"; did you mean/],
    [{ runs: [{ ...run, hunt: '1m', options: { bug: 'RA99' } }] }, /runs\.0: --option bug=RA99: expected none or/],
    [
      { runs: [{ ...run, hunt: '1m', options: { 'ops-per-key': 9 } }] },
      /ops-per-key: not every workload has it; name one/,
    ],
    [{ runs: [run], budget: -1 }, /^budget: /],
    [{ runs: [{ ...run, seeds: 0 }] }, /^runs\.0\.seeds: /],
    [{ runs: [{ ...run, backend: 'cloud' }] }, /^runs\.0\.backend: .*docker.*sim/],
    [{ runs: [run], backend: 'cloud' }, /^backend: /],
    [[], /expected object/],
    [{ runs: [{ system: 'rafd' }] }, 'runs.0: unknown system "rafd"; did you mean "raft"?'],
    [{ runs: [run, { ...run, workload: 'sets' }] }, 'runs.1: unknown workload "sets"; did you mean "set"?'],
    [{ runs: [{ ...run, faults: 'partitoin' }] }, /runs\.0: unknown fault "partitoin"; did you mean/],
    [
      { runs: [{ ...run, workload: 'lock' }] },
      /runs\.0: workload lock needs a client for the data type lock, which raft does not have/,
    ],
    [{ runs: [{ ...run, nodes: 99 }] }, /runs\.0: --nodes 99: raft runs with/],
    [{ runs: [{ ...run, options: { bug: 'RA99' } }] }, /runs\.0: --option bug=RA99: expected none or/],
    [{ runs: [{ ...run, expect: 'nothing' }] }, /runs\.0\.expect: expected violation or violation:ANOMALY/],
    [
      { runs: [{ ...run, faults: 'kill', plan: relative(folder, ofRaft) }] },
      'runs.0: plan and faults cannot be combined: choose one',
    ],
    [{ runs: [{ ...run, plan: 'nowhere.json' }] }, /runs\.0: .*nowhere\.json: no such file/],
    [
      { runs: [{ system: 'chain', plan: relative(folder, ofRaft) }] },
      /runs\.0: .*plan\.json: made for the system raft, not for chain/,
    ],
    [
      { runs: [{ system: 'etcd', backend: 'sim' }] },
      /^runs\.0: --backend sim: cannot simulate etcd, only .*; use --backend docker$/,
    ],
    [
      { backend: 'virtual-time', runs: [{ system: 'mysql-group' }] },
      'runs.0: --backend virtual-time: cannot run mysql-group; use --backend docker',
    ],
    [{ runs: [{ system: './nowhere.ts' }] }, /runs\.0: .*nowhere\.ts: no such file/],
    [{ runs: [run], findings: 'nowhere' }, 'findings: nowhere: no such folder'],
  ])('%j is rejected with a one-line error', async (config, message) => {
    const error: unknown = await casesIn(config).catch((thrown: unknown) => thrown)
    const { message: said, name } = error as Error
    expect(name).toBe('UsageError')
    expect(said).toMatch(/^c\.json: [^\n]*$/)
    const rest = said.slice('c.json: '.length)
    if (typeof message === 'string') expect(rest).toBe(message)
    else expect(rest).toMatch(message)
  })
})

describe('a configuration file', () => {
  const config = { runs: [{ system: 'raft' }] }

  test('may be written in JSON, JavaScript or TypeScript', async () => {
    const json = await loadConfig(file('a.json', JSON.stringify(config)))
    const ts = await loadConfig(
      file('a.ts', `const system: string = 'raft'\nexport default { runs: [{ system }] } satisfies object`),
    )
    const js = await loadConfig(file('a.mjs', `export default ${JSON.stringify(config)}`))
    expect(ts.config).toEqual(json.config)
    expect(js.config).toEqual(json.config)
    expect(ts.resolvePath('sub/x.ts')).toBe(join(folder, 'sub/x.ts'))
  })

  test.each([
    ['nowhere.json', undefined, /nowhere\.json: no such file$/],
    ['broken.json', '{ "runs": [', /broken\.json: not JSON: /],
    ['broken.ts', 'export default {\n  runs: [ oh no ]\n}', /broken\.ts:2:\d+: /],
    ['empty.ts', 'export const x = 1', /empty\.ts: expected a configuration as its default export/],
    ['flat.json', '{"system": "raft"}', /system: unknown; it belongs in a run/],
    ['throws.ts', 'throw new Error("on purpose")', /throws\.ts: .*on purpose/],
  ])('is rejected with a reason if it is missing or malformed: %s', async (name, text, message) => {
    const path = text === undefined ? join(folder, name) : file(name, text)
    await expect(loadConfig(path)).rejects.toThrow(message)
  })
})
