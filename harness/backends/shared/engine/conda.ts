/**
 * Builds images from conda-forge, which keeps old versions of many servers. This machine only downloads the files.
 * micromamba, itself a conda-forge package, installs them during the build, on the engine's architecture.
 */

import { createHash } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { rootCertificates } from 'node:tls'
import { fieldsOf } from '../../../../checkers/core/js-values.ts'
import { EnvironmentError, messageOf, UsageError } from '../../../base/errors.ts'
import { settleAll } from '../../../base/promises.ts'
import { withTempFolder } from '../../../base/temp-folder.ts'
import { type BuildOptions, buildImage, type PreparedImage } from './build.ts'
import { callEngine, type Engine } from './engine.ts'
import { labelKeys } from './labels.ts'

const FOLDER = '/opt/conda'
const CHANNEL = 'https://conda.anaconda.org/conda-forge'

/** micromamba for each architecture of the base image. The engine can unpack .tar.bz2 itself. */
const installers: Readonly<Record<string, string>> = {
  amd64: 'linux-64/micromamba-2.9.0-0.tar.bz2#8761c382127e6363bd9e0a2451aa3ef90d071a79133f736e2f759a3bf13040dd',
  arm64: 'linux-aarch64/micromamba-2.9.0-0.tar.bz2#e705ffeed90ce0659eb546e4b1e1028c9eaf0bc9cc854867b19ac5ce0ba5852f',
}

export interface CondaPackages {
  readonly packages: readonly string[]
  /**
   * `PLATFORM/FILE#SHA256` of the packages and their dependencies; undefined for packages that schism does not know.
   */
  readonly files: readonly string[] | undefined
}

/** Renders a pseudo-Dockerfile that lists these packages. It is never built, only hashed for the image's tag. */
export const renderCondaRecipe = (base: string, { packages, files = [] }: CondaPackages): string => {
  const invalid = packages.find((name) => !/^[a-z0-9][\w.-]*(=[\w.*]+)*$/.test(name))
  if (packages.length === 0 || invalid !== undefined)
    throw new UsageError(`image.conda: ${invalid ?? 'an empty list'} is no package of conda-forge`)
  return `FROM ${base}\n# ${[...packages.toSorted(), ...files].join(' ')}\nCOPY conda ${FOLDER}\nENV PATH=${FOLDER}/bin:$PATH\n`
}

/** Needs no network in the engine if the packages are pinned. @throws EnvironmentError */
export const buildFromConda = (
  engine: Engine,
  { packages, files }: CondaPackages,
  base: string,
  options: Omit<BuildOptions, 'args'>,
): Promise<PreparedImage> =>
  withTempFolder(async (folder) => {
    const installer = await findInstaller(engine, base)
    await settleAll(
      [installer, ...(files ?? [])].map((file) => downloadPinned(`${CHANNEL}/${file}`, folder, options.signal)),
    )
    const [wanted, more] =
      files === undefined
        ? [
            ['--ssl-verify', '/downloads/trusted.pem', '--channel', 'conda-forge', ...packages],
            { 'trusted.pem': await listTrustedCertificates() },
          ]
        : [['--offline', '--file', '/downloads/files.txt'], { 'files.txt': listFiles(files) }]
    const create = ['create', '--yes', '--quiet', '--no-rc', '--root-prefix', '/tmp/conda', '--prefix', FOLDER]
    const dockerfile = [
      `FROM ${base} AS install`,
      // This label lets `schism clean` remove the image that the classic builder leaves of this stage.
      `LABEL ${labelKeys.image}=${options.name}`,
      `ADD ${toFileName(installer)} /installer/`,
      'COPY . /downloads',
      `RUN set -f && /installer/bin/micromamba ${[...create, ...wanted].join(' ')} && rm -r /tmp/conda`,
      `FROM ${base}`,
      `COPY --from=install ${FOLDER} ${FOLDER}`,
      `ENV PATH=${FOLDER}/bin:$PATH`,
    ].join('\n')
    for (const [name, text] of Object.entries(more)) await writeFile(join(folder, name), text)
    return buildImage(engine, { folder, dockerfile }, { ...options, args: {} })
  })

const findInstaller = async (engine: Engine, base: string): Promise<string> => {
  const { Architecture } = await callEngine(`inspect ${base}`, () => engine.getImage(base).inspect())
  const installer = installers[Architecture]
  if (installer !== undefined) return installer
  throw new EnvironmentError(
    `packages of conda-forge need an engine on ${Object.keys(installers).join(' or ')}, found ${Architecture}`,
  )
}

const toFileName = (file: string): string => posix.basename(file.split('#')[0]!)

/** Renders an explicit spec file, which makes micromamba install exactly these downloaded files. */
const listFiles = (files: readonly string[]): string =>
  ['@EXPLICIT', ...files.map((file) => `file:///downloads/${toFileName(file)}`), ''].join('\n')

/** The base image has no CA certificates, so the build uses Node's, including those in NODE_EXTRA_CA_CERTS. */
const listTrustedCertificates = async (): Promise<string> => {
  const own = await readFile(process.env.NODE_EXTRA_CA_CERTS ?? '', 'utf8').catch(() => '')
  return [...rootCertificates, own].join('\n')
}

/**
 * Downloads a file into `folder` and verifies its digest.
 * @param pinned `URL#SHA256`
 * @throws EnvironmentError if the download fails or its digest does not match
 */
export const downloadPinned = async (pinned: string, folder: string, signal: AbortSignal): Promise<void> => {
  const [url = '', digest] = pinned.split('#')
  // Loaded on demand, because it is large. Node's own fetch ignores HTTPS_PROXY.
  const { EnvHttpProxyAgent, fetch } = await import('undici')
  const dispatcher = new EnvHttpProxyAgent()
  try {
    const response = await fetch(url, { dispatcher, signal })
    if (!response.ok) throw new Error(`status ${response.status}`)
    const content = Buffer.from(await response.arrayBuffer())
    const found = createHash('sha256').update(content).digest('hex')
    if (found !== digest) throw new Error(`it has the digest ${found}, expected ${digest}`)
    await writeFile(join(folder, toFileName(url)), content)
  } catch (error) {
    signal.throwIfAborted()
    throw new EnvironmentError(`cannot download ${url}: ${messageOf(fieldsOf(error).cause ?? error)}`)
  } finally {
    await dispatcher.destroy()
  }
}
