/** Builds the program in `cases/`, and runs it under a supervisor with sanitizers. */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { cacheFolder } from '../../../base/cache-folder.ts'
import { runSupervised, SANITIZERS, type SupervisedOptions } from './supervised.ts'

const FOLDER = join(import.meta.dirname, 'cases')
const FLAGS = ['-pthread', '-Wall', '-Werror', '-Wno-unused-result', '-U_FORTIFY_SOURCE']

const readSources = (processor: string): ReadonlyMap<string, string> =>
  new Map(
    readdirSync(FOLDER)
      .filter((name) => name !== 'arm64.c' || processor === 'arm64')
      .map((name) => [name, readFileSync(join(FOLDER, name), 'utf8')]),
  )

/** The text of each file in `cases/` that is for this processor, by its name. */
export const caseSources = readSources(process.arch)

let built: Promise<string> | undefined

/** Returns the path of the program. Test files in other processes share it through the cache. */
export const ensureCases = (): Promise<string> => {
  built ??= buildCases(process.arch, 'cc')
  return built
}

/** Builds the program into the cache, unless it is there. The compiler may be one for another processor. */
export const buildCases = async (processor: string, compiler: string): Promise<string> => {
  const sources = readSources(processor)
  const digest = createHash('sha256')
    .update([...sources.values()].join(''))
    .digest('hex')
  const folder = join(cacheFolder('virtual-time'), `cases-${digest.slice(0, 16)}`)
  const program = join(folder, 'cases')
  if (existsSync(program)) return program
  mkdirSync(folder, { recursive: true })
  const files = [...sources.keys()].filter((name) => !name.endsWith('.h'))
  const unfinished = `${program}.${process.pid}`
  await execa(compiler, [...FLAGS, '-o', unfinished, ...files, '-lstdc++', '-lrt'], { cwd: FOLDER })
  renameSync(unfinished, program)
  return program
}

export const runCases = async (args: readonly string[], options: SupervisedOptions = {}) =>
  runSupervised(['/cases', ...args], {
    flags: SANITIZERS,
    mounts: [[await ensureCases(), '/cases']],
    ...options,
  })
