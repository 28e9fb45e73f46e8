/**
 * Short runs of one configuration after another, because many bugs need only the right workload and options.
 *
 * 1. Each workload and each visit gets a *sample* without faults. So do the options that an untested rule asks for,
 *    and one replica alone, whose lost data no peer can repair.
 * 2. Later runs get the least tried pairs of options, more clients, and a condition (`conditions.ts`).
 */
import type { RunRecord } from '../../../results/contracts/run.ts'
import { backends } from '../../backends/index.ts'
import { random } from '../../base/random.ts'
import type { RunResult } from '../../executor/executor.ts'
import { planRun } from '../../run/plan.ts'
import { listVisitOptions } from '../../targets/test-file.ts'
import { choosePolicy } from '../policy/choose.ts'
import type { Sweep } from '../sweep/sweep.ts'
import { conditions } from './conditions.ts'
import { drawRun } from './draw.ts'
import type { Knowledge } from './knowledge.ts'
import type { ChosenRun, Seeds } from './scheduler.ts'
import { type Configuration, findLightOptions, type Variety } from './variety.ts'

const RATE = 40
const SAMPLE = { calls: 120, clients: 5 }
const BUSY = { calls: 200, clients: 10 }
/** The options of a run with a violation count as tried this often, because they would show the same bug again. */
const VIOLATION_TRIES = 5

const nameSample = ({ workload, nodes, options }: Configuration): string =>
  `sample ${workload} ${nodes} ${JSON.stringify(options)}`

export class ConfigurationSampler {
  /** Whether the last configuration has had all conditions, so that only other seeds are left. */
  isExhausted = false
  private runs = 0
  private runningSamples = 0
  private hasFailedSample = false
  /** A user's replica may need a peer, so a sample shows whether it works alone. That pays only if it syncs files. */
  private mayTryAlone: boolean
  /** The samples that this session still lacks. Each has only the options that it must have. */
  private readonly wanted: Configuration[]
  private readonly seenRules = new Set<string>()
  private readonly planned = new Set<string>()

  /** @param sweep gets each valid run without faults */
  constructor(
    private readonly knowledge: Knowledge,
    private readonly variety: Variety,
    private readonly seeds: Seeds,
    private readonly sweep: Pick<Sweep, 'explore'>,
  ) {
    const { workloads, sizes, allowsOneNode } = variety
    this.mayTryAlone = knowledge.policy.triesOneNode === true && allowsOneNode && !sizes.includes(1)
    const { hunt, catalog } = knowledge
    const listOptions = (workload: string) => listVisitOptions(catalog.workloads.get(workload)!, hunt.options)
    this.wanted = [
      ...workloads.flatMap((workload) =>
        listOptions(workload).map((options) => ({ workload, nodes: sizes[0]!, options })),
      ),
      ...(sizes.indexOf(1) > 0 ? [{ workload: workloads[0]!, nodes: 1, options: {} }] : []),
    ]
  }

  get isUrgent(): boolean {
    return this.wanted.length > 0
  }

  get hasSampled(): boolean {
    return this.wanted.length + this.runningSamples === 0
  }

  get lacksSamples(): boolean {
    return !this.hasSampled || this.hasFailedSample
  }

  next(): ChosenRun | string {
    const { hunt, threadedNodes, syncingNodes, policy } = this.knowledge
    if (!backends[hunt.backend].recordsEvents) return 'it needs virtual time'
    const isPlain = policy.mayBeStateless === true && threadedNodes.size + syncingNodes.size === 0
    this.isExhausted ||= isPlain && this.wanted.length === 0
    if (isPlain && this.wanted.length === 0) return 'the program has neither threads nor files'
    // On fast links, replicas hardly ever differ. So one lags in the main workload, before the others get a sample.
    const isSlowRunDue = policy.seeksFailovers && this.variety.workloads.length > 1 && this.planned.size === 1
    const isFirst = this.wanted.length > 0 && !isSlowRunDue
    this.runningSamples += Number(isFirst)
    const run = isFirst ? this.planSample() : this.planWithCondition()
    return { run, isSmall: true, learn: (result) => this.learn(run, result, isFirst) }
  }

