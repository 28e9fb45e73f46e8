/** Runs that play one round after another (`deck.ts`, `pairs.ts`). Most bugs of replicas lie in a failover. */

import type { RunRecord } from '../../../results/contracts/run.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { backends } from '../../backends/index.ts'
import { random } from '../../base/random.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { Random } from '../../plugin/random.ts'
import { planRun } from '../../run/plan.ts'
import { builtIn } from '../../run/schedule/built-in.ts'
import { changesMembers, destroysData, isCommand } from '../../run/schedule/overlap.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import { listRounds, nameRound, type Round, SKEW_WEIGHTS } from './deck.ts'
import { buildHuntTopology, drawRun, findPlannableFaults, hasPerformanceGoals, possibleFaults } from './draw.ts'
import { findLeast } from './find-least.ts'
import type { Knowledge } from './knowledge.ts'
import { namePair, PairDealer } from './pairs.ts'
import { RoundSchedule, type RoundsRequest } from './round-schedule.ts'
import type { ChosenRun, Seeds } from './scheduler.ts'
import { findLightOptions, type Variety } from './variety.ts'

/** Without a time limit from the user, a run lasts for this many failovers, within these bounds. */
const LENGTH = { failovers: 10, shortestS: 12, longestS: 100 }
/** Rounds depend on the order of events and not on load, so they use a cheap rate; operations per second. */
const RATE = 30
/** Three nodes run fast, and one more failure already costs them their majority. */
const SIZE_WEIGHTS: Readonly<Record<number, number>> = { 1: 2, 3: 6 }
/** The delay of each packet, as a share of the failover time. Without one, an election and a commit take no time. */
const LATENCIES = [0.015, 0, 0.005, 0.03]
/** The least that the fault `slow` accepts. */
const MIN_LATENCY_MS = 5
/** A round that has missed its target stays untried, until that has happened this often. */
const MAX_MISSES = 3
const PATIENT_RUNS = [0, 4, 12]
/** This many runs continue from one snapshot. Then another seed brings other calls. */
const RUNS_PER_SEED = 10

/** How often a fault is the subject of a pair: the user's `own`, one that is named or changes members, or another. */
const SUBJECT_WEIGHTS = { own: 36, wanted: 12, other: 1 }
/** The runs of pairs for each run of the deck, by the heaviest subject. */
const PAIR_SHARES = { own: 1, wanted: 0.4, other: 0.15 }
/** Clocks are shifted in one run of this many. Commands are used in all the others. */
const RUNS_PER_SKEW = 3

type Dealt = { readonly name: string; readonly episodes: readonly number[] }

/** After a loss of data, a further fault could destroy more than the system tolerates. */
const endsRun = (fault: Fault): boolean => destroysData(fault) || fault.maxEpisodes !== undefined

const withoutCommands = (faults: ReadonlyMap<string, Fault>) =>
  new Map([...faults].filter(([, fault]) => !isCommand(fault)))

export class RoundPlanner {
  isPossible = true
  private readonly untried = { deck: true, pairs: false }
  private runs = 0
  private seed: number

  /** @param isTimeLimitOpen whether the runs may have another length than the hunt's */
  constructor(
    private readonly knowledge: Knowledge,
    private readonly variety: Variety,
    private readonly seeds: Seeds,
    private readonly isTimeLimitOpen: boolean,
  ) {
    this.seed = seeds.shared
  }

  get hasUntried(): boolean {
    return this.untried.deck || this.untried.pairs
  }

  private get hasReplicas(): boolean {
    const { policy, hunt } = this.knowledge
    // Two replicas are swept like an application, unless the user names the faults.
    return Boolean(policy.seeksFailovers || (policy.needsUsualFaults && hunt.faults))
  }

