/**
 * Measures how often known bugs show, and writes the results to corpus/known-bugs/. From there, `schism show NAME`
 * prints them, and `npm run acceptance` learns how many runs a bug needs. Needs Docker.
 *
 *   node scripts/measure/measure-known-bugs.mjs [--runs 3] [--backend virtual-time] NAME …
 *
 * Each bug runs on the affected version and, with the same seeds, on its control. Nothing is saved unless the bug shows
 * and the control is valid.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from '../setup.mjs'
import { runSchismAsJson } from './schism.mjs'

const { values, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    runs: { type: 'string', default: '3' },
    backend: { type: 'string' },
  },
})
const isVirtual = values.backend === 'virtual-time'
if (names.length === 0 || (values.backend && !isVirtual)) {
  console.error('expected: [--runs N] [--backend virtual-time] NAME …')
  process.exit(254)
}

const folder = join(root, 'corpus', 'known-bugs')
const readBug = (name) => JSON.parse(readFileSync(join(folder, `${name}.json`), 'utf8'))

const saveResults = (name, results) => {
  const { schedule, ...bug } = readBug(name)
  const text = JSON.stringify({ ...bug, ...results, schedule }, null, 2)
  writeFileSync(join(folder, `${name}.json`), `${text}\n`)
}
const today = new Date().toISOString().slice(0, 10)

/**
 * Returns when a violation happened, in seconds: the invocation of the last operation in its proof (`ops`), or the
 * history's last event if the proof is empty.
 */
const findViolationTimeS = (run, ops) => {
  const lines = readFileSync(join(run, 'history.jsonl'), 'utf8').trimEnd().split('\n')
  const { time } = JSON.parse(lines.at(ops.length === 0 ? -1 : Math.max(...ops)))
  return Math.round(time / 1e8) / 10
}

const replay = async (name, bug, ...more) => {
  const { anomaly, virtualTime } = bug
  const first = (isVirtual && virtualTime?.seed) || 1
  const seeds = `${first}..${first + Number(values.runs) - 1}`
  const backend = values.backend ? ['--backend', values.backend] : []
  const { results } = await runSchismAsJson('replay', name, '--seeds', seeds, ...backend, ...more)
  const reproductions = results.flatMap(({ input, anomalies }) => {
    const shown = anomalies.find(({ type }) => type === anomaly)
    return shown ? [{ foundS: findViolationTimeS(input, shown.ops), summary: shown.summary }] : []
  })
  const other = results.find(
    ({ outcome, anomalies }) => outcome !== 'valid' && anomalies.every(({ type }) => type !== anomaly),
  )
  return {
    runs: results.length,
    violations: reproductions.length,
    ...reproductions.toSorted((a, b) => a.foundS - b.foundS)[Math.floor(reproductions.length / 2)],
    ...(other && { problem: other.anomalies[0]?.summary ?? other.reasons[0].message }),
  }
}

/** A replay that schism refuses must not hide the results of the remaining bugs. */
const refused = (error) => ({ runs: 0, violations: 0, problem: error.message })

const describe = ({ violations, runs, problem }) =>
  `${violations} of ${runs} runs show it${problem ? ` (${problem})` : ''}`

for (const name of names) {
  const bug = readBug(name)
  const affected = await replay(name, bug).catch(refused)
  const control = bug.control && (await replay(name, bug, '--control').catch(refused))
  const isShown = affected.violations > 0 && !control?.violations && !control?.problem
  console.log(
    `${isShown ? 'shown' : 'WRONG'}  ${name}: ${describe(affected)}; control: ${control ? describe(control) : 'none'}`,
  )
  if (!isShown) process.exitCode = 1
  if (!isShown) continue
  const recorded = { on: today, affected, control }
  saveResults(name, isVirtual ? { virtualTime: { ...bug.virtualTime, recorded } } : { recorded })
}
