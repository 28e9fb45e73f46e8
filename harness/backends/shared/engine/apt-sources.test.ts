import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { createTestFolder } from '../../../../results/testing/folders.ts'
import {
  extractDownloadSettings,
  findMirror,
  parseDebianSources,
  printListUrisArguments,
  renderSources,
  translateSources,
} from './apt-sources.ts'

const deb822 = `# The main archive
Types: deb deb-src
URIs: http://mirror.test/debian
Suites: bookworm
 bookworm-updates
# a comment inside
Components: main contrib
Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg

Types: deb
URIs: http://mirror.test/security
Suites: bookworm-security
Components: main

Enabled: no
Types: deb
URIs: http://off.test/debian
Suites: bookworm
Components: main

Types: deb
URIs: https://vendor.test/node
Suites: nodistro
Components: main
`
const list = `# deb http://commented.test/debian bookworm main
deb [signed-by=/k.gpg arch=amd64] https://list.test/debian bookworm main contrib # note
deb-src [signed-by=/k.gpg] https://list.test/debian bookworm main
deb cdrom:[Debian]/ bookworm main
deb https://vendor.test/sdk cloud-sdk-bookworm main
`

/** Returns the sources that this machine's apt finds in the given files. @param files name → text */
const sourcesIn = (files: Readonly<Record<string, string>>): readonly string[] => {
  const folder = createTestFolder(files)
  const places = ['-o', 'Dir::Etc::SourceList=/dev/null', '-o', `Dir::Etc::SourceParts=${folder}`]
  const argv = [...places, ...printListUrisArguments]
  return parseDebianSources(execFileSync('apt-get', argv, { encoding: 'utf8', stdio: 'pipe' }))
}

describe.runIf(existsSync('/usr/bin/apt-get'))('the Debian sources', () => {
  const expected = [
    'http://mirror.test/debian bookworm main',
    'http://mirror.test/debian bookworm contrib',
    'http://mirror.test/debian bookworm-updates main',
    'http://mirror.test/debian bookworm-updates contrib',
    'http://mirror.test/security bookworm-security main',
  ]
  it('are read from deb822 files', () => {
    expect(sourcesIn({ 'debian.sources': deb822 })).toEqual(expected)
  })
  it('are read from one-line files', () => {
    expect(sourcesIn({ 'debian.list': list })).toEqual([
      'https://list.test/debian bookworm main',
      'https://list.test/debian bookworm contrib',
    ])
  })
  it('are empty without source files', () => {
    expect(sourcesIn({})).toEqual([])
  })
  it('are read back unchanged from the file rendered for an image', () => {
    expect(sourcesIn({ 'schism.list': renderSources(expected) })).toEqual(expected)
  })
  it('yield the main mirror of a release, and not its security mirror', () => {
    expect(findMirror('bookworm', expected.toReversed())).toBe('http://mirror.test/debian')
    expect(findMirror('bookworm', [])).toBeUndefined()
  })
})

describe('the sources of another release', () => {
  const own = [
    'http://m/debian bookworm main',
    'http://m/debian bookworm-updates main',
    'http://s bookworm-security main',
  ]
  it('use the same mirrors as the sources of this machine', () => {
    expect(translateSources('bookworm', own)).toEqual(own)
    expect(translateSources('trixie', own)).toEqual(['http://m/debian trixie main', 'http://s trixie-security main'])
    expect(translateSources('sid', own)).toEqual(['http://m/debian sid main'])
  })
})

describe('extractDownloadSettings', () => {
  it('keeps only the apt settings for proxies and date checks', () => {
    const dump = 'APT "";\nAcquire::http::Proxy "http://p:1";\nAcquire::Check-Date "false";\n'
    const kept = 'Acquire::http::Proxy "http://p:1";\nAcquire::Check-Date "false";\n'
    expect(extractDownloadSettings(dump)).toBe(kept)
  })
})
