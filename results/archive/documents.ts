/**
 * The schema of each command's `--json` output. dist/json-schema.json is generated from these schemas, and a test
 * validates the commands' output against them. A document's `version` changes when a field is removed or changes its
 * meaning; new fields may be added at any time. The commands themselves do not load this module.
 */

import { z } from 'zod'
import { ciRecord } from '../ci/record.ts'
import { branchesRecord } from '../contracts/branches.ts'
import { usedExcuses } from '../contracts/excuses.ts'
import { findingPlan, findingStatus, huntRecord } from '../contracts/finding.ts'
import { huntFinding } from '../contracts/hunt-page.ts'
import { outcomes } from '../contracts/outcome.ts'
import { judgedRule } from '../contracts/rules.ts'
import { runRecord } from '../contracts/run.ts'
import { violationRateSchema } from '../contracts/violation-share.ts'
import { runDifference } from './difference.ts'
import { runStatsSchema } from './numbers.ts'
import { rowOutcomes, runRow } from './row.ts'
import { reasonSchema, verdictRecord } from './verdict.ts'

const count = z.number().int().nonnegative()
const texts = z.array(z.string())
const versioned = <T extends z.ZodRawShape>(shape: T) => z.object({ version: z.literal(1), ...shape })

/** Schemas that several documents share, by name. */
export const sharedSchemas = {
  verdict: verdictRecord,
  reason: reasonSchema,
  run: runRecord,
  plan: findingPlan,
  row: runRow,
  numbers: runStatsSchema,
} as const

const trial = z.object({
  strategy: z.string().exactOptional(),
  cost: z.object({ systemCalls: count, boots: count, restores: count }).exactOptional().describe('on virtual time'),
  seed: z.number().int(),
  outcome: z.enum(outcomes),
  simulatedS: z.number().exactOptional().describe('only in simulations'),
  operations: count,
  workload: z.string(),
  nodes: count,
  faults: z.record(z.string(), count).describe('how many episodes took effect'),
  leaderChanges: count.exactOptional().describe('absent if the system does not report its leader'),
  together: z.record(z.string(), count).describe('overlapping episodes by pair of faults, such as kill+slow'),
  says: z.string().exactOptional().describe('explanation of the outcome'),
})

const optionValue = z.union([z.string(), z.number(), z.boolean()])
const option = z.object({
  type: z.enum(['choice', 'integer', 'number', 'duration', 'size', 'text', 'flag']),
  summary: z.string(),
  choices: texts.exactOptional().describe('allowed values of a choice'),
  unit: z.string().exactOptional().describe('unit of the numbers; absent for a count'),
  min: z.number().exactOptional().describe('smallest allowed number'),
  max: z.number().exactOptional().describe('largest allowed number'),
  default: optionValue.exactOptional(),
  usually: z.string().exactOptional().describe('what applies if there is no default'),
  drawn: z.array(optionValue).exactOptional().describe('values that a hunt chooses from'),
  drawnSince: z.string().exactOptional().describe('oldest version for which a hunt chooses'),
  light: optionValue.exactOptional().describe('value in most runs of a hunt on virtual time'),
})
const plugIn = { name: z.string(), summary: z.string() }
const levels = texts.describe('levels that it can check, from strong to weak')
const bugs = z.array(z.object({ ...plugIn, group: z.string().describe('the system') }))
const unavailable = z.string().exactOptional().describe('reason why this machine cannot run it')

const build = z.object({
  name: z.string(),
  version: z.string().exactOptional(),
  image: z.string().exactOptional(),
  commit: z.string().exactOptional(),
})
export type Build = z.infer<typeof build>

/** What a strategy has done in this session. */
const strategyAccount = z.object({
  name: z.string(),
  runs: count,
  violations: count.describe('runs with a violation'),
  work: count.describe('what the scheduler has charged: on virtual time about the system calls'),
  tookMs: z.number().describe('the time of its runs together'),
  refusal: z.string().optional().describe('why it had no run at its last turn'),
})
export type StrategyAccount = z.infer<typeof strategyAccount>

