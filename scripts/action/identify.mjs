/**
 * Prints the outputs with which the GitHub action caches its build of schism: the folder, and a key for the sources and
 * the platform. A version or a branch name would not do as a key, because `@main` moves.
 */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'

// The path has no `.` in it, which actions/cache refuses, although `uses: ./` puts one into `github.action_path`.
const root = join(fileURLToPath(import.meta.url), '../../..')
const GENERATED = /^(\.git|node_modules|dist|results\/runs|packages\/check\/(dist|LICENSE))$/

const hash = createHash('sha256')
const addFolder = (folder) => {
  for (const entry of readdirSync(folder, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const path = join(folder, entry.name)
    const name = relative(root, path).replaceAll(sep, '/')
    if (GENERATED.test(name)) continue
    if (entry.isDirectory()) addFolder(path)
    else if (entry.isFile()) hash.update(`${name}\0`).update(readFileSync(path))
  }
}
addFolder(root)

// The supervisor does not start with an older C library than the one that it was built with.
const libc = process.report.getReport().header.glibcVersionRuntime ?? 'other'
const platform = [process.platform, process.arch, libc, Number.parseInt(process.versions.node, 10)]
console.log(`folder=${root}\nkey=schism-build-${platform.join('-')}-${hash.digest('hex')}`)
