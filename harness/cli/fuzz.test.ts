/**
 * 20,000 mutated inputs go through the readers of options, plans, configurations, compose files and histories, up to
 * the point where a run would start. Each must be accepted or refused, and soon: exit code 255 and hangs are bugs.
 */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { split } from 'shlex'
import { afterAll, expect, test } from 'vitest'
import { stringify } from 'yaml'
import { FIXED_SEED, propertyRuns } from '../../checkers/testing/runs.ts'
import { parseParameter } from '../../results/contracts/run-parameters.ts'
import { readHistoryFrom } from '../../results/formats/read.ts'
import { historyWriters } from '../../results/formats/write.ts'
import { readRun } from '../../results/read-run.ts'
import { listCompatibleBackends } from '../backends/choose.ts'
import { loadCatalog } from '../base/catalog.ts'
import { classifyError } from '../base/classify-error.ts'
import { UsageError } from '../base/errors.ts'
import { makeCases } from '../commands/ci/cases.ts'
import { loadConfig } from '../commands/ci/file.ts'
import { planWorkload } from '../judge/plan-workload.ts'
import { planRun } from '../run/plan.ts'
import { makeRequest, parseParameters } from '../run/request.ts'
import { createComposeSystem } from '../targets/compose-system.ts'
import { resolveSystem } from '../targets/resolve.ts'
import { mutatedArgv, mutatedData, mutatedText } from '../testing/mutations.ts'
import type { Command } from './command.ts'
import { loadCommands } from './commands.ts'
import { parseAndRun } from './parser.ts'
import { parsePairs } from './shared-options.ts'
import { parseSystem } from './system-options.ts'

const catalog = await loadCatalog()
const folder = mkdtempSync(join(tmpdir(), 'schism-fuzz-'))
afterAll(() => rmSync(folder, { recursive: true }))
const finding = join(import.meta.dirname, '../../corpus/findings/raft/RA3')
const readSample = (name: string): string => readFileSync(join(finding, name), 'utf8')
const warn = (): void => {}

const write = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

/** The CPU time limit for one input, ms. A typical input takes about 1 ms. */
const MAX_MS = 3000

const fuzz = async <T>(count: number, inputs: fc.Arbitrary<T>, read: (input: T) => unknown) => {
  let [accepted, refused] = [0, 0]
  const property = fc.property(inputs, async (input) => {
    const before = process.cpuUsage()
    try {
      await read(input)
      accepted++
    } catch (error) {
      if (!['usage', 'malformed-input'].includes(classifyError(error).code)) throw error
      refused++
    }
    expect(process.cpuUsage(before).user / 1000).toBeLessThan(MAX_MS)
  })
  const options = { numRuns: propertyRuns(count), endOnFailure: true }
  await fc.assert(property, { ...options, seed: FIXED_SEED })
  // Require both accepted and refused inputs. If one kind is rare, the mutations are too mild or too destructive.
  expect(Math.min(accepted, refused)).toBeGreaterThan(options.numRuns / 100)
  await fc.assert(property, options)
}

const commandLines = [
  'test raft --backend sim -w set -f partition,kill --time-limit 3s --rate 30 --nodes 3 --seed 1',
  'test etcd -o reads=serializable -t isolate-leader-then-heal:for=5 --version n1=3.5 --expect violation:stale',
  'test --hosts n1=a:1,b:2 --client redis --name db --expect-latency p50=4ms --operation-timeout 1s',
  'hunt raft --budget 1m --runs 5 --option bug=RA3 --jobs 2',
  'replay latest --seeds 1..5 --stop-at 8s --check-timeout 5s',
  'check a.edn --model cas-register --initial 0 --promise causal --json',
  'ci a.json --shard 1/3 --budget 10m --jobs 1',
].map((line) => split(line))

const planTest: Command['run'] = async (args) => {
  const system = await resolveSystem(parseSystem(args as never), { catalog, folder })
  const parameters = parseParameters(args.parameters, system.catalog)
  const backend = listCompatibleBackends({ target: system })[0]!.name
  const options = parsePairs(args.option as never)
  planRun(makeRequest({ system, backend, parameters, options, warn }), system.catalog)
  return []
}

test('mutated command lines are accepted or refused, without a crash or a hang', async () => {
  const more = ['--', '-', '--x.y', '--no-seed', '--seed.a=1', '--__proto__', '-o', '=', '1e9h']
  const inputs = fc.oneof(...commandLines.map((argv) => mutatedArgv(argv, more)))
  await fuzz(40, inputs, async (argv) => {
    const [command] = await loadCommands(argv[0])
    const known = [{ ...command!, run: argv[0] === 'test' ? planTest : async () => [] }]
    await parseAndRun(argv, known, new AbortController().signal)
  })
})