/** What a search has covered of one unit. One place and one way to fail may have several cases. */
const unitCoverage = z.object({
  unit: z.string().describe('what is counted, such as "kind of request"'),
  places: count.describe('how many distinct ones the runs have shown'),
  tried: z.record(z.string(), count).describe('way to fail → places at which it was tried'),
  left: count.describe('its cases that are untried, or had no verdict'),
})
export type UnitCoverage = z.infer<typeof unitCoverage>

/** A case is a fault at one place, or a run that looks for places. More can appear until the level is complete. */
const levelCoverage = z.object({
  level: count,
  name: z.string(),
  isComplete: z.boolean().describe('whether all its cases are done, and those of the levels before it'),
  done: count,
  waiting: count,
  undecided: count.describe('cases whose fault missed its place, or whose run had no verdict'),
  missed: count.describe('those of them that only missed their place'),
  leftMs: count.describe('how long one job would take for the waiting cases'),
})
export type LevelCoverage = z.infer<typeof levelCoverage>

const systemAge = z.object({
  oldestS: z.number().describe('the greatest age of the system in any run'),
  awakeS: z.number().describe('the greatest age that it reached without a suspension of all nodes'),
  timers: z.number().describe('the timers just before which calls have begun'),
  unreached: z.number().describe('the requests and syncs that came only while it idled, and got no fault'),
  expiredS: z.number().exactOptional().describe('the idle time after which the test failed without faults'),
  unsearchedS: z.array(z.number()).exactOptional().describe('the idle times after which no fault could be tried'),
})
export type SystemAge = z.infer<typeof systemAge>

/** `calls` have succeeded in a small run of their own. `bounds` are the limits of the search, as phrases. */
const sweepScope = z.object({
  calls: texts,
  otherCalls: texts.describe('those that no small run has tested'),
  bounds: texts,
  age: systemAge.exactOptional(),
})
export type SweepScope = z.infer<typeof sweepScope>

/** The fields that determine the exit code. */
const conclusion = { outcome: z.enum(outcomes), reasons: z.array(reasonSchema) }

const minimized = {
  folder: z.string().exactOptional().describe('folder of the minimized run'),
  hunt: huntRecord.exactOptional().describe('effort of the search, and size of the run'),
  results: z.array(verdictRecord).exactOptional().describe('verdict of the minimized run'),
  candidates: count.exactOptional().describe('runs while minimizing'),
  finding: z.string().exactOptional().describe('with --keep: folder of the finding'),
  repeated: violationRateSchema
    .exactOptional()
    .describe('with --keep, or in real time: how often variants of the minimized run showed the anomaly'),
  exact: z.boolean().exactOptional().describe('on virtual time: whether two replays gave the same history'),
}

