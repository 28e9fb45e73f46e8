/** After `merge`, the commands and paths in texts and pages must name the merged folder, and not a shard's. */
import { posix, resolve } from 'node:path'
import { quote, splitCommand } from '../../../results/command-line.ts'
import { withForwardSlashes } from '../../../results/platform.ts'
import { shortenPath } from '../../../results/replay-command.ts'

export type Relocate = (text: string) => string

/** How a run, a hunt's page and a finding begin within a job's folder. */
const OWN_FILE = String.raw`(?=runs/(?:\d{8}T|pages/)|new-findings/)`
/** The first argument of a command, which may be quoted. */
const ARGUMENT = String.raw`(?<=npx schism \w+ )((?:'[^'\n]*'|"[^"\n]*"|[^\s'"])+)`

/** @param output the folder of a shard as its own job has named it. Older records lack it */
export const createRelocation = (output: string | undefined, folder: string): Relocate => {
  if (output === undefined) return (text) => text
  const toPrefix = (path: string): string => posix.join(withForwardSlashes(path), 'x').slice(0, -1)
  const to = toPrefix(shortenPath(resolve(folder)))
  // A long report has absolute paths, which begin with the working directory of the shard's machine.
  const from = String.raw`(?<!\S)(?:/\S*/)?${RegExp.escape(toPrefix(output))}${OWN_FILE}`
  return (text) =>
    text.replaceAll(new RegExp(`${ARGUMENT}|${from}`, 'g'), (found: string, argument: string | undefined) => {
      if (argument === undefined) return to
      const [path = ''] = splitCommand(argument)
      const moved = path.replace(new RegExp(`^${from}`), () => to)
      return moved === path ? found : quote(moved)
    })
}
