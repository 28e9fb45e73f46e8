/**
 * The step of `npm run build` that follows the compiler. Removes compiled files whose source is gone, because they would be
 * loaded as plug-ins. Then puts the bundled pages, the download digests, and the programs in Perl, shell and C next
 * to the compiled code that reads them.
 */
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join, sep } from 'node:path'
import { buildPage, pageFileNames } from '../dist/results/report/page-build.js'
import { root } from './setup.mjs'

/** Lists the paths under a folder recursively. The paths use forward slashes, even on Windows. */
const listFiles = (folder) =>
  readdirSync(join(root, folder), { recursive: true }).map((file) => file.replaceAll(sep, '/'))

/** Sources in other languages than TypeScript, which are copied unchanged. */
const COPIED = /\.(pl|sh|c|h|def|ld)$/

for (const file of listFiles('dist')) {
  // The supervisor is built from all C files of its folder, so an old one would break it.
  if (file.startsWith('harness/') && COPIED.test(file) && !existsSync(join(root, file)))
    rmSync(join(root, 'dist', file))
  const stem = /^(?:packed\/|types\/)?(.*?)(?:\.d\.ts|\.js)$/.exec(file)?.[1]
  if (stem === undefined || /\/page\/|^(browser|node_modules)\//.test(file)) continue
  const hasSource = ['.ts', '.tsx'].some((ending) => existsSync(join(root, stem + ending)))
  if (!hasSource) rmSync(join(root, 'dist', file))
}

for (const page of ['results/report/page', 'harness/commands/serve/page']) {
  const files = await buildPage(join(root, page))
  const folder = join(root, 'dist', page)
  mkdirSync(folder, { recursive: true })
  for (const [part, name] of Object.entries(pageFileNames))
    writeFileSync(join(folder, name), files[part])
}

for (const folder of ['harness/backends/docker', 'harness/backends/lockstep'])
  for (const file of listFiles(folder))
    if (COPIED.test(file) && !file.includes('testing/'))
      cpSync(join(root, folder, file), join(root, 'dist', folder, file))

cpSync(join(root, 'npm-locks'), join(root, 'dist/npm-locks'), { recursive: true })
copyFileSync(join(root, 'downloads.lock.json'), join(root, 'dist', 'downloads.lock.json'))
