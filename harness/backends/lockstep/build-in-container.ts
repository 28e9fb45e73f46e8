/** Builds the supervisor in a container, for hosts without a C compiler. It is linked statically, so the host's libc does not matter. */

import { readFileSync, writeFileSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { extract } from 'tar-stream'
import { packEntries } from '../shared/engine/archive.ts'
import { openEngine, whyNoEngine } from '../shared/engine/engine.ts'
import { joinFrames } from '../shared/engine/frames.ts'
import { ensureDebianImage } from '../shared/engine/images.ts'
import { findArchitecture } from '../shared/engine/processor.ts'
import { withScratchContainer } from '../shared/engine/scratch-container.ts'

export interface ContainerBuild {
  /** The folder of `build.sh`, and the paths of all files in it. */
  readonly sources: string
  readonly files: readonly string[]
  readonly output: string
  readonly flags: readonly string[]
  progress(line: string): void
}

const COMPILER = { packages: ['gcc', 'libc6-dev'] }
const SCRIPT = 'mkdir /built && sh /sources/build.sh /built -static "$@"'
const BUILD_WITHIN_MS = 600_000

/** @throws Error if there is no suitable engine, or the build fails */
export const buildInContainer = async ({
  sources,
  files,
  output,
  flags,
  progress,
}: ContainerBuild): Promise<void> => {
  const engine = (await whyNoEngine()) === undefined ? openEngine() : undefined
  if (engine === undefined || (await findArchitecture(engine)) !== 'amd64')
    throw new Error('there is no C compiler; install gcc, set CC, or start Docker')
  progress('supervisor: there is no C compiler, so it is built once in a container')
  const signal = AbortSignal.timeout(BUILD_WITHIN_MS)
  const image = await ensureDebianImage(engine, 'compiler', COMPILER, { progress, signal })
  const entries = files.map((file) => ({
    header: { name: join('sources', relative(sources, file)) },
    text: readFileSync(file, 'utf8'),
  }))

  const options = { Image: image.id, Cmd: ['sh', '-c', SCRIPT, 'sh', ...flags] }
  await withScratchContainer(engine, 'build the supervisor', options, async (container) => {
    await container.putArchive(packEntries(entries), { path: '/' })
    await container.start()
    if ((await container.wait()).StatusCode !== 0)
      throw new Error(`${joinFrames(await container.logs({ stderr: true }))}`.trim())
    await unpack(await buffer(await container.getArchive({ path: '/built' })), output)
  })
}

const unpack = async (tar: Buffer, folder: string): Promise<void> => {
  const archive = extract()
  archive.end(tar)
  for await (const entry of archive) {
    const { type, name } = entry.header
    const content = await buffer(entry)
    if (type === 'file') writeFileSync(join(folder, basename(name)), content, { mode: 0o755 })
  }
}
