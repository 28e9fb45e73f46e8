/**
 * Dockerfiles for lists of packages. An image's tag is a digest of its content, so the same image is built only once.
 */
import { createHash } from 'node:crypto'
import { UsageError } from '../../../base/errors.ts'
import { type DebianRelease, debianReleases, type Image } from '../../../plugin/container.ts'
import { defaultRelease } from './apt-sources.ts'

/** The name of the base image of a Debian release. */
export const baseImageName = (release: DebianRelease): string => `schism/base:${release}`
export const baseImage = baseImageName(defaultRelease)

/**
 * The releases on whose base images a user's Dockerfile builds. No registry has these images, so schism must create
 * them.
 */
export const listBaseReleases = (dockerfile: string): readonly DebianRelease[] =>
  debianReleases.filter((release) =>
    new RegExp(`^\\s*FROM (.* )?${baseImageName(release)}(\\s|$)`, 'im').test(dockerfile),
  )

/**
 * The Debian packages of the agent's image. iptables is needed for NFQUEUE on kernels that lack nft's queue statement.
 */
export const agentPackages = [
  'nftables',
  'iproute2',
  'iptables',
  'iputils-ping',
  'procps',
  'util-linux',
  'perl-base',
] as const

/** Makes apt ignore the archive of security updates. */
const ignoreSecurity =
  "printf 'Package: *\\nPin: release l=Debian-Security\\nPin-Priority: -1\\n' > /etc/apt/preferences.d/schism"

/**
 * Renders a Dockerfile that installs Debian packages on the base image.
 * @throws UsageError for an invalid package name
 */
export const renderDockerfile = ({
  packages,
  release = defaultRelease,
  withoutSecurity,
}: Extract<Image, { readonly packages: unknown }>): string => {
  // Validate the package names, because they become part of a shell command.
  const invalid = packages.find((name) => !/^[a-z0-9][a-z0-9+.-]*(=[\w.+:~*-]+)?$/.test(name))
  if (packages.length === 0 || invalid !== undefined)
    throw new UsageError(`image.packages: ${invalid ?? 'an empty list'} is no Debian package name`)
  const install = [
    'export DEBIAN_FRONTEND=noninteractive',
    ...(withoutSecurity === undefined ? [] : [ignoreSecurity]),
    // OpenJDK's installation needs this folder, which slim images lack.
    'mkdir -p /usr/share/man/man1',
    'apt-get update -qq',
    `apt-get install -y -qq --no-install-recommends ${packages.toSorted().join(' ')}`,
    'rm -rf /var/lib/apt/lists/* /var/cache/apt/*',
  ].join(' && ')
  return `FROM ${baseImageName(release)}\nRUN ${install}\n`
}

/** Names an image `schism/<name>:<12 hex digits>`. The digits are a hash of its Dockerfile and its base image. */
export const computeImageTag = (name: string, dockerfile: string, baseId: string): string => {
  const digest = createHash('sha256').update(`${baseId}\n${dockerfile}`).digest('hex')
  return `schism/${name.toLowerCase()}:${digest.slice(0, 12)}`
}
