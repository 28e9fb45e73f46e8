/** Starter templates for `schism init`. They are folders in `examples/`, which the tests also run. */

import { cpSync, existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { withFileError } from '../../results/store.ts'
import { UsageError } from '../base/errors.ts'

export const starterTemplates = {
  compose: {
    summary: 'a Docker Compose file, without code',
    next: [
      'npx schism test --compose docker-compose.yml --service redis --client redis --workload register --time-limit 20',
    ],
  },
  shop: {
    summary: 'an application with four mistakes, and its test as one file, as commands, in Python and in Go',
    next: ['npm install --prefix src --ignore-scripts', 'BUGS=no-lock npx schism test'],
  },
  system: {
    summary: 'one TypeScript file',
    next: ['npx schism test ./my-system.ts --workload register --faults kill --time-limit 20'],
  },
  jepsen: {
    summary: 'a Jepsen suite for etcd as a system file, a workload and a matrix of tests',
    next: ['npx schism test ./etcd.ts --workload ./versioned.ts --faults partition,kill --time-limit 20'],
  },
  stdio: {
    summary: 'a Docker Compose file and a client program, in Python and in bash',
    next: [
      "npx schism test --compose docker-compose.yml --service redis --client 'stdio:python3 client.py' " +
        '--workload register --concurrency 5 --time-limit 20',
      "npx schism test --compose docker-compose.yml --service redis --client 'stdio:bash client.sh' " +
        '--workload read-write --concurrency 5 --time-limit 20',
    ],
  },
  simulation: {
    summary: 'a simulated system with its own fault and checker',
    next: ['npx schism hunt ./tokens.ts --faults dead-battery --keep findings'],
  },
  storage: { summary: 'an adapter for a storage engine', next: [] },
  program: { summary: 'a Maelstrom node', next: [] },
} as const satisfies Readonly<Record<string, { readonly summary: string; readonly next: readonly string[] }>>
export type TemplateName = keyof typeof starterTemplates

const testProgram = (file: string): string =>
  `npx schism test --program ./${file} --workload broadcast --faults partition`

const huntStore = (command: string, workload: string): string =>
  `npx schism hunt --program '${command}' --workload ${workload} --nodes 1`

type Variant = { readonly files: readonly string[]; readonly next: readonly string[] }

/** The templates that exist in several languages. */
export const starterLanguages: Partial<Record<TemplateName, Readonly<Record<string, Variant>>>> = {
  program: {
    javascript: { files: ['node.mjs'], next: [testProgram('node.mjs')] },
    python: { files: ['node.py'], next: [testProgram('node.py')] },
    go: { files: ['node.go'], next: ['go build node.go', testProgram('node')] },
    rust: { files: ['node.rs'], next: ['rustc --edition 2021 node.rs', testProgram('node')] },
  },
  storage: {
    javascript: { files: ['store.mjs', 'serve.mjs'], next: [huntStore('node store.mjs', 'lin-kv')] },
    python: { files: ['store.py', 'serve.py'], next: [huntStore('python3 store.py', 'txn-list-append')] },
  },
}

/** The `examples/` folder. Two paths are tried, because the compiled code lies one level deeper than the sources. */
const examples = ['../../examples', '../../../examples']
  .map((path) => join(import.meta.dirname, path))
  .find((path) => existsSync(path))

/**
 * Copies a template into a folder.
 * @returns the names of the copied files
 * @throws UsageError if any of them already exists; nothing is written in that case
 */
export const writeTemplate = (start: TemplateName, folder: string, only?: readonly string[]): readonly string[] => {
  const from = join(examples ?? '', start)
  const names = only ?? readdirSync(from)
  const taken = names.filter((name) => existsSync(join(folder, name)))
  if (taken.length > 0) throw new UsageError(`already in this folder: ${taken.join(', ')}; nothing was written`)
  for (const name of names)
    withFileError(name, 'cannot be written', () => cpSync(join(from, name), join(folder, name), { recursive: true }))
  return names
}
