/** Finds the user's project around a program. */
import { existsSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { isInside } from '../../../../results/platform.ts'
import { isFile } from '../../../base/platform.ts'

/** Commands that a wrapper script or a shebang is likely to look up in the PATH. */
export const RUNTIMES = 'node bun deno python python3 ruby java bb dotnet erl elixir perl php lua'.split(' ')

/** Whether a path is a folder itself, or lies in it. */
export const isWithin = (folder: string, path: string): boolean => folder === path || isInside(folder, path)

/** Drops each folder that lies in another one. */
export const listOutermost = (folders: readonly string[]): readonly string[] =>
  [...new Set(folders)].filter((folder) => !folders.some((other) => isInside(other, folder)))

/** Whether the command starts with the path of a runtime, as in `/usr/bin/python3.11 -m node`. */
const startsWithRuntime = ([command, ...rest]: readonly string[]): boolean =>
  rest.length > 0 &&
  basename(dirname(command!)) === 'bin' &&
  RUNTIMES.includes(basename(command!).replace(/[\d.]+$/, ''))

/** Returns the program's file, if the command names one. A file outside the working folder may be a mere setting. */
export const findProgram = (argv: readonly string[], cwd: string): string | undefined => {
  const words = startsWithRuntime(argv) ? argv.slice(1) : argv
  const files = words.map((word) => resolve(cwd, word)).filter(isFile)
  return files.findLast((file) => isInside(cwd, file)) ?? files.at(-1)
}

/** Returns the folder that holds everything that the program may load by a relative path. */
export const findProject = (program: string | undefined, cwd: string): string => {
  let project = program === undefined || isInside(cwd, program) ? cwd : dirname(program)
  for (let folder = project; folder !== dirname(folder); folder = dirname(folder))
    if (['.git', 'node_modules'].some((name) => existsSync(join(folder, name)))) project = folder
  return project
}
