/** `npm run acceptance`: see `USAGE`, and "The acceptance run" in docs/concepts/architecture.md. */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { removeLeftovers } from '../../harness/backends/docker/docker.ts'
import { openEngine } from '../../harness/backends/shared/engine/engine.ts'
import { requirePlugIn } from '../../harness/base/catalog.ts'
import { messageOf } from '../../harness/base/errors.ts'
import { describeStatus, describeTotals } from './describe.ts'
import { listParts } from './parts.ts'
import { RECORDS, readStatuses, sortOldestFirst } from './records.ts'
import { runChecks } from './run.ts'
import { describeCommit, digestEngine, root } from './sources.ts'

const USAGE = `npm run acceptance -- [OPTION…] [PART…]

Runs the checks whose result in corpus/acceptance/ is missing, stale or failed, the oldest first.
After Ctrl-C, the same command resumes. Without a part, it takes all.
Exits with 0 if every check has passed on this engine, and with --minutes if none has failed on it.

  --again       also run the checks that have passed on this engine
  --minutes N   repeat the oldest checks that fit into this time
  --check TEXT  take only the checks whose name contains this text
  --jobs N      checks at the same time [default: 3]
  --list        show the state of each check, and run nothing`

const parsePositive = (option: string, text: string): number => {
  if (Number(text) > 0) return Number(text)
  throw new Error(`--${option} ${text}: expected a positive number`)
}

const readRequest = async () => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      again: { type: 'boolean', default: false },
      minutes: { type: 'string' },
      check: { type: 'string', default: '' },
      jobs: { type: 'string', default: '3' },
      list: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  })
  const all = new Map((await listParts()).map((part) => [part.name, part]))
  const names = positionals.length > 0 ? positionals : [...all.keys()]
  const parts = names.map((name) => requirePlugIn('part', all, name))
  if (!parts.some(({ checks }) => checks.some(({ name }) => name.includes(values.check))))
    throw new Error(`--check ${values.check}: no check has this in its name; --list shows all`)
  const { minutes, jobs } = values
  const limitMs = minutes === undefined ? undefined : parsePositive('minutes', minutes) * 60_000
  return { ...values, parts, limitMs, jobs: parsePositive('jobs', jobs) }
}

const request = await readRequest().catch((error: unknown) => {
  console.error(`acceptance: ${messageOf(error)}`)
  return process.exit(254)
})
if (request.help) {
  console.log(USAGE)
  process.exit(0)
}

// The date can change the course of a run on virtual time.
process.env.SCHISM_START_DATE ??= '2030-01-01'

const { parts, jobs, limitMs } = request
const engine = digestEngine()
const readAll = () => parts.flatMap((part) => readStatuses(part, engine))
const readNamed = () => readAll().filter(({ check }) => check.name.includes(request.check))

const interruption = new AbortController()
if (!request.list) {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort())
  const isRepeated = request.again || limitMs !== undefined
  const checks = readNamed().filter(({ state }) => isRepeated || state !== 'passed')
  console.log(`${limitMs ? 'at most ' : ''}${checks.length} checks to run`)
  await runChecks(sortOldestFirst(checks), {
    jobs,
    limitMs,
    commit: describeCommit(),
    engine,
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
const named = readNamed()
const failed = named.filter(({ state }) => state === 'failed')
for (const status of request.list ? named : failed) console.log(describeStatus(status))
for (const line of describeTotals(readAll())) console.log(line)
const open = limitMs === undefined ? named.filter(({ state }) => state !== 'passed') : failed
process.exitCode = open.length > 0 ? 1 : 0
