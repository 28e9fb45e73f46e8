/** Builds images from packages of conda-forge, which keeps the old versions of many servers. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { execa } from 'execa'
import { EnvironmentError, UsageError } from '../../errors.ts'
import { type BuildOptions, buildImage, type PreparedImage } from './build.ts'
import type { Engine } from './engine.ts'
import { withTempFolder } from './temp-folder.ts'

const FOLDER = '/opt/conda'
const CHANNEL = 'https://conda.anaconda.org/conda-forge'

export interface CondaPackages {
  readonly packages: readonly string[]
  /** `PLATFORM/FILE#SHA256` of the packages and their dependencies; undefined for packages that schism does not know. */
  readonly files: readonly string[] | undefined
}

/** The text that an image of these packages follows from, besides its base image. */
export const condaDockerfile = (base: string, { packages, files = [] }: CondaPackages): string => {
  const odd = packages.find((name) => !/^[a-z0-9][\w.-]*(=[\w.*]+)*$/.test(name))
  if (packages.length === 0 || odd !== undefined)
    throw new UsageError(`image.conda: ${odd ?? 'an empty list'} is no package of conda-forge`)
  return `FROM ${base}\n# ${[...packages.toSorted(), ...files].join(' ')}\nCOPY conda ${FOLDER}\nENV PATH=${FOLDER}/bin:$PATH\n`
}

/** micromamba installs exactly the files of such a list, and refuses one with another digest. */
const writeFileList = async (files: readonly string[], folder: string): Promise<string> => {
  const path = join(folder, 'files.txt')
  await writeFile(path, ['@EXPLICIT', ...files.map((file) => `${CHANNEL}/${file}`), ''].join('\n'))
  return path
}

/** Installs the packages with this machine's micromamba and copies them into an image. @throws EnvironmentError */
export const buildFromConda = (
  engine: Engine,
  { packages, files }: CondaPackages,
  dockerfile: string,
  options: Omit<BuildOptions, 'args' | 'dockerfile'>,
): Promise<PreparedImage> =>
  withTempFolder(async (folder) => {
    const context = join(folder, 'context')
    await mkdir(context)
    await writeFile(join(context, 'Dockerfile'), dockerfile)
    const places = ['--root-prefix', join(folder, 'root'), '--prefix', join(context, 'conda')]
    const argv = ['create', '--yes', '--no-rc', '--channel', 'conda-forge', ...places]
    const wanted = files === undefined ? packages : ['--file', await writeFileList(files, folder)]
    const { code, failed, all } = await execa(
      'micromamba',
      // Files name the folder that they will have in the image.
      [...argv, '--relocate-prefix', FOLDER, ...wanted],
      { reject: false, all: true, cancelSignal: options.signal },
    )
    options.signal.throwIfAborted()
    if (code === 'ENOENT')
      throw new EnvironmentError(
        `${packages.join(', ')}: comes from conda-forge, which needs the program micromamba, and it is not installed`,
      )
    if (failed) {
      const [, why = String(all)] = /^error\s+(?:libmamba )?(.*)/ms.exec(String(all)) ?? []
      throw new EnvironmentError(
        `${packages.join(', ')}: micromamba failed: ${why
          .trim()
          .split(/\s*\n\s*/)
          .slice(0, 5)
          .join('; ')}`,
      )
    }
    const tar = execa('tar', ['-C', context, '-c', '.'], { buffer: false })
    return buildImage(engine, tar.stdout, { ...options, args: {} })
  })
