/** Finds the files that a result depends on, and names their state. */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'

export const root = join(import.meta.dirname, '../..')

/** Hidden files, tests and their records, prose, and what commands leave behind. */
const IGNORED = /(^|\/)(\.[^/]*|node_modules|__pycache__|results\/runs)$|(\.test\.ts|\.md|suite\/\w+\.json)$/

/** The files in a folder, without tests and prose. */
export const listSources = (folder: string): readonly string[] =>
  readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name)
    if (IGNORED.test(path.replaceAll(sep, '/'))) return []
    return entry.isDirectory() ? listSources(path) : [path]
  })

/** A short hash of the names and contents of files, and of further inputs. It does not depend on where `home` is. */
export const digest = (files: readonly string[], inputs: unknown = null, home = root): string => {
  const hash = (data: string | Buffer): string => createHash('sha256').update(data).digest('hex')
  const entries = files.map((file) => `${relative(home, file).replaceAll(sep, '/')} ${hash(readFileSync(file))}`)
  return hash(JSON.stringify([entries.toSorted(), inputs])).slice(0, 16)
}

const ENGINE_FOLDERS = ['bin', 'checkers', 'harness', 'locks', 'nemesis', 'results', 'scripts', 'systems', 'workloads']
const ENGINE_FILES = ['tsconfig.json', 'tsconfig.build.json']

/**
 * A digest of the engine, on which every check depends: all code and all pinned dependencies. Systems count too,
 * because they use each other as databases. The package's own version does not, so a release can set it after the
 * acceptance run.
 */
export const digestEngine = (home = root): string => {
  const files = ENGINE_FOLDERS.flatMap((name) => listSources(join(home, name)))
  const read = (name: string) => JSON.parse(readFileSync(join(home, name), 'utf8'))
  const { '': _, ...packages } = read('package-lock.json').packages
  const manifest = { ...read('package.json'), version: undefined }
  const settings = ENGINE_FILES.map((name) => join(home, name))
  return digest([...files, ...settings], [manifest, packages], home)
}

/** The commit that is checked out. A `+` means that files other than the records have changed since. */
export const describeCommit = (): string => {
  const git = (...args: readonly string[]): string =>
    spawnSync('git', args, { cwd: root, encoding: 'utf8' }).stdout?.trim() ?? ''
  const isChanged = git('status', '--porcelain', '--', '.', ':!corpus/acceptance') !== ''
  return `${git('rev-parse', '--short=8', 'HEAD') || 'unknown'}${isChanged ? '+' : ''}`
}
