/**
 * Finds the Debian mirrors that this machine uses, so that images can be built without a registry. Third-party
 * repositories are ignored. A mirror is assumed to carry all releases.
 */
import { type DebianRelease, debianReleases } from '../../../plugin/container.ts'

/** The Debian release that most images are built on. */
export const defaultRelease: DebianRelease = 'bookworm'

/** Debian's keyring, which every Debian system has. */
export const debianKeyringPath = '/usr/share/keyrings/debian-archive-keyring.gpg'

/** Makes apt print the URL of every package list that it would download. */
export const printListUrisArguments = ['update', '--print-uris'] as const

/**
 * Extracts Debian's own sources from apt's output, as `URI SUITE COMPONENT`. They are recognized by their `main`
 * component, which third-party repositories for the same release lack.
 */
export const parseDebianSources = (printed: string): readonly string[] => {
  const lists = printed.matchAll(/^'(https?:.*)\/dists\/([\w-]+)\/([\w-]+)\/binary-\w+\/Packages/gm)
  const sources = new Set([...lists].map(([, ...source]) => source.join(' ')))
  const suites = debianReleases.flatMap((one) => [one, `${one}-updates`, `${one}-security`])
  return [...sources].filter((source) => {
    const [uri, suite = ''] = source.split(' ')
    return suites.includes(suite) && sources.has(`${uri} ${suite} main`)
  })
}

/** Translates this machine's sources to the given release, on the same mirrors. */
export const translateSources = (release: DebianRelease, sources: readonly string[]): readonly string[] => {
  const all = sources.flatMap((source) => {
    const [uri, suite = '', component] = source.split(' ')
    const [own, part] = suite.split('-')
    // Old releases only get security updates, and sid has no update suites at all.
    if (own !== release && (part === 'updates' || (part !== undefined && release === 'sid'))) return []
    return [`${uri} ${[release, part].filter(Boolean).join('-')} ${component}`]
  })
  return [...new Set(all)]
}

/** Finds the URL of the mirror that serves the release itself, as opposed to its update suites. */
export const findMirror = (release: DebianRelease, sources: readonly string[]): string | undefined =>
  sources.find((source) => source.split(' ')[1] === release)?.split(' ')[0]

/** The sources as a `.list` file for an image. */
export const renderSources = (sources: readonly string[]): string =>
  sources.map((source) => `deb [signed-by=${debianKeyringPath}] ${source}\n`).join('')

/** The settings of `apt-config dump` that decide whether downloads work: proxies and date checks. */
export const extractDownloadSettings = (dump: string): string =>
  dump
    .split('\n')
    .filter((line) => /^Acquire::(https?::Proxy|Check-)\S* "/.test(line))
    .map((line) => `${line}\n`)
    .join('')
