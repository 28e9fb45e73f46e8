/** `npm run acceptance`: see `USAGE`, and "The acceptance run" in docs/concepts/architecture.md. */
import { rmSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { removeLeftovers } from '../../harness/backends/docker/docker.ts'
import { openEngine } from '../../harness/backends/shared/engine/engine.ts'
import { requirePlugIn } from '../../harness/base/catalog.ts'
import { messageOf } from '../../harness/base/errors.ts'
import { listParts } from './parts.ts'
import { countEntries, describeEntry, locatePass, readEntries, UNCOMMITTED, writeJunit } from './pass.ts'
import { runChecks } from './run.ts'

const USAGE = `npm run acceptance -- [OPTION…] [PART…]

Runs each check once for the commit that is checked out. Without a part, it takes all. After Ctrl-C, the same command
resumes. A failure stays one; with uncommitted changes, each call starts anew. Exits with 0 if every check has passed.
The results, junit.xml and the logs of failed checks are in results/runs/acceptance/COMMIT/.

  --check TEXT  take only the checks whose name contains this text
  --jobs N      checks at the same time [default: 3]
  --list        show the result of each check, and run nothing`

const readRequest = async () => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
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
  const jobs = Number(values.jobs)
  if (!(jobs > 0)) throw new Error(`--jobs ${values.jobs}: expected a positive number`)
  return { ...values, all: [...all.values()], parts, jobs }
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

const { all, parts, jobs } = request
const pass = locatePass()
const readSelected = () =>
  readEntries(pass, all).filter(({ part, check }) => parts.includes(part) && check.name.includes(request.check))

const interruption = new AbortController()
if (!request.list) {
  if (pass === UNCOMMITTED) rmSync(pass, { recursive: true, force: true })
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort())
  const startedAt = new Date().toISOString()
  console.log(`${countEntries(readSelected())}. The results go to ${pass}`)
  writeJunit(pass, all, startedAt)
  await runChecks(readSelected(), {
    jobs,
    pass,
    signal: interruption.signal,
    report: (entry) => {
      console.log(describeEntry(entry))
      writeJunit(pass, all, startedAt)
    },
  })
}

if (interruption.signal.aborted) {
  // Vitest ends without stopping the clusters of its tests.
  await removeLeftovers(openEngine(), { progress: console.log })
  console.log(`Interrupted: ${countEntries(readSelected())}`)
  process.exit(130)
}
const selected = readSelected()
const open = selected.filter(({ result }) => !result?.passed)
for (const entry of request.list ? selected : open) console.log(describeEntry(entry))
console.log(countEntries(selected))
process.exitCode = open.length > 0 ? 1 : 0
