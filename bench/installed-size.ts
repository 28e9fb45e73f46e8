/** `npm run bench -- installed-size`: packs the package, installs it in a new project, and measures `node_modules`. */
import { execFileSync } from 'node:child_process'
import { lstatSync, mkdtempDisposableSync, readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formatTable } from './measure.ts'

const LARGEST = 10

using folder = mkdtempDisposableSync(join(tmpdir(), 'schism-bench-'))

const npm = (...args: readonly string[]): string =>
  execFileSync('npm', [...args, '--ignore-scripts', '--loglevel=error'], {
    cwd: folder.path,
    encoding: 'utf8',
  })

const findPackage = (file: string): string => /^(schism\/dist\/packed|@[^/]+\/[^/]+|[^/]+)/.exec(file)![0]

writeFileSync(join(folder.path, 'package.json'), '{}')
const archive = npm('pack', join(import.meta.dirname, '../..')).trim()
npm('install', '--no-audit', '--no-fund', `./${archive}`)
const installed = join(folder.path, 'node_modules')
const files = readdirSync(installed, { recursive: true, encoding: 'utf8' })
  .map((file) => ({ part: findPackage(file), stats: lstatSync(join(installed, file)) }))
  .filter(({ stats }) => stats.isFile())
const measure = (name: string, partFiles: typeof files) => {
  const bytes = partFiles.reduce((sum, { stats }) => sum + stats.size, 0)
  const onDisk = partFiles.reduce((sum, { stats }) => sum + stats.blocks * 512, 0)
  return { name, count: partFiles.length, bytes, onDisk }
}
const parts = [...Map.groupBy(files, ({ part }) => part)]
  .map(([name, partFiles]) => measure(name, partFiles))
  .toSorted((a, b) => b.bytes - a.bytes)
const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(1)
const rows = [measure('all', files), ...parts.slice(0, LARGEST)].map((one) => [
  one.name,
  one.count,
  megabytes(one.bytes),
  megabytes(one.onDisk),
])
console.log(formatTable(['installed', 'files', 'MB', 'MB on disk'], rows))
console.log(`archive: ${megabytes(lstatSync(join(folder.path, archive)).size)} MB`)
