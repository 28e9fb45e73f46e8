/**
 * `npm run bench -- hunts [full | quick | visits | proofs] [NAME …]`: measures how soon default hunts find the bugs of
 * `corpus/benchmark/`, as Magma does for fuzzers (Hazimeh, Herrera and Payer 2020). Its README explains it.
 *
 *   --save FILE        keep the results there; a second call does only the hunts that the file lacks
 *   --checkout FOLDER  measure the schism that is built there; default: this one
 *   --jobs N           hunts at the same time; default: one per core
 *   --cap N            stop a hunt after this many processor seconds; default: that of the tier
 *   --seeds N          hunt each bug with this many seeds; default: 3, and 1 for quick and visits
 */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { availableParallelism, cpus } from 'node:os'
import { basename, dirname } from 'node:path'
import { parseArgs } from 'node:util'
import { execa } from 'execa'
import { messageOf } from '../harness/base/errors.ts'
import { runConcurrently } from '../harness/base/promises.ts'
import { pathInPackage } from '../harness/base/version.ts'
import { writeAtomically } from '../results/store.ts'
import { type Bug, countSeeds, type Subject } from './hunting/bug.ts'
import { heldBack, bugs as ordinaryBugs } from './hunting/bugs.ts'
import { formatScores, listControlViolations, type Measurement } from './hunting/score.ts'
import { hunt, prove, reproduce, warmUp } from './hunting/trials.ts'
import { visitBugs } from './hunting/visits.ts'
import { Workbench } from './hunting/workbench.ts'

const allBugs = [...ordinaryBugs, ...visitBugs]
const TIERS = {
  full: { seeds: 3, capS: 120, hasControls: true, bugs: ordinaryBugs },
  quick: { seeds: 1, capS: 60, hasControls: false, bugs: ordinaryBugs.filter(({ name }) => !heldBack.has(name)) },
  // That is the time of a default hunt on two cores.
  visits: { seeds: 1, capS: 600, hasControls: true, bugs: visitBugs },
  proofs: { seeds: 0, capS: 0, hasControls: true, bugs: allBugs },
}

const refuse = (message: string): never => {
  console.error(`bench hunts: ${message}`)
  process.exit(254)
}

const parseCount = (name: string, text: string | undefined, usual: number): number =>
  text === undefined ? usual : /^[1-9]\d*$/.test(text) ? Number(text) : refuse(`--${name} ${text}: expected a count`)

const text = { type: 'string' } as const
const options = { save: text, checkout: text, jobs: text, cap: text, seeds: text }

const readArguments = () => {
  try {
    return parseArgs({ args: process.argv.slice(3), allowPositionals: true, options })
  } catch (error) {
    const [problem] = messageOf(error).split(/\.\s/)
    return refuse(`${problem}; expected --${Object.keys(options).join(', --')}, each with a value`)
  }
}

const { values, positionals } = readArguments()
const tierName = Object.hasOwn(TIERS, positionals[0] ?? '') ? (positionals.shift() as keyof typeof TIERS) : 'full'
const { hasControls, bugs: tierBugs, ...tier } = TIERS[tierName]
const jobs = parseCount('jobs', values.jobs, availableParallelism())
const capS = parseCount('cap', values.cap, tier.capS)
const seeds = countSeeds(parseCount('seeds', values.seeds, tier.seeds))
const checkout = values.checkout ?? pathInPackage('.')

for (const start of positionals.filter((start) => !tierBugs.some(({ name }) => name.startsWith(start))))
  refuse(`${start}: expected ${Object.keys(TIERS).join(', ')}, or the beginning of the name of a bug in that tier`)
const bugs = tierBugs.filter(({ name }) => positionals.length === 0 || positionals.some((one) => name.startsWith(one)))

const interruption = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort())
let failures = 0

/** Executes the tasks, and prints one line for each. A task that throws does not stop the others. */
const executeAll = async (tasks: readonly (readonly [name: string, work: () => Promise<string>])[]): Promise<void> => {
  const waiting = [...tasks]
  let done = 0
  const execute = async ([name, work]: (typeof tasks)[number]): Promise<void> => {
    const result = await work().catch((error: Error) => {
      if (!interruption.signal.aborted) failures++
      return `FAILED: ${error.message}`
    })
    if (!interruption.signal.aborted) console.error(`${++done}/${tasks.length} ${name}: ${result}`)
  }
  await runConcurrently(
    () => jobs,
    () => (waiting.length === 0 || interruption.signal.aborted ? undefined : execute(waiting.shift()!)),
  )
}

