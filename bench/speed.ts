/**
 * `npm run bench -- speed [PATTERN] [CHECKOUT]`: times each kind of check whose row matches PATTERN, through the
 * command line and the library, and with Porcupine where it can do the job. It also times the other commands. It needs
 * Linux, Go, Python and Docker. With CHECKOUT, the command line is that of another built copy of schism.
 *
 * Times are processor seconds of whole processes, which also read the file. `verdict` ends with the command's first
 * output. `growth` compares with a tenth of the calls. `gap` divides the command's time by Porcupine's, or without one
 * by 0.01 s for each megabyte; a bare start of Node is added to both floors. The other commands have only
 * that start as their floor. The worst gap comes first.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { type Case, listGeneratedCases, listPorcupineCases } from './checks/cases.ts'
import { type Command, listCommands } from './checks/commands.ts'
import { MAX_S, type Timing, timeCommand } from './checks/time-command.ts'
import { formatTable } from './measure.ts'

/** About the speed of `JSON.parse` on short lines. */
const READ_S_PER_BYTE = 0.01 / 2 ** 20

const root = join(import.meta.dirname, '../..')
const [pattern = '', checkout = root] = process.argv.slice(3)
using folder = mkdtempDisposableSync(join(tmpdir(), 'schism-bench-'))

const go = (...args: readonly string[]): string =>
  execFileSync('go', args, { cwd: join(root, 'bench/checks/porcupine'), encoding: 'utf8' }).trim()
const porcupine = join(folder.path, 'porcupine')
go('build', '-buildvcs=false', '-o', porcupine, '.')
const testData = join(go('list', '-m', '-f', '{{.Dir}}', 'github.com/anishathalye/porcupine'), 'test_data')

const timeNode = (...args: readonly string[]): Promise<Timing> => timeCommand(process.execPath, args)
const bareS = (await timeNode('-e', '0')).totalS
const totals = new Map<string, number>()

const showTiming = ({ exitCode, totalS }: Timing, expected: number): number | string => {
  if (exitCode === null) return `> ${MAX_S}`
  if (exitCode === expected) return totalS
  process.exitCode = 1
  return `exit code ${exitCode}`
}

const noteGrowth = (name: string, smaller: string | undefined, { totalS }: Timing): number | string => {
  totals.set(name, totalS)
  const before = totals.get(smaller ?? '')
  return before === undefined ? '' : totalS / before
}

const measure = async ({ name, smaller, files, isValid, model, promise, withHtml, peer }: Case) => {
  const paths = files()
  const options = Object.entries({ model, promise, html: withHtml && join(folder.path, 'report.html') })
  const flags = options.flatMap(([option, value]) => (value ? [`--${option}`, value] : []))
  const command = await timeNode(resolve(checkout, 'bin/schism.mjs'), 'check', ...paths, ...flags)
  const isForLibrary = model !== undefined && !withHtml && paths.length === 1
  const library = isForLibrary
    ? await timeNode(join(import.meta.dirname, 'checks/library.js'), paths[0]!, model, promise ?? '')
    : undefined
  const other = peer === undefined ? undefined : await timeCommand(porcupine, [peer, ...paths])
  const show = (timing: Timing | undefined) => (timing ? showTiming(timing, isValid ? 0 : 1) : '')
  const floorS = other?.totalS ?? paths.reduce((sum, path) => sum + statSync(path).size * READ_S_PER_BYTE, 0)
  const gap = command.totalS / (bareS + floorS)
  const growth = noteGrowth(name, smaller, command)
  return { gap, cells: [name, command.outputS, show(command), command.megabytes, growth, show(library), show(other)] }
}

const measureCommand = async ({ name, smaller, words, needsCache }: Command) => {
  const argv = [resolve(checkout, 'bin/schism.mjs'), ...words]
  if (needsCache) execFileSync(process.execPath, argv, { stdio: 'ignore' })
  const command = await timeNode(...argv)
  const cells = [name, '', showTiming(command, 0), command.megabytes, noteGrowth(name, smaller, command), '', '']
  return { gap: command.totalS / bareS, cells }
}

const isWanted = ({ name }: { readonly name: string }): boolean => new RegExp(pattern).test(name)
const rows = []
for (const one of [...listPorcupineCases(testData), ...listGeneratedCases(folder.path)].filter(isWanted))
  rows.push(await measure(one))
for (const one of listCommands(folder.path).filter(isWanted)) rows.push(await measureCommand(one))
console.log(
  formatTable(
    ['', 'verdict', 'command', 'MB', 'growth', 'library', 'Porcupine', 'gap'],
    rows.toSorted((a, b) => b.gap - a.gap).map(({ cells, gap }) => [...cells, gap]),
  ),
)
console.log(`\na bare Node: ${bareS.toFixed(3)}`)
