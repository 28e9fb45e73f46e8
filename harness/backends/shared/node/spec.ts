/** Builds the container specification for a node that runs a reference system's program. */

import { extname, join } from 'node:path'
import { type BundleRequest, bundle } from '../../../base/bundle.ts'
import { UsageError } from '../../../base/errors.ts'
import type { System } from '../../../plugin/system.ts'
import type { NodeArguments } from './main.ts'
import { PORT } from './wire.ts'

const made = new Map<string, Promise<string>>()

/**
 * Bundles a program into one script, so that a code change needs no new image. The result is cached per process.
 * @param system the file whose default export is the system
 */
export const bundleProgram = (system: string, inside?: BundleRequest['inside']): Promise<string> => {
  const known = made.get(system)
  if (known !== undefined) return known
  const runner = join(import.meta.dirname, `main${extname(import.meta.filename)}`)
  const text = bundle({
    file: join(import.meta.dirname, 'program.js'),
    text: [
      `import system from ${JSON.stringify(system)}`,
      `import { runNode } from ${JSON.stringify(runner)}`,
      'runNode(system.program)',
    ].join('\n'),
    inside,
  })
  made.set(system, text)
  return text
}

const refuseWithoutFile = (): never => {
  throw new UsageError('a simulated system runs in containers only as the default export of its file')
}

const PROGRAM = '/opt/schism/node.mjs'
const DATA_FOLDER = '/data'

/**
 * @param system the file whose default export is the system
 * @param inside resolves the packages that a user's file imports
 */
export const programContainerSpec =
  (system: string | undefined, inside?: BundleRequest['inside']): System['spec'] =>
  (node, peers, options) => {
    const given: NodeArguments = { node, peers, options, folder: DATA_FOLDER, port: PORT }
    return {
      argv: ['node', PROGRAM, JSON.stringify(given)],
      files: { [PROGRAM]: async () => bundleProgram(system ?? refuseWithoutFile(), inside) },
      dataFolder: DATA_FOLDER,
    }
  }
