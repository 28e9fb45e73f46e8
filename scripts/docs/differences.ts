/** Turns the supervisor's table of differences from Linux into the tables of docs/reference/differences.md. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatTable } from './markdown.ts'

const TABLE = join(import.meta.dirname, '../../harness/backends/virtual-time/supervisor/tracee/differences.def')

const SECTIONS = {
  REFUSED: ['Refused', 'A later crash or failed start of the node is unknown.'],
  FORBIDDEN: [
    'Refused, as in a container',
    'These count as refused only for a `--program`, and for a service with added capabilities.',
  ],
  OPTIONAL: ['Refused, as on an older kernel', 'Programs fall back to other calls, so the verdict does not change.'],
  PRETENDED: ['Pretended', 'The call succeeds. The run lists it, and the verdict does not change.'],
  STOPS: ['Beyond the supervisor', 'The run ends at once, and is unknown.'],
  UNSEEN: ['Always different', 'The supervisor cannot tell whether a program depends on these.'],
} as const

export const listDifferencesFromLinux = () => {
  const table = readFileSync(TABLE, 'utf8')
  const calls = [...table.matchAll(/^REFUSED_CALL\((\w+), \d, (\w+)\)/gm)]
  return [...table.matchAll(/^DIFFERENCE\((\w+), (\w+), (\w+), "(.*)"\)$/gm)].map(([, name, kind, error, text]) => ({
    name: name!,
    kind: kind!,
    error: error === '0' ? undefined : error,
    text: text!,
    calls: calls.filter(([, , difference]) => difference === name).map(([, call]) => call!),
  }))
}

export const describeDifferences = (): string =>
  Object.entries(SECTIONS)
    .flatMap(([kind, [title, effect]]) => {
      const rows = listDifferencesFromLinux().filter((row) => row.kind === kind)
      const hasErrors = rows.some(({ error }) => error !== undefined)
      const table = formatTable(
        ['name', 'difference', ...(hasErrors ? ['calls', 'error'] : [])],
        rows.map(({ name, text, calls, error = '' }) => [
          `\`${name}\``,
          text,
          ...(hasErrors ? [calls.map((call) => `\`${call}\``).join(', '), error] : []),
        ]),
      )
      return [`## ${title}`, '', effect, '', ...table, '']
    })
    .join('\n')
    .trimEnd()