/** Names the measured code by its commit, and by a digest of its uncommitted changes. */
const identifyCheckout = async (): Promise<string> => {
  const git = async (...words: string[]) => (await execa('git', words, { cwd: checkout })).stdout
  const changes = await git('diff', 'HEAD')
  const digest = changes && `+${createHash('sha256').update(changes).digest('hex').slice(0, 8)}`
  return `${await git('rev-parse', '--short=8', 'HEAD')}${digest}`
}

const openMeasurement = async (): Promise<Measurement> => {
  const empty = { commit: await identifyCheckout(), processor: cpus()[0]!.model, capS, hunts: [] }
  if (values.save === undefined || !existsSync(values.save)) return empty
  const saved: Measurement = JSON.parse(readFileSync(values.save, 'utf8'))
  const [found, expected] = [saved, empty].map((one) => `${one.commit} on ${one.processor}, capped at ${one.capS} s`)
  return found === expected ? saved : refuse(`${values.save} has ${found}; expected ${expected}`)
}

const listDistinct = (select: (bug: Bug) => Subject): readonly Subject[] => [
  ...new Map(bugs.map(select).map((subject) => [subject.name, subject])).values(),
]

/** @returns whether no control has a violation */
const measure = async (workbench: Workbench, opened: Measurement): Promise<boolean> => {
  const hunts = [...opened.hunts]
  const measurement = { ...opened, hunts }
  // A control that has other bugs serves only in the proofs.
  const isClean = ({ name }: Subject) => allBugs.every(({ subject }) => subject.name !== name)
  const controls = hasControls ? listDistinct(({ control }) => control).filter(isClean) : []
  // The order lets an interrupted benchmark cover every bug with its first seed.
  const missing = seeds
    .flatMap((seed) =>
      [...listDistinct(({ subject }) => subject), ...(seed === 1 ? controls : [])].map((subject) => ({
        subject,
        seed,
      })),
    )
    .filter(({ subject, seed }) => !hunts.some((one) => one.subject === subject.name && one.seed === seed))
  const warm = new Map<string, Promise<unknown>>()
  const execute = async (subject: Subject, seed: number): Promise<string> => {
    await warm.getOrInsertComputed(subject.name, () => warmUp(workbench, subject))
    // A saved hunt must serve all bugs of its subject, whichever were asked for.
    const isOfSubject = (bug: Bug) => bug.subject.name === subject.name
    const hunted = await hunt(
      workbench,
      subject,
      tierBugs.filter(isOfSubject),
      { seed, capS },
      allBugs.filter(isOfSubject),
    )
    hunts.push(hunted)
    if (values.save)
      writeAtomically(dirname(values.save), basename(values.save), `${JSON.stringify(measurement, null, 2)}\n`)
    return ['done', ...hunted.unexplained].join('\n    unexplained: ')
  }
  await executeAll(missing.map(({ subject, seed }) => [`${subject.name}, seed ${seed}`, () => execute(subject, seed)]))
  console.log(formatScores(measurement, bugs, heldBack))
  const lacking = missing.length - (hunts.length - opened.hunts.length)
  if (lacking > 0) console.log(`INCOMPLETE: ${lacking} of the hunts have no result, and do not count`)
  const violations = listControlViolations(
    measurement,
    bugs.filter(({ control }) => isClean(control)),
  )
  for (const line of violations) console.log(`VIOLATION in the control ${line}`)
  return violations.length === 0
}

const opened = await openMeasurement()
const workbench = new Workbench(checkout, interruption.signal)
if (tierName === 'proofs')
  await executeAll(bugs.map((bug) => [bug.name, () => (bug.missingFault ? reproduce : prove)(workbench, bug)]))
else if (!(await measure(workbench, opened))) failures++
const { aborted } = interruption.signal
// An interrupted benchmark may have a violation in a control, and those runs are the evidence.
if (failures > 0) console.error(`The benchmark has failed. Its runs are in ${workbench.folder}`)
else workbench.remove()
process.exitCode = aborted ? 130 : Math.min(failures, 1)
