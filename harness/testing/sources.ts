/** The project's own source files with their imports, for the tests of its rules. */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path/posix'
import { withForwardSlashes } from '../../results/platform.ts'

export const root = join(withForwardSlashes(import.meta.dirname), '../..')
export const folders = ['checkers', 'results', 'harness', 'workloads', 'nemesis', 'systems']

interface Source {
  readonly path: string
  readonly text: string
  readonly folder: string
  readonly imports: readonly { readonly from: string; readonly typeOnly: boolean }[]
}

const importPattern =
  /^(?:import|export)\s+(type\s+)?(?:[^'";]*?\sfrom\s+)?'([^']+)'|(?:import|require\.resolve)\('([^']+)'\)/gm

export const allSources: readonly Source[] = [...folders, 'bench', 'scripts']
  .flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((path) =>
      join(folder, withForwardSlashes(path)),
    ),
  )
  .filter((path) => /\.(m?tsx?|[ch]|cc)$/.test(path) && !path.startsWith('results/runs/'))
  .map((path) => {
    const text = readFileSync(join(root, path), 'utf8')
    // Strip doc comments, so that the imports in their examples are not counted.
    const code = text.replaceAll(/^ +\* .*$/gm, '')
    const imports = [...code.matchAll(importPattern)].map(([, typeOnly, from, dynamic]) => {
      const target = from ?? dynamic!
      return {
        from: target.startsWith('.') ? normalize(join(dirname(path), target)) : target,
        typeOnly: typeOnly !== undefined,
      }
    })
    return { path, text, folder: path.split('/')[0]!, imports }
  })
/** The rules on size and TODOs also apply to C. All others apply only to TypeScript. */
export const sources = allSources.filter(({ path }) => /\.m?tsx?$/.test(path))
export const product = sources.filter(({ path }) => !/\.test\.ts$|\/testing\//.test(path))

export const withoutComments = (text: string): string =>
  text.replaceAll(/\/\*[\s\S]*?\*\//g, '').replaceAll(/^\s*\/\/.*$/gm, '')
