/** The text of `schism --help`. yargs can group options, but not commands. */
import wrapAnsi from 'wrap-ansi'
import { commandGroups } from './commands.ts'

const WIDTH = 100
const NAME_WIDTH = 22

const FOOT = [
  'A run is named by its ID or a part of it, by latest, by the folder of a run or a finding, or by the name of a ' +
    'known bug. "schism COMMAND --help" lists the options of a command; "schism --version" prints the version.',
  'Exit codes: 0 valid, 1 violation, 2 unknown, 253 infrastructure failure, 254 usage error, 255 bug in schism, ' +
    '130 interrupted',
]

export const formatOverview = async (): Promise<string> => {
  const groups = Object.entries(commandGroups).map(async ([heading, loaders]) => {
    const commands = await Promise.all(Object.values(loaders).map((load) => load()))
    const lines = commands.map(({ command, describe }) => {
      const text = wrapAnsi(describe, WIDTH - NAME_WIDTH)
      return (
        `  ${command}`.padEnd(NAME_WIDTH) + text.replaceAll('\n', `\n${' '.repeat(NAME_WIDTH)}`)
      )
    })
    return [`${heading}:`, ...lines].join('\n')
  })
  return [
    'schism: injects faults into replicated systems and checks their consistency guarantees',
    ...(await Promise.all(groups)),
    ...FOOT.map((text) => wrapAnsi(text, WIDTH)),
  ].join('\n\n')
}
