/** Measures whether hunts find bugs that they were not designed for. Each patch adds one bug to a correct reference system. */
import { execFileSync } from 'node:child_process'
import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { transformSync } from 'rolldown/utils'
import type { Context, Outcome, Part } from './part.ts'
import { type RunResult, runSchism } from './schism.ts'
import { digest, listSources, root } from './sources.ts'

/** A number of runs, unlike a time limit, gives the same result on every host. */
const MAX_RUNS = 300
const MIN_SHARE_FOUND = 0.9

const REFERENCE = 'systems/reference'

/** Copies the built package into a folder, and applies the patch there. */
const plant = (patch: string, copy: string): void => {
  const isNeeded = (path: string): boolean => !/\/dist\/(packed|types)$/.test(path)
  for (const part of ['bin', 'dist', 'package.json', REFERENCE])
    cpSync(join(root, part), join(copy, part), { recursive: true, filter: isNeeded })
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'))
  // The copy runs the unpacked modules, because packing them again takes longer than most hunts.
  symlinkSync('.', join(copy, 'dist/packed'))
  // Inside a repository, Git would skip the files of the patch in silence.
  const env = { ...process.env, GIT_CEILING_DIRECTORIES: join(copy, '..') }
  execFileSync('git', ['apply', patch], { cwd: copy, env })
  for (const [, file] of readFileSync(patch, 'utf8').matchAll(/^\+\+\+ b\/(.+)$/gm)) {
    const { code } = transformSync(file!, readFileSync(join(copy, file!), 'utf8'))
    const built = join(copy, 'dist', file!.replace(/\.ts$/, '.js'))
    writeFileSync(built, code.replaceAll(/(from\s*["'][^"']+)\.ts(["'])/g, '$1.js$2'))
  }
}

interface Hunt {
  readonly trials: readonly { readonly outcome: string }[]
  readonly results?: readonly RunResult[]
}

const hunt = async (context: Context, patch: string, system: string): Promise<Outcome> => {
  const copy = join(context.folder, 'schism')
  plant(patch, copy)
  const argv = `hunt ${system} --seed 1 --runs ${MAX_RUNS} --jobs 1 --shrink 1ms`.split(' ')
  const { trials, results } = await runSchism<Hunt>(context, argv, copy)
  const at = trials.findIndex(({ outcome }) => outcome === 'violation')
  return at === -1
    ? { passed: false, note: `not found in ${trials.length} runs` }
    : { passed: true, note: `found in run ${at + 1}: ${results?.[0]?.anomalies[0]?.type}` }
}

/** @param name a folder of patches in corpus/ */
export const plantedBugs = (name: string): Part => {
  const folder = join(root, 'corpus', name)
  const systems = readdirSync(join(root, REFERENCE)).toSorted((a, b) => b.length - a.length)
  const checks = readdirSync(folder)
    .filter((file) => file.endsWith('.patch'))
    .map((file) => {
      const system = systems.find((one) => file.startsWith(`${one}-`))!
      const patch = join(folder, file)
      return {
        name: file.slice(0, -'.patch'.length),
        digest: digest([patch, ...listSources(join(root, REFERENCE, system))]),
        run: (context: Context) => hunt(context, patch, system),
      }
    })
  const mayFail = checks.length - Math.ceil(checks.length * MIN_SHARE_FOUND)
  return { name, checks, mayFail, runs: 'in the background' }
}
