/** Renders the reports that the site embeds with the current build of schism, so that their design is current. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { read, root, write } from '../../../docs/.vitepress/files.mjs'

const STORE = 'results/runs'

/** Checks a recorded run again. It checks a copy, because `schism check` writes into the run's folder. */
const check = (folder) => (project) => {
  const copy = `${STORE}/${JSON.parse(read(`${folder}/run.json`)).id}`
  cpSync(join(root, folder), join(project, copy), { recursive: true })
  return ['check', copy]
}

/** Simulates a finding again, which also records its messages. */
const replay = (folder) => (project) => {
  cpSync(join(root, folder), join(project, folder), { recursive: true })
  return ['replay', folder]
}

/** The keys are the names that pages use in `<!-- report: NAME -->`. */
export const reports = {
  'redis-lost-writes': check('corpus/histories/recorded/redis-sentinel-set'),
  'postgres-write-skew': check('corpus/histories/recorded/postgres-write-skew'),
  'raft-stale-read': replay('corpus/findings/raft/RA3'),
}

const render = (name, project) => {
  const argv = [join(root, 'bin/schism.mjs'), ...reports[name](project)]
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, { cwd: project })
  if (status !== 1)
    throw new Error(
      `The run for the report ${name} must show a violation, but schism exited with ${status}:\n${stdout}${stderr}`,
    )
  const run = readdirSync(join(project, STORE)).find((entry) => /^\d/.test(entry))
  return readFileSync(join(project, STORE, run, 'report.html'))
}

export const writeReports = () => {
  for (const name of Object.keys(reports)) {
    using project = mkdtempDisposableSync(join(tmpdir(), 'schism-site-'))
    write(`docs/public/generated/${name}.html`, render(name, project.path))
  }
}
