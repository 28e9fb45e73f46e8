/**
 * Measures the speed of the simulation: simulated seconds per CPU second for Raft with five nodes and ten clients at
 * several rates, and runs per minute for a default hunt. The baseline is a bare event loop with the same number of
 * empty steps.
 *
 *   npm run bench -- simulation
 *
 * Uses CPU time, so that other load on the machine does not count. The time covers planning, cluster start-up, the run,
 * its final reads and checking. Results are medians of several rounds, after one warm-up round.
 */

import { Scheduler } from '../harness/backends/shared/simulated/scheduler.ts'
import { loadCatalog } from '../harness/base/catalog.ts'
import { planRun } from '../harness/run/plan.ts'
import { runInMemory, type SimulatedRun } from '../harness/run/simulate.ts'
import { drawRun, type Hunt } from '../harness/search/hunt/draw.ts'
import { formatTable, median, startCpuClock } from './measure.ts'

const SYSTEM = 'raft'
/** The rates to measure, in operations per second. Hunts choose 30, 100 or 300, and `schism test` defaults to 200. */
const RATES = [30, 100, 200]
const ROUNDS = 5
/** The length of a fixed-rate run and of a hunt's run, in simulated seconds. */
const RUN_S = 60
const HUNT_S = 10
/** The number of runs at a fixed request rate in each round of measurement. */
const RUNS = 6
/** The number of runs with random faults, as `schism hunt` makes them, in each round. */
const TRIALS = 60
/** The number of pending events in the bare loop, about the same as in a real run. */
const PENDING_EVENTS = 30

const catalog = await loadCatalog()
const target: Hunt = { system: SYSTEM, backend: 'sim', options: {}, timeLimitS: HUNT_S }

const main = async (): Promise<void> => {
  const runs = []
  for (const rate of RATES) {
    const rounds = await measureRounds((seed) => runSteadyLoad(rate, seed), RUNS)
    runs.push([rate, ...(await summarizeRounds(rounds, (round) => round.simulatedS / round.cpuS))])
  }
  console.log(formatTable([`${RUN_S} s, operations/s`, 'times real time', ...SHARED_COLUMNS], runs))
  const hunts = await measureRounds((seed) => runInMemory(drawRun(target, seed, catalog), catalog), TRIALS)
  const row = await summarizeRounds(hunts, (round) => (TRIALS * 60) / round.cpuS)
  console.log(`\n${formatTable(['hunt', 'runs a minute a core', ...SHARED_COLUMNS], [[SYSTEM, ...row]])}`)
}

/** The columns that both tables share. */
const SHARED_COLUMNS = ['steps a simulated second', 'µs a step', 'bare loop µs a step', 'ratio']

interface Round {
  readonly cpuS: number
  readonly simulatedS: number
  readonly steps: number
}

/** Times rounds of `trials` runs with consecutive seeds, and discards the first round as warm-up. */
const measureRounds = async (
  trial: (seed: number) => Promise<SimulatedRun>,
  trials: number,
): Promise<readonly Round[]> => {
  const rounds: Round[] = []
  for (let round = 0; round <= ROUNDS; round++) {
    let simulatedS = 0
    let steps = 0
    const cpuSeconds = startCpuClock()
    for (let seed = 1; seed <= trials; seed++) {
      const simulated = await trial(round * trials + seed)
      simulatedS += simulated.simulatedS
      steps += simulated.steps
    }
    rounds.push({ cpuS: cpuSeconds(), simulatedS, steps })
  }
  return rounds.slice(1)
}

const summarizeRounds = async (
  rounds: readonly Round[],
  speed: (round: Round) => number,
): Promise<readonly number[]> => {
  const stepUs = median(rounds.map(({ cpuS, steps }) => (cpuS * 1e6) / steps))
  const bareUs = await bareStepUs(median(rounds.map(({ steps }) => steps)))
  const rate = median(rounds.map(({ steps, simulatedS }) => steps / simulatedS))
  return [median(rounds.map(speed)), rate, stepUs, bareUs, stepUs / bareUs]
}

/** A run at a fixed rate, without faults. */
const runSteadyLoad = (rate: number, seed: number): Promise<SimulatedRun> =>
  runInMemory(
    planRun(
      {
        system: SYSTEM,
        faults: [],
        backend: 'sim',
        nodes: 5,
        timeLimitS: RUN_S,
        rate,
        concurrency: 10,
        operationTimeoutMs: 2000,
        seed,
        options: {},
      },
      catalog,
    ),
    catalog,
  )

/** The cost of an empty scheduler step, in µs. */
const bareStepUs = async (steps: number): Promise<number> => {
  const rounds: number[] = []
  for (let round = 0; round < ROUNDS; round++) rounds.push(await bareLoopUs(steps))
  return median(rounds) / steps
}

const bareLoopUs = async (steps: number): Promise<number> => {
  const scheduler = new Scheduler()
  let left = steps
  const over = new Promise<void>((resolve) => {
    const step = (): void => {
      if (--left > 0) scheduler.at(scheduler.now() + 1e6, step)
      if (left > 0) return
      resolve()
      scheduler.notifyPromiseSettled()
    }
    for (let one = 0; one < PENDING_EVENTS; one++) scheduler.at(one, step)
  })
  const cpuSeconds = startCpuClock()
  await scheduler.run(over)
  return cpuSeconds() * 1e6
}

await main()