  /** @param due the faults that come first, each in a round of its own */
  next(due: readonly string[] = []): ChosenRun | string {
    const { knowledge, variety } = this
    const nodes = variety.take(
      'rounds on',
      due[0] ? [variety.sizes[0]!] : variety.sizes,
      (size) => SIZE_WEIGHTS[size] ?? 1,
    )
    const request = this.describeRun(nodes, random(this.seed).fork(`rounds ${this.runs}`))
    const schedule = new RoundSchedule(request)
    const isDue = due.some((name) => request.faults.has(name) && !isCommand(request.faults.get(name)!))
    const pairs = isDue ? [] : this.dealPairs(schedule, request, nodes)
    const dealt = pairs.length > 0 ? pairs : this.deal(schedule, request, nodes, new Set(due))
    if (nodes === variety.sizes[0]) {
      const isNew = dealt.some(({ name }) => variety.count(name) === 1)
      this.isPossible = dealt.length > 0
      this.untried[pairs.length > 0 ? 'pairs' : 'deck'] = isNew
    } else if (dealt.length === 0) return this.next()
    if (dealt.length === 0) return 'it needs other faults or longer runs'
    schedule.addRiders(this.chooseRiders(request, due))
    const runsPerSeed = backends[knowledge.hunt.backend].recordsEvents ? RUNS_PER_SEED : 1
    if (this.runs > 0 && this.runs % runsPerSeed === 0) this.seed = this.seeds.takeNew()
    const mayEndEarly = this.isTimeLimitOpen && request.patienceS < request.timeLimitS
    const timeLimitS = mayEndEarly ? Math.ceil(schedule.endS) : request.timeLimitS
    this.runs++
    return {
      run: this.plan(schedule.episodes, { ...request, timeLimitS }, nodes),
      learn: ({ activity, verdict }) => {
        const hasHit = (episode: number) => activity?.effectiveEpisodes?.includes(episode)
        // Without a verdict, only the last round counts. It may be one that the system does not claim to survive.
        const isJudged = (nth: number) => verdict.valid !== 'unknown' || nth === dealt.length - 1
        const missed = dealt.filter((one, nth) => !isJudged(nth) || !one.episodes.every(hasHit)).map(({ name }) => name)
        // The run may have ended before the later ones.
        if (missed.length > 0) variety.add([`missed ${missed[0]}`])
        for (const name of missed) if (variety.count(`missed ${name}`) < MAX_MISSES) variety.add([name], -1)
      },
    }
  }

  private describeRun(nodes: number, random: Random): RoundsRequest {
    const { hunt, system, catalog, failoverS: usualS, failoversS } = this.knowledge
    const topology = buildHuntTopology(hunt, system, nodes)
    const usual = possibleFaults({ ...hunt, nodes }, system, catalog)
    // The user has named faults for the usual size. On one node, some would destroy the only copy of the data.
    const names = hunt.faults?.filter((name) => nodes >= this.variety.sizes[0]! || usual.includes(name)) ?? usual
    // Until a failover has been seen, some runs wait for one to their end, each twice as long as the one before.
    const tries = failoversS.length === 0 && topology.hasPrimaries ? PATIENT_RUNS.indexOf(this.runs) : -1
    const givenS = hunt.timeLimitS - (hunt.quietTimeS ?? 0)
    const wantedS = tries >= 0 ? givenS * 2 ** tries : Math.max(LENGTH.shortestS, Math.ceil(LENGTH.failovers * usualS))
    const timeLimitS = this.isTimeLimitOpen ? Math.min(LENGTH.longestS, wantedS) : givenS
    const failoverS = Math.min(usualS, timeLimitS / 6)
    const patienceS = tries >= 0 ? timeLimitS : roundSeconds(2.5 * usualS)
    const faults = findPlannableFaults(names, topology, catalog)
    return { faults, abilities: hunt.abilities ?? [], topology, timeLimitS, failoverS, patienceS, random }
  }

  /** Adds rounds to the schedule until it is full, and counts them. */
  private deal(schedule: RoundSchedule, { faults, random }: RoundsRequest, nodes: number, due: Set<string>) {
    const { variety } = this
    const deck = random.shuffle(listRounds(withoutCommands(faults), (strike) => schedule.isPossible(strike)))
    // Of the least tried rounds, the one whose opening is due comes first, and then the one whose second fault is.
    const rank = (round: Round): number => {
      const [tries = 0, openings = 0, seconds = 0] = nameRound(round, nodes).map((name) => variety.count(name))
      return 1e12 * tries + (1e6 * (openings + 1)) / round.opening.weight + (seconds + 1) / (round.second?.weight ?? 5)
    }
    const dealt: Dealt[] = []
    while (deck.length > 0) {
      // Every third round is a fault that has not yet acted alone, as long as there is one.
      const singles = deck.filter((one) => !one.opening.role && variety.count(nameRound(one, nodes)[0]!) === 0)
      const first = deck.filter(({ opening, second }) => !second && due.has(opening.fault))
      const round = findLeast(first[0] ? first : dealt.length % 3 === 2 && singles[0] ? singles : deck, rank)
      const episodes = schedule.add(round)
      if (episodes.length === 0 && dealt.length > 0) break
      if (episodes.length === 0) {
        deck.splice(deck.indexOf(round), 1)
        continue
      }
      due.delete(round.opening.fault)
      const names = nameRound(round, nodes)
      variety.add(names)
      dealt.push({ name: names[0]!, episodes })
      if (endsRun(faults.get(round.opening.fault)!)) break
    }
    return dealt
  }

