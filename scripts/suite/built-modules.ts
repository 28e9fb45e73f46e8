/**
 * After a build, tests import schism from `dist/packed/`, the code that users run. Vitest then need not transform a
 * thousand modules, and a test shares the compiled functions of the commands that it calls.
 */
import { existsSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import type { Plugin } from 'vitest/config'
import { root } from '../setup.mjs'

export const useBuiltModulesPlugin: Plugin = {
  name: 'built-modules',
  enforce: 'pre',
  resolveId(name, importer) {
    if (importer === undefined || !/^\..*\.ts$/.test(name)) return undefined
    const source = relative(root, resolve(dirname(importer), name))
    const built = join(root, 'dist/packed', source.replace(/ts$/, 'js'))
    return existsSync(built) ? built : undefined
  },
}
