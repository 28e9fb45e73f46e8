/** The text of `schism COMMAND -h`, which fits on one screen. */
import { joinBlocks } from '../../results/report/terminal.ts'
import { findOutputWidth, wrap } from '../../results/report/wrap.ts'
import { type Command, describeOption, listOptions } from './command.ts'

const EXAMPLES_MAX = 3

export const formatShortHelp = (command: Command): string => {
  const options = listOptions(command)
  const { common = Object.keys(options), positional = {}, examples } = command
  const rows = [
    ...Object.entries(positional).map(([name, option]) => ({ name, option })),
    ...common.map((name) => {
      const option = options[name]!
      return { name: `${option.alias?.length === 1 ? `-${option.alias}, ` : ''}--${name}`, option }
    }),
  ]
  const width = findOutputWidth()
  const indent = Math.max(...rows.map(({ name }) => name.length)) + 4
  const others = Object.keys(options).length - common.length
  return joinBlocks([
    wrap(`schism ${command.command}: ${command.describe}`, width),
    rows.flatMap(({ name, option }) =>
      wrap(describeOption(option), width - indent).map(
        (part, line) => `  ${line === 0 ? name : ''}`.padEnd(indent) + part,
      ),
    ),
    examples.slice(0, EXAMPLES_MAX).map(([line]) => `  npx schism ${line}`),
    others === 0 ? [] : [`--help also lists the ${others} other options.`],
  ])
}