  /** Like `deal`, for the pairs of any faults. Deals none if it is the turn of the deck. */
  private dealPairs(schedule: RoundSchedule, request: RoundsRequest, nodes: number): readonly Dealt[] {
    const { variety } = this
    const faults = withoutCommands(request.faults)
    const kinds = new Map([...faults.keys()].map((name) => [name, this.classify(name, nodes)]))
    const share = Math.max(0, ...kinds.values().map((kind) => (kind ? PAIR_SHARES[kind] : 0)))
    if (share === 0 || variety.take('deal', ['deck', 'pairs'], (from) => (from === 'deck' ? 1 : share)) === 'deck')
      return []
    const dealer = new PairDealer(faults, (strike) => schedule.canAim(strike), variety)
    const subjects = new Set(
      request.random.fork('subjects').shuffle([...faults.keys()].filter((one) => kinds.get(one))),
    )
    const chance = request.random.fork('pairs')
    const dealt: Dealt[] = []
    while (subjects.size > 0) {
      const subject = variety.take('pair of', [...subjects], (name) => SUBJECT_WEIGHTS[kinds.get(name)!])
      const pair = dealer.choose(subject, chance)
      const episodes = pair ? schedule.addPair(pair) : []
      if (pair === undefined || episodes.length === 0) {
        if (pair !== undefined && dealt.length > 0) break
        subjects.delete(subject)
        continue
      }
      variety.add([namePair(pair)])
      dealt.push({ name: namePair(pair), episodes })
      if ([pair.first, pair.later].some(({ fault }) => endsRun(faults.get(fault)!))) break
    }
    return dealt
  }

  /** Undefined if the fault is only the partner of others. The sweep pairs the built-in faults of an application. */
  private classify(name: string, nodes: number): keyof typeof SUBJECT_WEIGHTS | undefined {
    const { hunt, catalog } = this.knowledge
    const fault = catalog.faults.get(name)!
    if (fault.origin !== undefined) return 'own'
    if (!this.hasReplicas || nodes === 1) return undefined
    return hunt.faults?.includes(name) || changesMembers(fault) ? 'wanted' : 'other'
  }

  /** The commands or clock faults that go along with the rounds of this run. */
  private chooseRiders({ faults }: RoundsRequest, due: readonly string[]): readonly string[] {
    const commands = [...faults.keys()].filter((name) => isCommand(faults.get(name)!))
    const dueCommands = commands.filter((name) => due.includes(name))
    if (dueCommands.length > 0) return dueCommands
    const clocks = [...faults].filter(([, { acts }]) => acts === 'clock' && this.hasReplicas)
    if (clocks.length === 0 || this.runs % RUNS_PER_SKEW !== 1) return commands
    return clocks.flatMap(([name]) => Array<string>(SKEW_WEIGHTS[name] ?? 1).fill(name))
  }

  private plan(rounds: readonly PlannedEpisode[], request: RoundsRequest, nodes: number): RunRecord {
    const { hunt, catalog, policy } = this.knowledge
    const { timeLimitS: faultS, topology, random } = request
    const workload = this.variety.takeWorkload('rounds of')
    const isEven = hasPerformanceGoals(hunt) || !policy.seeksFailovers || nodes === 1
    // Every fourth run of a workload keeps its clients busy, so that logs grow until they are compacted.
    const isBusy =
      this.variety.take(`load of ${workload}`, ['light', 'busy'], (load) => (load === 'light' ? 3 : 1)) === 'busy'
    const hasBursts = !isEven && topology.hasPrimaries && !isBusy
    const light = isBusy || !backends[hunt.backend].recordsEvents ? {} : findLightOptions(workload, catalog)
    const options = { ...light, ...this.variety.takeOptions(workload, random) }
    // In bursts, each node needs clients that wait for a new leader, and others that do not.
    const usual = { rate: RATE, placement: 'spread', concurrency: Math.max(12, 2 * nodes) } as const
    const timeLimitS = faultS + (hunt.quietTimeS ?? 0)
    const run = drawRun({ ...usual, ...hunt, workload, nodes, options, timeLimitS }, this.seed, catalog)
    const episodes = [...rounds, ...(isEven ? [] : planLatency(rounds, request))]
    // A late round must leave the end of the run without faults.
    const quiet = [{ at: faultS, for: run.timeLimitS }]
    return planRun(
      { ...run, schedule: { start: 'idle', ...(hasBursts && { load: 'bursts' }), quiet, episodes } },
      catalog,
    )
  }
}

const planLatency = (rounds: readonly PlannedEpisode[], request: RoundsRequest): readonly PlannedEpisode[] => {
  const { faults, failoverS, timeLimitS, random } = request
  const ms = Math.round(1000 * failoverS * random.pick(LATENCIES))
  const slow = builtIn.slowLinks({ links: { of: 'all' }, ms, jitterMs: Math.floor(ms / 2), distribution: 'uniform' })
  const isFree = faults.has(slow.fault) && rounds.every(({ fault }) => fault !== slow.fault)
  return ms >= MIN_LATENCY_MS && isFree ? [{ at: 0, for: timeLimitS, ...slow }] : []
}
