/**
 * The digests of what schism downloads for its images. `scripts/release/pin-downloads.ts` writes them into
 * `locks/downloads.json`.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { DebianRelease } from '../../../plugin/container.ts'

export interface Pins {
  /** `NAME:TAG` of a base image → `sha256:…`. */
  readonly images: Readonly<Record<string, string>>
  /** `NAME@VERSION` → `sha512-…`, as in a lock file of npm. */
  readonly npm: Readonly<Record<string, string>>
  /** Maps a set of packages (see `condaLockKey`) to the files to install, in order and with dependencies. */
  readonly condaRequests: Readonly<Record<string, string>>
  /** `PLATFORM/FILE` → its SHA-256. */
  readonly condaFiles: Readonly<Record<string, string>>
}

export const PINS_FILE = join(import.meta.dirname, '../../../../locks/downloads.json')

export const readPins = (): Pins => JSON.parse(readFileSync(PINS_FILE, 'utf8'))

/** The name of Debian's published image. It has no registry prefix, so the engine uses its configured registry. */
export const debianImageName = (release: DebianRelease): string => `debian:${release}-slim`

/** The base image to pull: by its digest, if it has a pin. */
export const findDebianImage = (release: DebianRelease, pins = readPins()): string => {
  const name = debianImageName(release)
  return name in pins.images ? `debian@${pins.images[name]}` : name
}

/** Builds the lock file's key for a set of conda packages. @param platform conda's platform name, such as `linux-64` */
export const condaLockKey = (packages: readonly string[], platform: string): string =>
  `${platform} ${packages.toSorted().join(' ')}`

/**
 * Looks up the pinned files of conda packages.
 * @returns `PLATFORM/FILE#SHA256` for each, or undefined if there is no pin
 */
export const findCondaFiles = (
  packages: readonly string[],
  platform: string,
  pins = readPins(),
): readonly string[] | undefined =>
  pins.condaRequests[condaLockKey(packages, platform)]?.split(' ').map((file) => `${file}#${pins.condaFiles[file]}`)
