/** The two things that the benchmark does with a bug: it proves its harm, and it hunts it. */
import { execa } from 'execa'
import { pluralize } from '../../results/report/text.ts'
import type { Bug, Command, Finding, Subject } from './bug.ts'
import type { Hunted } from './score.ts'
import type { Sighting, Workbench } from './workbench.ts'

type Executor = Pick<Workbench, 'execute'>

const describe = ({ anomalies: [first] }: Finding): string => `${first?.type}: ${first?.summary}`

/** Executes the plan of a bug until it shows, and then on its control. @throws unless the control is valid */
export const prove = async (workbench: Executor, bug: Bug): Promise<string> => {
  const execute = (command: Command, seed: number) => {
    const words = command.argv[0] === 'replay' ? ['--seeds', `${seed}..${seed}`] : ['--seed', `${seed}`]
    return workbench.execute({ ...command, argv: [...command.argv, ...words] })
  }
  let last = ''
  for (const seed of bug.seeds) {
    const { outcome, sightings } = await execute(bug.prove(false), seed)
    const shown = sightings.find(bug.explains)
    last = sightings[0] ? describe(sightings[0]) : outcome
    if (shown === undefined) continue
    const control = await execute(bug.prove(true), seed)
    if (control.outcome !== 'valid') throw new Error(`with seed ${seed}, the control's outcome is ${control.outcome}`)
    for (const half of bug.halves ?? []) {
      const alone = await execute(half, seed)
      if (alone.outcome !== 'valid') throw new Error(`with seed ${seed}, one fault alone gives ${alone.outcome}`)
    }
    return `seed ${seed}: ${describe(shown)}`
  }
  throw new Error(`no seed shows it; the last run: ${last}`)
}

/** Executes the script of a bug that no plan can show. @throws unless it sees the harm, and none in the control */
export const reproduce = async (workbench: Pick<Workbench, 'install'>, bug: Bug): Promise<string> => {
  const execute = async ({ argv, project }: Command) =>
    (await execa(process.execPath, argv, { cwd: await workbench.install(project!) })).stdout
  const harm = await execute(bug.prove(false))
  if (harm === '') throw new Error('its reproduction sees no harm')
  const inControl = await execute(bug.prove(true))
  if (inControl !== '') throw new Error(`in the control, ${inControl}`)
  return `without schism, which lacks ${bug.missingFault}: ${harm}`
}

/** Builds the images of a subject, which must not count as time of its hunts. */
export const warmUp = (workbench: Executor, subject: Subject): Promise<unknown> =>
  workbench.execute({
    ...subject,
    argv: ['hunt', ...subject.argv, ...'--runs 1 --time-limit 1 --shrink 1ms'.split(' ')],
  })

const findFirst = (seen: readonly Sighting[], { explains }: Bug) =>
  seen.find((one) => !one.isWithdrawn && explains(one))

const round = (seconds: number): number => Math.round(seconds * 10) / 10

/**
 * Hunts with default options until all `bugs` have shown, or up to the cap. For a control, `bugs` is empty.
 * @param others further bugs of the subject, which are neither awaited nor reported
 * @throws if the hunt ends before that with something left to try, or if no run of a control has a verdict
 */
export const hunt = async (
  workbench: Executor,
  subject: Subject,
  bugs: readonly Bug[],
  { seed, capS }: { readonly seed: number; readonly capS: number },
  others: readonly Bug[] = [],
): Promise<Hunted> => {
  const hasAll = (seen: readonly Sighting[]) => bugs.length > 0 && bugs.every((bug) => findFirst(seen, bug))
  // A version can have several bugs, so the hunt goes on after a violation, and spends no time on minimizing it.
  const argv = ['hunt', ...subject.argv, ...`--seed ${seed} --jobs 1 --all --shrink-runs 0 --budget 1h`.split(' ')]
  const { outcome, runs, validRuns, finders, sightings, usedS, document } = await workbench.execute(
    { ...subject, argv },
    (seen, usedS) => usedS >= capS || hasAll(seen),
  )
  if (usedS < capS && !hasAll(sightings) && !document?.coverage.hasEnded) {
    const seen = `${pluralize(sightings.length, 'violation')} in ${round(usedS)} processor seconds`
    throw new Error(`the hunt has ended early as ${outcome}, with ${seen}; is the host busy?`)
  }
  if (bugs.length === 0 && validRuns === 0 && sightings.length === 0) throw new Error('no run of the control is valid')
  const found = bugs.flatMap((bug) => {
    const first = findFirst(sightings, bug)
    return first ? [[bug.name, round(first.atS)] as const] : []
  })
  const unexplained = sightings.filter((one) => ![...bugs, ...others].some((bug) => bug.explains(one)))
  const byType = new Map(unexplained.toReversed().map((one) => [one.anomalies[0]?.type, describe(one)]))
  return {
    subject: subject.name,
    seed,
    usedS: round(usedS),
    runs,
    foundS: Object.fromEntries(found),
    finders,
    unexplained: [...byType.values()],
  }
}
