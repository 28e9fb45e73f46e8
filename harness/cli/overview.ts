/** The text of `schism --help`. yargs can group options, but not commands. */
import { findOutputWidth, wrap } from '../../results/report/wrap.ts'
import { commandGroups } from './commands.ts'

const WIDTH = findOutputWidth()
const NAME_WIDTH = 22

const FOOT = [
  'A run is named by its ID or a part of it, by latest, by the folder of a run or a finding, or by the name of a ' +
    'known bug. "schism COMMAND -h" lists the common options of a command, and --help all of them; "schism --version" prints the version.',
  'Exit codes: 0 valid, 1 violation, 2 unknown, 253 infrastructure failure, 254 usage error, 255 bug in schism, ' +
    '130 interrupted',
]

export const formatOverview = (): string => {
  const groups = Object.entries(commandGroups).map(([heading, commands]) => {
    const lines = Object.values(commands).map(({ command, describe }) => {
      const text = wrap(describe, WIDTH - NAME_WIDTH).join(`\n${' '.repeat(NAME_WIDTH)}`)
      return `  ${command}`.padEnd(NAME_WIDTH) + text
    })
    return [`${heading}:`, ...lines].join('\n')
  })
  return [
    wrap(
      'schism: injects faults into services, replicated systems and storage engines, and checks what they kept',
      WIDTH,
    ).join('\n'),
    ...groups,
    ...FOOT.map((text) => wrap(text, WIDTH).join('\n')),
  ].join('\n\n')
}
