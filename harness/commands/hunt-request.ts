/** The request for one hunt, and the command that repeats it. */
import { quote } from '../../results/command-line.ts'
import { formatParameters } from '../../results/contracts/run-parameters.ts'
import { formatSystem } from '../../results/contracts/user-system.ts'
import { omitUndefined } from '../../results/defined.ts'
import { formatPlugIns } from '../run/own-files.ts'
import type { Hunt } from '../search/hunt/draw.ts'
import type { Suspicion } from '../search/loop/suspicions.ts'
import type { Shard } from '../search/memory/order.ts'
import type { MinimizedFinding } from '../search/minimize/minimize.ts'
import type { HuntRequest } from './open-hunt.ts'
import type { UnminimizedViolations } from './unminimized.ts'

export interface HuntProgress {
  /** The absolute path of the hunt's page. */
  readonly page: string
  readonly found: readonly MinimizedFinding[]
  readonly unminimized: UnminimizedViolations['first']
  /** The oldest violation that no run from the start has confirmed. */
  readonly suspicion?: Suspicion | undefined
}

export interface SingleHuntRequest extends HuntRequest {
  /** A range such as `1..1000`. Each seed generates one run. */
  readonly seeds?: string | undefined
  /** Whether to continue after a violation. */
  readonly all?: boolean | undefined
  /** Whether the hunt continues earlier ones. With a seed or an expected violation, it never does. */
  readonly remembers?: boolean | undefined
  readonly shard?: Shard | undefined
  /** Called after the request is validated, before the first run. */
  readonly onStart?: () => void
  /** Called when the page of the running hunt has new content. */
  readonly onPage?: (progress: HuntProgress) => void
}

/** The command that repeats a hunt. Its system and options come from `hunt`, because the request may have secrets. */
export const formatHuntCommand = (hunt: Hunt, request: SingleHuntRequest): string => {
  const { parameters, planFile: plan, seeds, runs, budgetMs, level, all } = request
  const { expect } = parameters
  const budget = budgetMs && `${budgetMs / 1000}s`
  const search = Object.entries(omitUndefined({ plan, seeds, runs, budget, level }))
  const { userSystem = hunt.system } = hunt
  // A configuration names the workload of a program with the program, and the command line as a parameter.
  const ofProgram = typeof userSystem === 'object' && 'program' in userSystem && { workload: userSystem.workload }
  const words = [
    ...formatSystem(userSystem),
    ...formatPlugIns(hunt.plugIns),
    ...formatParameters({ ...ofProgram, ...parameters }),
    ...(parameters.faults?.length === 0 ? ['--faults', 'none'] : []),
    ...Object.entries(hunt.options).flatMap(([name, value]) => ['--option', `${name}=${value}`]),
    ...search.flatMap(([name, value]) => [`--${name}`, String(value)]),
    ...(hunt.withoutFaults ? ['--without-faults', hunt.withoutFaults.join()] : []),
    ...(all ? ['--all'] : []),
    ...(expect === undefined ? [] : ['--expect', expect ? `violation:${expect}` : 'violation']),
  ]
  return `npx schism hunt ${words.map(quote).join(' ')}`
}
