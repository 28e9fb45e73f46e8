/** Copies the declaration files that are reachable from the entry points to `dist/packed/`. Users cannot import the others. */
import { copyFileSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { listTransitiveImports, packageEntryPoints, packageManifest } from './api/declarations.mjs'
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

// TypeScript reads the files above as ES modules, so the entries with a CommonJS build need a copy that is marked as CommonJS.
const commonjs = join(root, 'dist/commonjs/types')
const required = packageEntryPoints.filter(
  ({ name }) => packageManifest.exports[name.replace('schism', '.')].require,
)
for (const file of listTransitiveImports(required).files) {
  const copy = join(commonjs, relative(join(root, 'dist/types'), file))
  mkdirSync(dirname(copy), { recursive: true })
  copyFileSync(file, copy)
}
writeFileSync(join(commonjs, 'package.json'), '{ "type": "commonjs" }\n')