  private planSample(): RunRecord {
    const { wanted, variety, seeds } = this
    const sample = wanted.shift()!
    // The same draws give all workloads the same settings of the servers, and so the same snapshot.
    const options = variety.takeOptions(sample.workload, random(seeds.shared), sample.options)
    this.planned.add(`${nameSample({ ...sample, options })} none`)
    return this.plan({ ...sample, options }, seeds.shared, SAMPLE)
  }

  private planWithCondition(): RunRecord {
    const { knowledge, variety, seeds, planned } = this
    const workload = variety.takeWorkload('short run of')
    const options = variety.takeOptions(workload, random(seeds.shared).fork(`${this.runs++}`))
    const configuration = { workload, options, nodes: variety.sizes[0]! }
    const usual = this.plan(configuration, seeds.shared, BUSY)
    const possible = Object.keys(conditions).filter((name) => conditions[name]!(usual, knowledge))
    // Data races are likeliest in the user's own threads, and need many runs.
    const isRacy = knowledge.policy.seeksDataRaces && [...knowledge.threadedNodes.values()].includes(true)
    const weights: Record<string, number> = { preemption: isRacy ? 4 : 0.4, midnight: 0.6, none: 0.5 }
    const untried = possible.filter((name) => !planned.has(`${nameSample(configuration)} ${name}`))
    const condition = variety.take(`${workload} with`, untried[0] ? untried : possible, (name) => weights[name] ?? 1)
    planned.add(`${nameSample(configuration)} ${condition}`)
    this.isExhausted = untried.length <= 1 && !isRacy
    const run = untried[0] ? usual : this.plan(configuration, seeds.takeNew(), BUSY)
    return planRun({ ...run, ...conditions[condition]!(run, knowledge) }, knowledge.catalog)
  }

  private plan(configuration: Configuration, seed: number, { calls, clients }: typeof SAMPLE): RunRecord {
    const { catalog } = this.knowledge
    // In so short a run, the first election and the final reads would weigh too much for these goals.
    const { expectLatency, expectMessagesPerOp, expectAvailability, ...hunt } = this.knowledge.hunt
    const usual = { rate: RATE, placement: 'spread', concurrency: Math.max(clients, configuration.nodes) } as const
    const options = { ...findLightOptions(configuration.workload, catalog), ...configuration.options }
    const { quietTimeS: _, ...drawn } = drawRun({ ...usual, ...hunt, ...configuration, options }, seed, catalog)
    const { reserveS = 0 } = choosePolicy(drawn, catalog)
    const timeLimitS = Math.max(1, calls / Math.max(drawn.rate, RATE / 10)) + reserveS
    return planRun({ ...drawn, timeLimitS, schedule: { start: 'idle', episodes: [] } }, catalog)
  }

  private learn(run: RunRecord, { verdict, recording }: RunResult, isFirst: boolean): void {
    const isSound = this.knowledge.policy.needsValidSample ? verdict.valid === true : verdict.valid !== false
    const hasWorked = isSound && recording?.calls.some(({ outcome }) => outcome === 'ok')
    this.runningSamples -= Number(isFirst)
    const { workload, nodes } = run
    if (!this.variety.sizes.includes(nodes) && verdict.valid !== true) return
    this.hasFailedSample ||= isFirst && !hasWorked
    if (this.mayTryAlone && hasWorked && recording?.events.some(({ type, at }) => type === 'sync' && at > 0)) {
      this.mayTryAlone = false
      this.wanted.push({ workload, nodes: 1, options: {} })
    }
    const isAtMidnight = run.startDate?.includes('T') && run.startDate !== this.knowledge.hunt.startDate
    if (verdict.valid === false) this.variety.add(this.variety.listPairs(run), VIOLATION_TRIES)
    else if (isSound && recording && run.faults.length === 0 && !isAtMidnight)
      this.sweep.explore(run, recording, isFirst, { rules: verdict.rules })
    if (run.faults.length === 0) this.variety.vainWorkloads[verdict.valid === 'unknown' ? 'add' : 'delete'](workload)
    if (verdict.valid === 'unknown') return
    const isOpen = (name: string) => name in run.options && !(name in this.knowledge.hunt.options)
    for (const { name, tested, options } of verdict.rules ?? []) {
      if (options === undefined || this.seenRules.has(`${workload} ${name}`)) continue
      this.seenRules.add(`${workload} ${name}`)
      if (tested === 0 && Object.keys(options).every(isOpen)) this.wanted.unshift({ workload, nodes, options })
    }
  }
}