// This test passes values straight to the option parsers, because yargs is slow.
test('mutated option values are accepted or refused, without a crash or a hang', async () => {
  const system = await resolveSystem('etcd', { catalog, folder })
  const samples = {
    timeLimitS: '1m30s',
    rate: '30.5',
    nodes: '3',
    faults: 'partition,kill',
    template: 'isolate-leader-then-heal:for=5',
    systemVersion: 'n1=3.5,n2=3.4.23',
    image: 'n1=a:1,b',
    promise: 'sequential',
    expect: 'violation:stale,lost',
    expectLatency: 'p50=4ms,max=1s',
  } as const
  const names = Object.keys(samples) as readonly (keyof typeof samples)[]
  const inputs = fc.oneof(...names.map((name) => fc.tuple(fc.constant(name), mutatedText(samples[name]))))
  await fuzz(1500, inputs, ([name, text]) => {
    const parsed = parseParameter(name, text)
    if ('problem' in parsed) throw new UsageError(parsed.problem)
    const parameters = parseParameters({ [name]: parsed.value }, catalog)
    planRun(makeRequest({ system, backend: 'docker', parameters, options: {}, warn }), catalog)
  })
})

const schedule = {
  quiet: [{ at: 4, for: 0.5 }],
  episodes: [
    { name: 'a', at: 0.1, for: 1, fault: 'partition', plan: { shape: 'isolate', targets: ['n1'] } },
    { when: { on: 'healed', episode: 'a' }, for: 1, fault: 'kill', plan: { targets: 'leader' } },
    { when: { on: 'log', pattern: 'a+' }, for: 1, fault: 'pause', plan: { targets: 'one' } },
  ],
  calls: [{ at: 0.1, thread: 0, f: 'cas', key: 1, value: [1, 2] }],
}
const oddInPlans = ['n9', 'leader', 'commands', 'vm', 'set', '(', './a.ts', 99_999, 86_400]

test('mutated plans and findings are accepted or refused, without a crash or a hang', async () => {
  const system = await resolveSystem('raft', { catalog, folder })
  const plan = { ...JSON.parse(readSample('plan.json')), workload: 'register', timeLimitS: 5 }
  const samples = [schedule, { ...plan, schedule }]
  const inputs = fc.oneof(...samples.map((sample) => mutatedData(sample, oddInPlans)))
  await fuzz(440, inputs, (text) => {
    const planFile = write('plan.json', text)
    const input = { system, backend: 'sim', parameters: {}, options: {}, planFile, warn } as const
    planRun(makeRequest(input), catalog)
  })
})

test('mutated run records are accepted or refused, without a crash or a hang', async () => {
  const run = { ...readRun(finding), workload: 'register', options: {}, timeLimitS: 5, schedule }
  await fuzz(300, mutatedData(run, oddInPlans), (text) => {
    write('run.json', text)
    const again = planRun(readRun(folder), catalog)
    planWorkload(again, catalog.workloads.get(again.workload)!)
  })
})

test('mutated configurations are accepted or refused, without a crash or a hang', async () => {
  mkdirSync(join(folder, 'findings'))
  const hosts = { hosts: ['n1=a:1'], client: 'redis', promise: 'linearizable' }
  const config = {
    budget: '10m',
    findings: 'findings',
    jobs: 2,
    backend: 'auto',
    runs: [
      { system: 'raft', workload: 'set', faults: 'kill', timeLimit: '3s', options: { bug: 'RA3' } },
      { system: [hosts], seeds: [1], nodes: 1, rate: [10], expect: 'violation' },
    ],
  }
  await fuzz(460, mutatedData(config, ['sim', '0s', '1e9h', './a.ts', 'a:b']), async (text) => {
    const { path: source, ...loaded } = await loadConfig(write('schism.config.json', text))
    await makeCases({ ...loaded, source, catalog, hasEngine: true, warn })
  })
})

test('mutated compose files are accepted or refused, without a crash or a hang', async () => {
  write('more.env', 'B="2 $A"\n')
  const project = {
    services: {
      a: {
        extends: 'b',
        command: 'serve --port $PORT',
        env_file: 'more.env',
        volumes: ['data:/data', './more.env:/e:ro'],
        cap_add: ['CHOWN'],
        secrets: ['s'],
        depends_on: ['b'],
      },
      b: { image: 'a', ports: ['1:1'], environment: ['A=1'] },
    },
    secrets: { s: { file: 'more.env' } },
    volumes: { data: {} },
  }
  const more = ['.', 'c.yml', 'more.env/x', '/dev/zero', '/run:/x:ro', '${', '1-99999', 'a', 'b']
  await fuzz(160, mutatedData(project, more, stringify), (text) => {
    createComposeSystem({ compose: [write('c.yml', text)], services: ['a'], client: 'redis' }, catalog, {})
  })
})

test('mutated histories are accepted or refused, without a crash or a hang', async () => {
  const lines = readSample('history.jsonl').trimEnd().split('\n').slice(0, 12)
  const events = lines.map((line) => JSON.parse(line))
  const { history } = readHistoryFrom(lines.join('\n'), 'sample')
  const toLines = (data: unknown) => (data as unknown[]).map((one) => JSON.stringify(one)).join('\n')
  const inputs = fc.oneof(
    mutatedData(events, ['ok', 'info', 'nemesis'], toLines),
    mutatedData(events, ['ok', 'info', 'nemesis']),
    mutatedText([...historyWriters.edn(history)].join('')),
  )
  await fuzz(1100, inputs, (text) => readHistoryFrom(text, 'history'))
})
