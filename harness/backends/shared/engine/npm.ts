/** Builds images from npm packages that contain a server, for versions that neither Debian nor conda-forge offers. */
import { createHash } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { EnvironmentError, UsageError } from '../../../base/errors.ts'
import { runNpm } from '../../../base/npm.ts'
import { withTempFolder } from '../../../base/temp-folder.ts'
import { type BuildOptions, buildImage, type PreparedImage } from './build.ts'
import type { Engine } from './engine.ts'

export interface NpmPackage {
  /** `NAME@VERSION`. */
  readonly name: string
  /** `sha512-…`; undefined for a package that schism does not know. */
  readonly digest: string | undefined
}

/**
 * Renders a Dockerfile that unpacks an npm package. npm packages contain no symlinks, so `ldconfig` restores the
 * libraries' links.
 */
export const renderNpmDockerfile = (base: string, { name, digest = '' }: NpmPackage): string => {
  if (!/^(@[\w.-]+\/)?\w[\w.-]*@\d[\w.-]*$/.test(name))
    throw new UsageError(`image.npm: found ${name}, expected NAME@VERSION`)
  return (
    `FROM ${base}\n# ${name} ${digest}\nADD *.tgz /opt/\nRUN chmod -R a+rX /opt ` +
    `&& find /opt/package -name lib -exec ldconfig -n {} +\n`
  )
}

/**
 * Downloads a package with this machine's npm, without running its scripts.
 * @throws EnvironmentError if the download fails or its digest does not match
 */
export const downloadFromNpm = async (
  { name, digest }: NpmPackage,
  folder: string,
  signal: AbortSignal,
): Promise<void> => {
  await runNpm(name, ['pack', name], folder, signal)
  if (digest === undefined) return
  for (const file of await readdir(folder)) {
    const content = await readFile(join(folder, file))
    const found = `sha512-${createHash('sha512').update(content).digest('base64')}`
    if (found !== digest)
      throw new EnvironmentError(`${name}: the download has the digest ${found}, expected ${digest}`)
  }
}

export const buildFromNpm = (
  engine: Engine,
  npm: NpmPackage,
  dockerfile: string,
  options: Omit<BuildOptions, 'args'>,
): Promise<PreparedImage> =>
  withTempFolder(async (folder) => {
    await downloadFromNpm(npm, folder, options.signal)
    return buildImage(engine, { folder, dockerfile }, { ...options, args: {} })
  })
