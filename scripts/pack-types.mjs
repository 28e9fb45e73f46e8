/** Copies the declaration files that are reachable from the entry points to `dist/packed/`. Users cannot import the others. */
import { copyFileSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { listTransitiveImports } from './api/declarations.mjs'
import { root } from './setup.mjs'

const packed = join(root, 'dist/packed')

const reached = listTransitiveImports().files.map((file) =>
  relative(join(root, 'dist/types'), file),
)
for (const file of readdirSync(packed, { recursive: true }))
  if (file.endsWith('.d.ts') && !reached.includes(file)) rmSync(join(packed, file))
for (const file of reached) {
  mkdirSync(dirname(join(packed, file)), { recursive: true })
  copyFileSync(join(root, 'dist/types', file), join(packed, file))
}
