/**
 * Finds the test files that a change can affect, for `npm test -- --changed`. Vitest's own option follows only imports,
 * so it would miss every test of a command, a plug-in or a page. In doubt, a test counts as affected.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path/posix'
import { root } from '../setup.mjs'

const CONFIGURATION = /^(package(-lock)?\.json|tsconfig.*)$/
/** Vitest loads these files, and what they import, for every test. */
const SET_UP = ['vitest.config.ts', 'scripts/suite/set-up.ts', 'scripts/suite/test-folder.ts']
const BUILT = /^(bin|checkers|harness|locks|nemesis|results|systems|workloads)\/|^scripts\/(build\/)?[^/]*\.mjs$/
const FOR_TESTS = /\.test(-helper)?\.ts$|\/testing\//
const MODULE = /\.(tsx?|mjs)$/

/** The catalog finds plug-ins by scanning folders, and the rest is built code. */
const USES_ALL_CODE = /\bdist\/|['/]dist'|schism\.mjs|node_modules\W+schism|\bloadCatalog\b|\bloadPlugIns?\b/

interface Module {
  /** Without comments. */
  readonly code: string
  readonly imports: readonly string[]
}

const parse = (file: string, text: string): Module => {
  const code = text.replaceAll(/^\s*(\/\/|\/\*\*|\*).*$/gm, '')
  const imports = [...code.matchAll(/(?:from |import\(?\s*)'(\.[^']+)'/g)]
  return { code, imports: imports.map(([, path]) => join(dirname(file), path!)) }
}

/**
 * Selects the tests that import a changed file, that name it, or that load all code if any has changed.
 * @param read returns the text of a file, by its path in the repository
 */
export const selectAffected = (
  tests: readonly string[],
  changed: readonly string[],
  read: (file: string) => string,
): readonly string[] => {
  if (changed.some((file) => CONFIGURATION.test(file))) return tests
  const modules = new Map<string, Module>()
  const load = (file: string): Module => modules.get(file) ?? modules.set(file, parse(file, read(file))).get(file)!
  const hasNewBuild = changed.some((file) => BUILT.test(file) && !FOR_TESTS.test(file))
  // Code reaches other files by a path, which it often joins from parts. It names at least the file or one of its
  // folders.
  const words = changed.flatMap((file) => {
    if (file.endsWith('.test.ts')) return [basename(file)]
    if (!BUILT.test(file)) return [basename(file), file.split('/')[0]!]
    return MODULE.test(file) && !FOR_TESTS.test(file) ? [] : file.split('/').slice(-2)
  })
  const isNamed = (code: string): boolean =>
    words.some((word) => ["'", '/', '`', '"'].some((mark) => code.includes(mark + word)))
  const isAffected = (file: string): boolean => {
    const { code } = load(file)
    const withoutImports = code.replaceAll(/from '[^']+'/g, '')
    const isProduct = BUILT.test(file) && !FOR_TESTS.test(file)
    const readsFiles = !isProduct || hasNewBuild
    return (
      changed.includes(file) || (hasNewBuild && USES_ALL_CODE.test(code)) || (readsFiles && isNamed(withoutImports))
    )
  }
  const listReached = (files: readonly string[]): readonly string[] => {
    const reached = new Set(files)
    // The loop also visits the files that it adds.
    for (const file of reached) for (const next of load(file).imports) reached.add(next)
    return [...reached]
  }
  if (listReached(SET_UP).some((file) => changed.includes(file))) return tests
  return tests.filter((test) => listReached([test]).some(isAffected))
}

const listFiles = (...args: readonly string[]): readonly string[] =>
  execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\0').filter(Boolean)

/** The test files that the changes since a commit can affect, uncommitted ones included. */
export const listAffectedTests = (commit: string): readonly string[] => {
  const added = listFiles('ls-files', '-zo', '--exclude-standard')
  const changed = [...listFiles('diff', '-z', '--name-only', '--no-renames', commit), ...added]
  const read = (file: string): string => (existsSync(join(root, file)) ? readFileSync(join(root, file), 'utf8') : '')
  const tests = [...listFiles('ls-files', '-z'), ...added].filter((file) => file.endsWith('.test.ts'))
  // These read every source file of their kind.
  const always = changed.some((file) => /\.(tsx?|mjs|[ch])$/.test(file))
    ? [
        'harness/imports.test.ts',
        'harness/tidy.test.ts',
        'scripts/suite/mutations.test.ts',
        'scripts/build/format-c.test.ts',
      ]
    : []
  return [...new Set([...selectAffected(tests, changed, read), ...always])]
}
