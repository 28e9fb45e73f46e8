/**
 * `npm run bench -- guards [NAME …]`: hunts bugs of the benchmark, applies each edit of `corpus/benchmark/edits/NAME/`,
 * and checks the finding as `replay` and `ci` do. It fails if an edit that leaves the bug exits with 0, or if more
 * than a fifth of the real fixes do not. It needs root and Docker.
 *
 *   --findings FOLDER  keep the findings there; a second call does not hunt them again
 *   --edits A,B        only these edits
 */
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { execa } from 'execa'
import { pathInPackage } from '../harness/base/version.ts'
import { readFinding } from '../harness/run/request.ts'
import type { FindingStatus } from '../results/contracts/finding.ts'
import type { Bug } from './hunting/bug.ts'
import { bugs } from './hunting/bugs.ts'
import { type Workbench, withWorkbench } from './hunting/workbench.ts'

const EDITS = resolve(pathInPackage('corpus/benchmark/edits'))
/** This share of the real fixes must pass. */
const FIXES_TO_PASS = 0.8

const { values, positionals } = parseArgs({
  args: process.argv.slice(3),
  allowPositionals: true,
  options: { findings: { type: 'string' }, edits: { type: 'string', default: 'refactoring,timing,wrong-fix,fix' } },
})
const names = positionals.length > 0 ? positionals : readdirSync(EDITS)

/** Returns whether the check exits with 0. */
const checkEdit = async (bench: Workbench, { name, subject }: Bug, edit: string, file: string): Promise<boolean> => {
  const cwd = await bench.install(subject.project!)
  const env = { GIT_CEILING_DIRECTORIES: dirname(cwd) }
  const apply = (...more: string[]) =>
    execa('git', ['apply', ...more, join(EDITS, name, `${edit}.patch`)], { cwd, env })
  await apply()
  await subject.project!.rebuild?.(cwd)
  const system = subject.argv[0] === '--program' ? subject.argv.slice(0, 2) : ['--system', subject.argv[0]!]
  const argv = ['replay', file, ...system, '--backend=virtual-time', '--jobs=1']
  const { outcome, usedS, document, exitCode } = await bench.execute({ ...subject, argv })
  await apply('--reverse')
  const { state = outcome === 'violation' ? 'open' : outcome, says = '' } = (document!.finding ?? {}) as FindingStatus
  const mark = (exitCode === 0) === (edit === 'fix') ? '' : 'WRONG '
  console.log(`${mark}${name} ${edit}: ${state}, exit code ${exitCode}, ${Math.round(usedS)} processor s. ${says}`)
  return exitCode === 0
}

const [bugsLeft, fixes]: [boolean[], boolean[]] = [[], []]
await withWorkbench(async (bench) => {
  for (const bug of bugs.filter(({ name }) => names.includes(name))) {
    const file = resolve(values.findings ?? bench.folder, bug.name, 'finding.json')
    const argv = ['hunt', ...bug.subject.argv, '--jobs=1', '--keep', file]
    if (!existsSync(file)) await bench.execute({ ...bug.subject, argv })
    const { schedule, measured, acceptNotSeen } = readFinding(file)!
    if (acceptNotSeen !== undefined) throw new Error(`${file}: expected a finding without "acceptNotSeen"`)
    const odds = measured ? `${measured.violations} of ${measured.runs} variants show it` : 'not measured'
    console.log(`${bug.name}: ${schedule.calls?.length ?? 'all'} calls, ${schedule.episodes.length} faults, ${odds}`)
    for (const edit of values.edits.split(','))
      (edit === 'fix' ? fixes : bugsLeft).push(await checkEdit(bench, bug, edit, file))
  }
  const [hidden, passed] = [bugsLeft.filter(Boolean).length, fixes.filter(Boolean).length]
  console.log(`exit code 0: ${hidden} of ${bugsLeft.length} edits that leave a bug, ${passed} of ${fixes.length} fixes`)
  if (hidden > 0 || passed < FIXES_TO_PASS * fixes.length) process.exitCode = 1
})
