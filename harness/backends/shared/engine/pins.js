/** The digests of what schism downloads for its images. `scripts/pin-downloads.ts` writes them into `downloads.lock.json`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
export const PINS_FILE = join(import.meta.dirname, '../../../../downloads.lock.json');
export const NOT_PINNED = '(not pinned by a digest)';
export const readPins = () => JSON.parse(readFileSync(PINS_FILE, 'utf8'));
/** The name of Debian's published image. It has no registry prefix, so the engine uses its configured registry. */
export const nameDebianImage = (release) => `debian:${release}-slim`;
/** The base image to pull: by its digest, if it has a pin. */
export const findDebianImage = (release, pins = readPins()) => {
    const name = nameDebianImage(release);
    return name in pins.images ? `debian@${pins.images[name]}` : name;
};
/** Builds the lock file's key for a set of conda packages. @param platform conda's platform name, such as `linux-64` */
export const nameCondaRequest = (packages, platform) => `${platform} ${packages.toSorted().join(' ')}`;
/** Looks up the pinned files of conda packages. @returns `PLATFORM/FILE#SHA256` for each, or undefined if there is no pin */
export const findCondaFiles = (packages, platform, pins = readPins()) => pins.condaRequests[nameCondaRequest(packages, platform)]
    ?.split(' ')
    .map((file) => `${file}#${pins.condaFiles[file]}`);
