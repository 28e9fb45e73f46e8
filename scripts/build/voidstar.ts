/**
 * Compiles the library that Antithesis' SDKs load into a TypeScript module, so that users need no compiler. Run it on x86-64
 * after changing `voidstar.c`.
 *
 *   npx tsx scripts/build/voidstar.ts
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { withTempFolder } from '../../harness/base/temp-folder.ts'

const folder = join(import.meta.dirname, '../../harness/targets/antithesis')
const FLAGS = [
  ...['-Os', '-s', '-shared', '-fPIC', '-nostdlib', '-fno-stack-protector', '-U_FORTIFY_SOURCE'],
  ...['-fno-asynchronous-unwind-tables', '-Wl,--build-id=none,-z,noseparate-code,-z,norelro'],
]

const library = await withTempFolder(async (temporary) => {
  const file = join(temporary, 'libvoidstar.so')
  execFileSync('cc', [...FLAGS, '-o', file, join(folder, 'voidstar.c')], { stdio: 'inherit' })
  return readFileSync(file)
})
const lines = gzipSync(library)
  .toString('base64')
  .match(/.{1,120}/g)!

writeFileSync(
  join(folder, 'voidstar.ts'),
  `/** libvoidstar.so for x86-64, with gzip and Base64. Generated from voidstar.c by scripts/build/voidstar.ts: do not edit. */
export const VOIDSTAR = \`\n${lines.join('\n')}\`\n`,
)
