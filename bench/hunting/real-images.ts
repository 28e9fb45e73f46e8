/** Builds the images of `corpus/real-applications/`, from Debian, conda-forge and npm. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { openEngine } from '../../harness/backends/shared/engine/engine.ts'
import { prepareImage } from '../../harness/backends/shared/engine/images.ts'
import { pathInPackage } from '../../harness/base/version.ts'

/**
 * Builds each `schism-real/NAME` of the compose file in `project`, from `images/NAME/`. A `download.json` there says
 * what its Dockerfile starts from, as `schism-real/NAME-download`.
 */
export const buildRealImages = async (project: string): Promise<void> => {
  const engine = openEngine()
  const request = { progress: () => {}, signal: new AbortController().signal }
  for (const name of new Set(readFileSync(join(project, 'compose.yaml'), 'utf8').match(/(?<=schism-real\/)[\w-]+/g))) {
    const folder = pathInPackage(`corpus/real-applications/images/${name}`)
    const read = (file: string) => readFileSync(join(folder, file), 'utf8')
    const download = existsSync(join(folder, 'download.json')) && JSON.parse(read('download.json'))
    // Any image of a release also builds its base.
    const release = /schism\/base:(\w+)/.exec(read('Dockerfile'))?.[1]
    const { id } = await prepareImage(engine, name, download || { packages: ['curl'], release }, request)
    if (download) await engine.getImage(id).tag({ repo: `schism-real/${name}-download` })
    await execa('docker', ['build', '-t', `schism-real/${name}`, folder])
  }
}
