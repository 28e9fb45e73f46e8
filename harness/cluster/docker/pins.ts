/** The digests of what schism downloads for its images. `scripts/pin-downloads.ts` writes them into `downloads.lock.json`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { DebianRelease } from '../../plugin/container.ts'

export interface Pins {
  /** `NAME:TAG` of a base image → `sha256:…`. */
  readonly images: Readonly<Record<string, string>>
  /** `NAME@VERSION` → `sha512-…`, as in a lock file of npm. */
  readonly npm: Readonly<Record<string, string>>
  /** A request (`nameCondaRequest`) → its files in the order of installation, dependencies included. */
  readonly condaRequests: Readonly<Record<string, string>>
  /** `PLATFORM/FILE` → its SHA-256. */
  readonly condaFiles: Readonly<Record<string, string>>
}

export const PINS_FILE = join(import.meta.dirname, '../../../downloads.lock.json')

export const NOT_PINNED = '(not pinned by a digest)'

export const readPins = (): Pins => JSON.parse(readFileSync(PINS_FILE, 'utf8'))

/** The name has no registry, so the engine's configuration chooses one. */
export const nameDebianImage = (release: DebianRelease): string => `debian:${release}-slim`

/** The base image to pull: by its digest, if it has a pin. */
export const findDebianImage = (release: DebianRelease, pins = readPins()): string => {
  const name = nameDebianImage(release)
  return name in pins.images ? `debian@${pins.images[name]}` : name
}

/** @param platform conda's name for the OS and architecture, such as `linux-64`; each platform has different files */
export const nameCondaRequest = (packages: readonly string[], platform: string): string =>
  `${platform} ${packages.toSorted().join(' ')}`

/** @returns `PLATFORM/FILE#SHA256` for each file; undefined if these packages have no pin */
export const findCondaFiles = (
  packages: readonly string[],
  platform: string,
  pins = readPins(),
): readonly string[] | undefined =>
  pins.condaRequests[nameCondaRequest(packages, platform)]
    ?.split(' ')
    .map((file) => `${file}#${pins.condaFiles[file]}`)
