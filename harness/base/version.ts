/** The location and version of schism's own package. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { tryOr } from '../../checkers/core/try-or.ts'
import { relativePath } from '../../results/platform.ts'

const isOurs = (folder: string): boolean =>
  tryOr(false, () => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).name === 'schism')

/** The root folder of the package. The compiled file lies one level deeper than the source file. */
const folder = ['../..', '../../..'].map((path) => join(import.meta.dirname, path)).find(isOurs)

export const version: string =
  folder === undefined ? '0.0.0' : JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).version

/** Path of a package file relative to the working directory, as a user would type it. */
export const pathInPackage = (path: string): string => relativePath(process.cwd(), join(folder ?? '.', path))
