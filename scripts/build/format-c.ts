/**
 * Formats the project's C files as `.clang-format` says. clang-format is compiled to WebAssembly, so it runs wherever
 * Node does.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { format } from '@wasm-fmt/clang-format'

const root = join(import.meta.dirname, '../..')
const style = readFileSync(join(root, '.clang-format'), 'utf8')

/** Returns the files that the formatter would change, each with its new text. */
export const listUnformatted = (): readonly { path: string; formatted: string }[] =>
  readdirSync(join(root, 'harness'), { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.(c|cc|h)$/.test(name))
    .flatMap((name) => {
      const path = join(root, 'harness', name)
      const text = readFileSync(path, 'utf8')
      const formatted = format(text, name, style)
      return formatted === text ? [] : { path, formatted }
    })

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  for (const { path, formatted } of listUnformatted()) writeFileSync(path, formatted)
