/**
 * `npm run bench -- guards [NAME …]`: hunts bugs of the benchmark, applies each edit of `corpus/benchmark/edits/NAME/`,
 * and checks the finding as `replay` and `ci` do. It fails if an edit that leaves the bug is called fixed, or if the
 * real fix does not pass. It needs root and Docker.
 *
 *   --findings FOLDER  keep the findings there; a second call does not hunt them again
 *   --edits A,B        only these edits
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { execa } from 'execa'
import { pathInPackage } from '../harness/base/version.ts'
import type { FindingStatus } from '../results/finding.ts'
import type { Bug } from './hunting/bug.ts'
import { bugs } from './hunting/bugs.ts'
import { Workbench } from './hunting/workbench.ts'

const EDITS = resolve(pathInPackage('corpus/benchmark/edits'))

const { values, positionals } = parseArgs({
  args: process.argv.slice(3),
  allowPositionals: true,
  options: { findings: { type: 'string' }, edits: { type: 'string', default: 'refactoring,timing,wrong-fix,fix' } },
})
const names = positionals.length > 0 ? positionals : readdirSync(EDITS)
const interruption = new AbortController()
process.on('SIGINT', () => interruption.abort())
const bench = new Workbench(pathInPackage('.'), interruption.signal)

const checkEdit = async ({ name, subject }: Bug, edit: string, file: string): Promise<boolean> => {
  const cwd = await bench.install(subject.project!)
  const env = { GIT_CEILING_DIRECTORIES: dirname(cwd) }
  const apply = (...more: string[]) =>
    execa('git', ['apply', ...more, join(EDITS, name, `${edit}.patch`)], { cwd, env })
  await apply()
  await subject.project!.rebuild?.(cwd)
  const system = subject.argv[0] === '--program' ? subject.argv.slice(0, 2) : ['--system', subject.argv[0]!]
  const argv = ['replay', file, ...system, '--backend=virtual-time', '--jobs=1']
  const { outcome, usedS, document } = await bench.execute({ ...subject, argv })
  await apply('--reverse')
  const { state = outcome === 'violation' ? 'open' : outcome, says = '' } = (document!.finding ?? {}) as FindingStatus
  const isRight = edit === 'fix' ? ['fixed', 'gone'].includes(state) : state !== 'fixed'
  console.log(`${isRight ? '' : 'WRONG '}${name} ${edit}: ${state} after ${Math.round(usedS)} processor s. ${says}`)
  return isRight
}

try {
  for (const bug of bugs.filter(({ name }) => names.includes(name))) {
    const file = resolve(values.findings ?? bench.folder, bug.name, 'finding.json')
    const argv = ['hunt', ...bug.subject.argv, '--jobs=1', '--keep', file]
    if (!existsSync(file)) await bench.execute({ ...bug.subject, argv })
    const { calls, episodes } = JSON.parse(readFileSync(file, 'utf8')).schedule
    console.log(`${bug.name}: ${calls?.length ?? 'all'} calls, ${episodes.length} faults`)
    for (const edit of values.edits.split(',')) if (!(await checkEdit(bug, edit, file))) process.exitCode = 1
  }
} catch (error) {
  if (!interruption.signal.aborted) throw error
  process.exitCode = 130
} finally {
  bench.remove()
}
