/** `npm run acceptance`: see `USAGE`, and "The acceptance run" in docs/concepts/architecture.md. */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { removeLeftovers } from '../../harness/backends/docker/docker.ts'
import { openEngine } from '../../harness/backends/shared/engine/engine.ts'
import { requirePlugIn } from '../../harness/base/catalog.ts'
import type { Part } from './part.ts'
import { listParts } from './parts.ts'
import { findState, listOpenChecks, RECORDS, readRecord } from './records.ts'
import { runChecks } from './run.ts'
import { root } from './sources.ts'

const USAGE = `npm run acceptance -- [OPTION…] [PART…]

Runs the checks whose record in corpus/acceptance/ is missing, stale or failed.
After Ctrl-C, the same command resumes. Without a part, it takes all.

  --again       also run the checks that have a fresh result
  --check TEXT  take only the checks whose name contains this text
  --jobs N      parts in containers at the same time [default: 3]
  --list        show the state of each check, and run nothing`

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    again: { type: 'boolean', default: false },
    check: { type: 'string', default: '' },
    jobs: { type: 'string', default: '3' },
    list: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})
if (values.help) {
  console.log(USAGE)
  process.exit(0)
}

const all = new Map((await listParts()).map((part) => [part.name, part]))
// The small parts come first, so that an interrupted run has completed as many as possible.
const parts =
  positionals.length > 0
    ? positionals.map((name) => requirePlugIn('part', all, name))
    : [...all.values()].toSorted((a, b) => a.checks.length - b.checks.length)

const isNamed = ({ name }: { readonly name: string }): boolean => name.includes(values.check)
const listOpen = (part: Part) => listOpenChecks(part, readRecord(part.name)).filter(isNamed)

const interruption = new AbortController()
if (!values.list) {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => interruption.abort())
  const work = parts.map((part) => ({
    part,
    checks: values.again ? part.checks.filter(isNamed) : listOpen(part),
  }))
  console.log(`${work.flatMap(({ checks }) => checks).length} checks to run`)
  await runChecks(work, {
    jobs: Number(values.jobs),
    records: RECORDS,
    output: join(root, 'results/runs/acceptance'),
    signal: interruption.signal,
    report: console.log,
  })
}

if (interruption.signal.aborted) {
  // Vitest ends without stopping the clusters of its tests.
  await removeLeftovers(openEngine(), { progress: console.log })
  console.log('Interrupted. The same command without --again resumes.')
  process.exit(130)
}
for (const part of parts)
  for (const check of values.list ? part.checks.filter(isNamed) : listOpen(part))
    console.log(`${findState(check, readRecord(part.name)).padEnd(14)}${part.name}: ${check.name}`)
const accepted = parts.filter((part) => listOpenChecks(part, readRecord(part.name)).length === 0)
console.log(`${accepted.length} of ${parts.length} parts are accepted`)
process.exitCode = parts.some((part) => listOpen(part).length > 0) ? 1 : 0
