/** Makes the relative paths of a compose file absolute by resolving them against the project's folder. */
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { isRecord } from '../../../checkers/core/js-values.ts'
import { changeEach, changeFields } from './long-forms.ts'
import type { YamlMap } from './merge.ts'

/** Whether a build context is remote: a repository, an archive on the web, or another image. */
export const isRemoteBuildContext = (context: string): boolean => /:\/\/|^(git@|service:|github\.com\/)/.test(context)

const absolute = (folder: string, path: string): string =>
  path.startsWith('~') ? join(homedir(), path.slice(1)) : resolve(folder, path)

/** Makes the paths in a service absolute. The service must have passed through `toLongForms`. */
export const withAbsolutePaths = (service: YamlMap, folder: string): YamlMap => {
  const at = (path: unknown): unknown => (typeof path === 'string' ? absolute(folder, path) : path)
  const context = (path: unknown): unknown => (typeof path === 'string' && isRemoteBuildContext(path) ? path : at(path))
  return changeFields({
    build: changeFields({ context, additional_contexts: changeEach(context) }),
    env_file: changeEach(changeFields({ path: at })),
    // The source of a named volume is no path.
    volumes: changeEach((one) => (isRecord(one) && one.type === 'bind' ? changeFields({ source: at })(one) : one)),
  })(service) as YamlMap
}

/** Resolves the `file` of a config or secret. */
export const withAbsoluteFile = (source: YamlMap, folder: string): YamlMap =>
  typeof source.file === 'string' ? { ...source, file: absolute(folder, source.file) } : source