/** The schema of the `--json` output, by command. */
export const jsonOutputSchemas: Readonly<Record<string, z.ZodObject>> = {
  test: versioned({
    folder: z.string().exactOptional().describe('folder of the first run with the worst outcome'),
    results: z.array(verdictRecord).describe('one verdict per run'),
    excuses: usedExcuses.exactOptional(),
    repeated: violationRateSchema.exactOptional().describe('with --runs'),
    kept: z
      .array(z.object({ node: z.string(), address: z.string(), shell: z.string() }))
      .exactOptional()
      .describe('with --keep-cluster: the nodes that still run'),
  }),
  hunt: versioned({
    ...conclusion,
    excuses: usedExcuses.exactOptional(),
    tookMs: z.number().describe('duration of the hunt'),
    ...minimized,
    campaign: z
      .object({ findings: z.array(huntFinding.extend({ plan: findingPlan })) })
      .exactOptional()
      .describe('with --all: the causes of the violations'),
    page: z.string().exactOptional().describe('path of the hunt’s HTML page; absent if it could not be written'),
    coverage: z.object({
      situations: count.describe(
        'distinct pairs of a message type (in containers: an outcome) and a set of active faults',
      ),
      lastNew: count.describe('number of runs after which the last new situation occurred'),
      rules: z.array(judgedRule).describe('each rule, with its best result in any run'),
      strategies: z.array(strategyAccount),
      boots: count.describe('how often runs on virtual time have started their cluster'),
      restores: count.describe('how often they have continued from a snapshot'),
      systematic: z
        .array(unitCoverage)
        .exactOptional()
        .describe('what the systematic search on virtual time has covered'),
      breadth: levelCoverage.exactOptional().describe('level 0: a cut of each link and a kill of each service'),
      levels: z.array(levelCoverage).exactOptional().describe('the levels of the systematic search, from level 1'),
      suspected: z
        .array(z.object({ seed: z.number(), summary: z.string(), replay: z.string().exactOptional() }))
        .describe('violations of branches that no run from the start has confirmed'),
      scope: sweepScope.exactOptional().describe('the calls and the bounds to which the levels refer'),
      least: z
        .object({
          level: count.describe('the level that the hunt must get through; 0 if only faults are required'),
          hit: texts.describe('required faults that took effect in a run with a verdict'),
          missing: texts.describe('the other required faults'),
          isMet: z.boolean(),
        })
        .describe('the least search, without which the hunt does not pass'),
      hasEnded: z.boolean().describe('whether the hunt had nothing left to try'),
      probesMs: count.describe('the time of the systematic runs without a fault, which only record requests'),
      earlierRuns: count.describe('runs of earlier hunts of the same build, which count towards the levels'),
      knownRuns: count.describe('runs that count as valid, because known findings explain their violations'),
      assertions: z.record(z.string(), count).describe('assertion inside the system → number of runs that reached it'),
      functions: z
        .object({
          total: count,
          unreached: texts.describe('each as "FILE:LINE NAME"'),
          nodeRuns: count.describe('runs that were repeated to measure the functions of Node'),
        })
        .exactOptional()
        .describe('on virtual time: the functions of your own code in Go and Node'),
      faults: z.record(z.string(), count).describe('episodes by fault'),
      together: z.record(z.string(), count).describe('overlapping episodes by pair of faults'),
      messages: z.record(z.string(), texts).describe('message type → faults during which such a message arrived'),
    }),
    trials: z.array(trial),
  }),
  ci: ciRecord,
  worker: versioned({ name: z.string(), runs: count }),
  bisect: versioned({
    ...conclusion,
    anomaly: z.string(),
    result: z.enum(['found', 'always', 'not-reproduced']).exactOptional().describe('absent after an interrupt'),
    lastGood: build.exactOptional(),
    firstBad: z
      .array(build)
      .exactOptional()
      .describe('more than one if builds before the first bad one could not be tested'),
    steps: z.array(
      z.object({
        build,
        state: z.enum(['bad', 'good', 'skipped']),
        runs: count,
        says: z.string(),
        reason: reasonSchema.exactOptional().describe('why it was skipped'),
      }),
    ),
  }),
  merge: ciRecord,
  check: versioned({
    results: z.array(verdictRecord).describe('one verdict per input, in the same order'),
  }),
  convert: versioned({
    input: z.string(),
    output: z.string(),
    to: z.string(),
    events: count,
    notes: texts,
  }),
  show: versioned({ store: z.string(), runs: z.array(runRow).describe('newest first') }),
  'show RUN': versioned({
    id: z.string(),
    folder: z.string(),
    outcome: z.enum(rowOutcomes),
    missing: texts.describe('files that could not be read, with the reason'),
    run: runRecord.exactOptional(),
    verdict: verdictRecord.exactOptional(),
    numbers: runStatsSchema.exactOptional(),
    report: z.string().exactOptional().describe('path of report.html, if it exists'),
  }),
  'show RUN OTHER': runDifference,
  serve: versioned({
    url: z.string().describe('address with the token; gives access to all runs'),
    host: z.string(),
    port: count,
    store: z.string(),
    changes: z.enum(['allowed', 'refused']),
  }).describe('Printed once, when the server is ready.'),
  cluster: versioned({
    url: z.string().describe('address of the HTTP interface'),
    token: z.string().describe('for the header `Authorization: Bearer TOKEN`'),
  }).describe('Printed once, when the cluster is ready; also without `--json`.'),
  list: versioned({
    systems: z.array(
      z.object({
        ...plugIn,
        version: z.string().describe('the usual version'),
        versions: texts.describe('all versions for `--version`'),
        unavailableVersions: texts.exactOptional().describe("versions without an image for the engine's processor"),
        nodes: z.object({ default: count, allowed: z.array(count) }),
        workloads: texts,
        promises: z.record(z.string(), z.string()).describe('promise of each workload with the default options'),
        options: z.record(z.string(), option),
        unavailable,
      }),
    ),
    clients: z
      .array(z.object({ ...plugIn, workloads: texts, options: z.record(z.string(), option) }))
      .describe('clients for your own system (`--client`)'),
    workloads: z.array(z.object({ ...plugIn, client: z.string(), levels, options: z.record(z.string(), option) })),
    programWorkloads: z
      .array(z.object({ ...plugIn, levels, options: z.record(z.string(), option) }))
      .describe('workloads for `--program`'),
    faults: z.array(
      z.object({
        ...plugIn,
        group: z.string().describe('what it acts on, such as network or disk'),
        kinds: z.array(z.object(plugIn)).exactOptional().describe('for `NAME:KIND`'),
      }),
    ),
    templates: z.array(
      z.object({
        ...plugIn,
        source: z.string(),
        parameters: z.record(z.string(), option),
      }),
    ),
    checkers: z.array(z.object({ ...plugIn, options: z.record(z.string(), option).exactOptional() })),
    models: z.array(z.object(plugIn)),
    rules: z.array(
      z.object({
        ...plugIn,
        group: z.string().describe('the workloads or checkers that have the rule'),
        isMain: z.boolean().describe('a run that does not test a main rule is unknown'),
        situation: z.string().describe('what must happen to test the rule'),
        source: z.string(),
      }),
    ),
    excuses: z.array(z.object({ ...plugIn, needs: z.string().describe('evidence without which it does not pass') })),
    knownBugs: bugs,
    seededBugs: bugs,
  })
    .partial()
    .required({ version: true }),
  doctor: versioned({
    support: z.array(
      z.object({
        name: z.string(),
        state: z.enum(['ok', 'limited', 'missing']),
        says: z.string(),
      }),
    ),
  }),
  clean: versioned({
    containers: texts,
    networks: texts,
    volumes: texts,
    folders: texts,
    images: texts,
    cacheEntries: texts.describe('files of images and bundles, cached for virtual time'),
  }).describe('Names of everything that was removed.'),
  init: versioned({
    start: z.string(),
    files: texts.describe('files that were written'),
    next: texts.describe('commands to try next'),
  }),
  shrink: versioned({
    ...conclusion,
    runs: count.describe('runs until the violation showed again'),
    ...minimized,
  }),
  replay: versioned({
    folder: z.string().exactOptional().describe('folder of the first replay with the worst outcome'),
    results: z.array(verdictRecord).describe('one verdict per replay'),
    excuses: usedExcuses.exactOptional(),
    repeated: violationRateSchema.exactOptional().describe('with --runs or --seeds'),
    identical: count.exactOptional().describe('replays that gave the recorded history'),
    finding: findingStatus.exactOptional().describe('if the recorded run had a violation, and its replay has none'),
    branches: branchesRecord.exactOptional().describe('with --branch'),
  }),
}
