/**
 * Regenerates the machine code that shifts clocks. Run it after changing the assembly sources. Needs both assemblers
 * (`apt-get install binutils-x86-64-linux-gnu binutils-aarch64-linux-gnu`); a test in a container checks the result.
 *
 *   node scripts/build/shims.ts
 */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { assembleCommand, parseShim, shimSources } from '../../harness/backends/shared/agent/clocks/testing/assemble.ts'

const folder = join(import.meta.dirname, '../../harness/backends/shared/agent/clocks')

const header = `/**
 * The assembled code that a process runs when its clock is shifted. Generated from asm/*.s by scripts/build/shims.ts:
 * do not edit.
 */

/** Code that runs at any address. */
export interface Shim {
  /** The assembled bytes, in hexadecimal digits. */
  readonly code: string
  /** Label of the source → offset in bytes. */
  readonly labels: Readonly<Record<string, number>>
}

`

const lines = (code: string): string => (code.match(/.{1,92}/g) ?? []).map((part) => `    '${part}'`).join(' +\n')

const shims = Object.entries(shimSources).map(([name, { file, tools }]) => {
  const command = assembleCommand(join(folder, 'asm', file), tools)
  const { code, labels } = parseShim(execFileSync('sh', ['-c', command], { encoding: 'utf8' }))
  const labelLines = Object.entries(labels).map(([label, offset]) => `    ${label}: ${offset},`)
  return `export const ${name}: Shim = {\n  code:\n${lines(code)},\n  labels: {\n${labelLines.join('\n')}\n  },\n}\n`
})
writeFileSync(join(folder, 'shims.ts'), header + shims.join('\n'))
