/** Handles parameters that give a user's file in place of the name of a workload, a fault or a template. */
import { resolve } from 'node:path'
import type { SystemSpec } from '../../results/contracts/run.ts'
import type { RunParameters } from '../../results/contracts/run-parameters.ts'
import { omitUndefined } from '../../results/defined.ts'
import { splitAtColons } from '../../results/platform.ts'
import type { Catalog } from '../base/catalog.ts'
import { UsageError } from '../base/errors.ts'
import { looksLikeFile } from '../judge/user-file.ts'

type Naming = Partial<Pick<RunParameters, 'workload' | 'faults' | 'template'>>

/** Splits `FILE:key=value,…` before the colon. */
const splitTemplate = (asked: string): readonly [name: string, rest: string] => {
  const [name = ''] = splitAtColons(asked)
  return [name, asked.slice(name.length)]
}

/** The files that a run with these parameters must load. @param more the files of `--plug-in` */
export const listFilesToLoad = (
  { workload = '', faults = [], template = '' }: Naming,
  more: readonly string[] = [],
): Pick<SystemSpec, 'workloadFile' | 'plugIns'> => {
  const named = [...faults, splitTemplate(template)[0]].filter(looksLikeFile)
  const plugIns = [...new Set([...more, ...named])]
  return {
    ...(looksLikeFile(workload) && { workloadFile: workload }),
    ...(plugIns.length > 0 && { plugIns }),
  }
}

/** Applies `change` to every file path in `faults` and `template`. */
export const mapFiles = <P extends Naming>(
  parameters: P,
  change: (file: string, kind: 'faults' | 'templates') => readonly string[],
): P => {
  const faults = parameters.faults?.flatMap((one) => (looksLikeFile(one) ? change(one, 'faults') : [one]))
  const [name, rest] = splitTemplate(parameters.template ?? '')
  if (!looksLikeFile(name)) return { ...parameters, ...omitUndefined({ faults }) }
  const [first, ...others] = change(name, 'templates')
  if (others.length > 0)
    throw new UsageError(
      `--template ${name}: exports ${[first, ...others].join(', ')}: name one, and add --plug-in ${name}`,
    )
  return { ...parameters, ...omitUndefined({ faults }), template: first + rest }
}

/** Replaces the file paths in `faults` and `template` by the names that the files export. @throws UsageError */
export const resolveFileNames = <P extends Naming>(parameters: P, catalog: Catalog): P =>
  mapFiles(parameters, (file, kind) => {
    const names = [...catalog[kind]].flatMap(([name, { origin }]) =>
      origin !== undefined && resolve(origin.file) === resolve(file) ? [name] : [],
    )
    if (names.length === 0) throw new UsageError(`${file}: exports no ${kind.slice(0, -1)}`)
    return names
  })

export const formatPlugIns = (files: readonly string[] = []): readonly string[] =>
  files.flatMap((file) => ['--plug-in', file])
