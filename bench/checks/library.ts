/** `node library.js FILE MODEL [PROMISE]`: checks JSON lines with `schism/check`, and exits as the command would. */
import { readFileSync } from 'node:fs'
import { isAbsolute } from 'node:path'

const [file, name, consistency] = process.argv.slice(2) as [string, string, string?]
const packed = new URL('../../packed/harness/library/check/index.js', import.meta.url)
const { check } = (await import(packed.href)) as typeof import('../../harness/library/check/index.ts')
const lines = readFileSync(file, 'utf8').trimEnd().split('\n')
const model = isAbsolute(name) ? (await import(name)).default : name
const { outcome } = await check(
  lines.map((line) => JSON.parse(line)),
  { model, ...(consistency && { consistency }) },
)
process.exitCode = ['valid', 'violation', 'unknown'].indexOf(outcome)
