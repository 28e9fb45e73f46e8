/** Runs the drafts for the routes of a recording, and keeps the first one that works for each route. */
import { join } from 'node:path'
import { TEST_WORKLOAD } from '../../../results/contracts/application.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { EnvironmentError } from '../../base/errors.ts'
import { withTempFolder } from '../../base/temp-folder.ts'
import { toBranchJob } from '../../executor/job.ts'
import { planWorkload } from '../../judge/plan-workload.ts'
import { nameExchange } from '../../targets/har/write.ts'
import type { Draft, DraftCode, Drafter } from '../../targets/suite/drafts.ts'
import { type NewVisit, VisitFiles } from '../../targets/suite/visit-files.ts'
import { type CommandContext, withExecutors } from '../execution.ts'
import { loadGivenSystem } from '../system.ts'
import { planTest } from '../test.ts'
import { readTrial, type Trial } from './trial.ts'

/** A draft whose steps succeed costs several runs. After this many, more preparation seldom helps. */
const MAX_WORKING_DRAFTS = 3

export interface ChosenVisits {
  readonly visits: readonly (NewVisit & Pick<DraftCode, 'variables'>)[]
  /** Why each other route has no visit. */
  readonly leftOut: ReadonlyMap<string, string>
}

export interface ChoiceRequest {
  readonly drafts: ReadonlyMap<string, readonly Draft[]>
  readonly drafter: Drafter
  /** The routes that earlier recordings have dealt with. */
  readonly known: ReadonlySet<string>
  /** Writes a test with the visits that a folder has, and returns its path. */
  writeTest(folder: string): string
}

const withoutReads = (draft: Draft, { reads }: DraftCode, names: readonly string[]): Draft => ({
  ...draft,
  reads: [...reads].flatMap(([name, read]) => (names.includes(name) ? [] : read)),
})

class VisitChooser {
  visits: (ChosenVisits['visits'][number] & { readonly hasGlance: boolean })[] = []
  readonly covered: Set<string>
  readonly problems = new Map<string, string>()
  private readonly working = new Map<string, number>()

  constructor(
    private readonly request: ChoiceRequest,
    private readonly context: CommandContext,
  ) {
    this.covered = new Set(request.known)
  }

  /**
   * All drafts of a round are one test, and so share the start of the system. Only those that are needed are run.
   * @returns the drafts for another round: one without its broken reads, and the untried ones of its route
   */
  async runRound(drafts: readonly Draft[], folder: string): Promise<readonly Draft[]> {
    const { drafter, writeTest } = this.request
    const codes = drafts.map((draft) => drafter.format(draft))
    const names = new VisitFiles(folder).add(codes.map(({ text }, nth) => ({ stem: `draft${nth}`, text, routes: [] })))
    const context = { ...this.context, store: join(folder, 'runs'), jobs: 1 }
    const asked = { system: writeTest(folder), parameters: { seed: 1 }, options: {} }
    const { run, jobs } = await planTest(asked, { ...context, printLine: () => {} })
    const workload = (await loadGivenSystem(asked)).catalog.workloads.get(TEST_WORKLOAD)!
    const specs = new Map(Array.from(jobs, ({ spec }) => [spec.options.visit ?? names[0], spec as RunRecord]))
    const later: Draft[] = []
    await withExecutors(
      { ...context, printLine: () => {} },
      { title: 'schism init', runs: [run] },
      async ({ executor }) => {
        for (const [nth, draft] of drafts.entries()) {
          const { route } = draft.target
          if (this.covered.has(route) || this.working.get(route) === MAX_WORKING_DRAFTS) continue
          if (later.some(({ target }) => target.route === route)) {
            later.push(draft)
            continue
          }
          if (!this.problems.has(route)) context.printLine(`trying a visit for ${route}`)
          const spec: RunRecord = { ...specs.get(names[nth])!, schedule: { start: 'idle', episodes: [] } }
          const job = { ...toBranchJob(spec, false), keep: 'always', withoutReport: true } as const
          const result = await executor.run(job, context.signal)
          context.signal.throwIfAborted()
          const notReady = result.verdict.reasons.find(({ code }) => code === 'not-ready')
          if (notReady)
            throw new EnvironmentError(`the application does not start on virtual time: ${notReady.message}`)
          later.push(...this.learn(draft, codes[nth]!, readTrial(result, planWorkload(spec, workload).visit!)))
        }
      },
    )
    return later
  }

  /** Returns the repaired draft, if there is one. */
  private learn(draft: Draft, code: DraftCode, { problem, hasRun, seen, broken, blind }: Trial): readonly Draft[] {
    const { route } = draft.target
    const steps = seen.flatMap((name) => code.steps.get(name) ?? [])
    if (problem === undefined && steps.includes(draft.target)) {
      const routes = [...new Set(steps.map((step) => step.route))].filter((one) => !this.request.known.has(one))
      const kept = withoutReads(draft, code, blind.length < code.reads.size ? blind : [])
      const { text, variables } = this.request.drafter.format(kept)
      // An earlier visit may be only the beginning of this one.
      this.visits = this.visits.filter((one) => one.hasGlance || !one.routes.every((its) => routes.includes(its)))
      this.visits.push({
        stem: nameExchange(draft.target),
        text,
        variables,
        routes,
        hasGlance: draft.glance !== undefined,
      })
      for (const one of routes) this.covered.add(one)
      return []
    }
    if (hasRun) this.working.set(route, (this.working.get(route) ?? 0) + 1)
    const isUnseen = hasRun && broken.length === 0 && (problem === undefined || blind.length === code.reads.size)
    const reason = isUnseen ? 'no read of the suite shows its effect' : `it does not repeat in a new system: ${problem}`
    if (hasRun || !this.problems.has(route)) this.problems.set(route, reason)
    const repaired = withoutReads(draft, code, broken)
    return problem !== undefined && broken.length > 0 && repaired.reads.length > 0 ? [repaired] : []
  }
}

/** @throws EnvironmentError if the application does not start */
export const chooseVisits = async (request: ChoiceRequest, context: CommandContext): Promise<ChosenVisits> => {
  const chooser = new VisitChooser(request, context)
  // A long visit also covers the routes of its first steps.
  let drafts: readonly Draft[] = [...request.drafts.values()]
    .toSorted(([a], [b]) => b!.steps.length - a!.steps.length)
    .flat()
  while (drafts.length > 0) drafts = await withTempFolder((folder) => chooser.runRound(drafts, folder))
  const { visits, covered, problems } = chooser
  return { visits, leftOut: new Map([...problems].filter(([route]) => !covered.has(route))) }
}
