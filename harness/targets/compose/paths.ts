/** Makes the relative paths of a compose file absolute by resolving them against the project's folder. */
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { isRecord } from '../../../checkers/core/js-values.ts'
import { splitAtColons } from '../../../results/platform.ts'
import type { YamlMap } from './merge.ts'

/** Whether a build context is remote: a repository, an archive on the web, or another image. */
export const isRemoteBuildContext = (context: string): boolean =>
  /^(\w+:\/\/|git@|git:|docker-image:|service:|target:|github\.com\/)|\.git(#|$)/.test(context)

const absolute = (folder: string, path: string): string =>
  path.startsWith('~') ? join(homedir(), path.slice(1)) : resolve(folder, path)

/** Makes the paths in a service absolute. The service must have passed through `normalizeService`. */
export const withAbsolutePaths = (service: YamlMap, folder: string): YamlMap => {
  const at = (path: unknown): unknown => (typeof path === 'string' ? absolute(folder, path) : path)
  const { build, env_file: files, volumes } = service
  const isHere = isRecord(build) && !(typeof build.context === 'string' && isRemoteBuildContext(build.context))
  return {
    ...service,
    ...(isHere ? { build: { ...build, context: at(build.context ?? '.') } } : {}),
    ...(Array.isArray(files)
      ? {
          env_file: files.map((file) => (isRecord(file) ? { ...file, path: at(file.path) } : at(file))),
        }
      : {}),
    ...(Array.isArray(volumes) ? { volumes: volumes.map((volume) => mountOf(volume, at)) } : {}),
  }
}

/** Resolves the source of a bind mount. A named volume's source is a name, so it is left alone. */
const mountOf = (volume: unknown, at: (path: unknown) => unknown): unknown => {
  if (isRecord(volume)) return volume.type === 'bind' ? { ...volume, source: at(volume.source) } : volume
  if (typeof volume !== 'string') return volume
  const [from = '', ...rest] = splitAtColons(volume)
  if (!/^[./~]/.test(from) || rest.length === 0) return volume
  const [target, mode = ''] = rest
  const source = String(at(from))
  // The short form cannot hold a folder whose name has a colon.
  return splitAtColons(source).length === 1
    ? [source, ...rest].join(':')
    : { type: 'bind', source, target, read_only: mode.split(',').includes('ro') }
}

/** Resolves the `file` of a config or secret. */
export const withAbsoluteFile = (source: YamlMap, folder: string): YamlMap =>
  typeof source.file === 'string' ? { ...source, file: absolute(folder, source.file) } : source
