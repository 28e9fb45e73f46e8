import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { loadCatalog } from '../../../base/catalog.ts'
import { withTempFolder } from '../../../base/temp-folder.ts'
import { downloadPinned } from './conda.ts'
import { downloadFromNpm } from './npm.ts'
import { findCondaFiles, findDebianImage, readPins } from './pins.ts'

test('every package from npm, or for x86-64 from conda-forge, has a digest (scripts/release/pin-downloads.ts)', async () => {
  const pins = readPins()
  const { systems } = await loadCatalog()
  const images = [...systems.values()]
    .flatMap(({ image, versions = {} }) => [image, ...Object.values(versions)])
    .flatMap((image) => (typeof image.arm64 === 'object' ? [image, image.arm64] : [image]))
  for (const image of images) {
    if ('npm' in image) expect(pins.npm[image.npm], image.npm).toMatch(/^sha512-[\w+/]{86}==$/)
    if ('reference' in image) expect(image.reference).toContain('@sha256:')
    if ('conda' in image)
      for (const file of findCondaFiles(image.conda, 'linux-64', pins) ?? ['no pin'])
        expect(file, image.conda.join()).toMatch(/#[0-9a-f]{64}$/)
  }
})

test('a base image with a pin is pulled by its digest', () => {
  const pins = { ...readPins(), images: { 'debian:bookworm-slim': 'sha256:abc' } }
  expect(findDebianImage('bookworm', pins)).toBe('debian@sha256:abc')
  expect(findDebianImage('sid', pins)).toBe('debian:sid-slim')
})

test('an npm package with the wrong digest is rejected', () =>
  withTempFolder(async (folder) => {
    // npm packs a folder as it would download a package, and needs no registry for it.
    const [name, into] = [join(folder, 'server'), join(folder, 'download')]
    for (const path of [name, into]) mkdirSync(path)
    writeFileSync(join(name, 'package.json'), '{ "name": "server", "version": "1.0.0" }')
    const download = (digest: string) => downloadFromNpm({ name, digest }, into, new AbortController().signal)
    await expect(download('sha512-other')).rejects.toThrow(
      /the download has the digest sha512-\S+, expected sha512-other$/,
    )
    const packed = readFileSync(join(into, readdirSync(into)[0]!))
    await download(`sha512-${createHash('sha512').update(packed).digest('base64')}`)
  }))

test('a conda package with the wrong digest is rejected', () =>
  withTempFolder(async (folder) => {
    const server = createServer((_, response) => response.end('package')).listen(0, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/noarch/a.conda`
    const download = (digest: string) => downloadPinned(`${url}#${digest}`, folder, new AbortController().signal)
    await expect(download('other')).rejects.toThrow(/has the digest \w{64}, expected other$/)
    expect(readdirSync(folder)).toEqual([])
    await download(createHash('sha256').update('package').digest('hex'))
    expect(readdirSync(folder)).toEqual(['a.conda'])
  }))
