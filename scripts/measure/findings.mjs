/**
 * Hunts every seeded bug of the reference systems and saves the findings in corpus/findings/. Bugs that already have a
 * result are skipped unless `--again` is given, so the script can be interrupted and resumed.
 *
 *   node scripts/measure/findings.mjs [--again] [--budget 60s] [--shrink 60s] [--jobs 2]
 *     [SYSTEM | SYSTEM:BUG | SYSTEM:none …]
 *   node scripts/measure/findings.mjs --containers 5 SYSTEM:BUG …     replay each finding five times in containers
 *
 * `SYSTEM:none` hunts the correct build (--seeds 1..1000), which must produce no violation.
 */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from '../setup.mjs'
import { runSchismAsJson } from './schism.mjs'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    again: { type: 'boolean', default: false },
    budget: { type: 'string', default: '60s' },
    shrink: { type: 'string', default: '60s' },
    'shrink-runs': { type: 'string' },
    seeds: { type: 'string', default: '1..1000' },
    jobs: { type: 'string', default: String(cpus().length) },
    containers: { type: 'string' },
  },
})

const findings = join(root, 'corpus', 'findings')

const write = (folder, name, value) => {
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, name), `${JSON.stringify({ version: 1, ...value }, null, 2)}\n`)
}

const elapsedSeconds = ({ tookMs }) => Math.round(tookMs / 100) / 10

const huntBug = async (system, bug) => {
  const folder = join(findings, system, bug)
  // A hunt would put its finding beside an earlier one.
  rmSync(join(folder, 'plan.json'), { force: true })
  const options = ['budget', 'shrink', 'shrink-runs', 'jobs'].flatMap((name) =>
    values[name] === undefined ? [] : [`--${name}`, values[name]],
  )
  const document = await runSchismAsJson(
    'hunt',
    system,
    `--option=bug=${bug}`,
    // These findings must prove that the checkers find the bug, without help from inside the system.
    ...['--assertions', 'off'],
    ...options,
    '--keep',
    findings,
  )
  if (document.finding !== undefined) {
    rmSync(join(folder, 'missed.json'), { force: true })
    const { runs, huntS, after } = document.hunt
    return `${runs} runs, ${huntS} s; ${after.operations} operations, ${after.episodes} faults`
  }
  rmSync(folder, { recursive: true, force: true })
  const runs = document.trials.length
  write(folder, 'missed.json', { runs, huntS: elapsedSeconds(document) })
  return `NOT FOUND in ${runs} runs, ${elapsedSeconds(document)} s`
}

const huntCorrect = async (system) => {
  const options = ['--seeds', values.seeds, '--budget', '1h', '--jobs', values.jobs, '--all']
  const document = await runSchismAsJson('hunt', system, ...options)
  const count = (wanted) => document.trials.filter(({ outcome }) => outcome === wanted).length
  const violations = count('violation')
  const unknown = count('unknown')
  const failed = count('error')
  const runs = document.trials.length
  const record = { runs, violations, unknown, failed, huntS: elapsedSeconds(document) }
  write(join(findings, system), 'correct.json', record)
  return `${runs} runs, ${violations} violations, ${unknown} unknown, ${failed} failed`
}

const replayInContainers = async (system, bug) => {
  const folder = join(findings, system, bug)
  const document = await runSchismAsJson('replay', folder, '--backend', 'docker', '--runs', values.containers)
  const { violations, runs } = document.repeated
  write(folder, 'containers.json', { violations, runs })
  return `in containers ${violations} of ${runs}`
}

/**
 * Returns the `work` to do for one bug. If any of the files in `done` exists, an earlier invocation has already done
 * the work.
 */
const planTask = (system, bug) => {
  const folder = join(findings, system, bug)
  if (values.containers !== undefined)
    return { work: () => replayInContainers(system, bug), done: [join(folder, 'containers.json')] }
  if (bug === 'none') return { work: () => huntCorrect(system), done: [join(findings, system, 'correct.json')] }
  const done = ['plan.json', 'missed.json'].map((name) => join(folder, name))
  return { work: () => huntBug(system, bug), done }
}

const list = await runSchismAsJson('list')
const known = list.systems
  .filter(({ options }) => options.bug !== undefined)
  .map(({ name, options }) => ({ name, bugs: options.bug.choices }))
const wanted = positionals.length > 0 ? positionals : known.map(({ name }) => name)
for (const one of wanted) {
  const [name, only] = one.split(':')
  const system = known.find((system) => system.name === name)
  if (system === undefined || (only !== undefined && !system.bugs.includes(only))) {
    console.error(`findings: ${one}: no such system or bug`)
    process.exit(254)
  }
  const bugs = only === undefined ? system.bugs.filter((bug) => bug !== 'none') : [only]
  for (const bug of bugs) {
    const { work, done } = planTask(name, bug)
    if (!values.again && done.some((path) => existsSync(path))) continue
    const summary = await work().catch((error) => `FAILED: ${error.message}`)
    console.log(`${name} ${bug}: ${summary}`)
  }
}
