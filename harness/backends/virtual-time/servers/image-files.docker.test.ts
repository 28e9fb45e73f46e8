/** A hunt continues only on the same build. An empty engine builds each image anew, with another ID. */
import { utimesSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { createTestFolder } from '../../../../results/testing/folders.ts'
import { toyRequest, toySystem } from '../../docker/testing/toy-cluster.ts'
import { ensureImageFiles } from './image-files.ts'

let builds = 0

/** Each build has another time and another label, and so another ID. */
const build = async (files) => {
  const folder = createTestFolder(files)
  builds++
  for (const name of Object.keys(files)) utimesSync(join(folder, name), builds, builds)
  const text = `FROM scratch\nCOPY . /\nLABEL build=${process.pid}-${builds}`
  const system = toySystem({ image: { build: { folder, dockerfile: '', text, args: {} } } })
  const [image] = await ensureImageFiles(toyRequest({ system }), system.members(1))
  onTestFinished(() => execa('docker', ['rmi', image.name]).then(() => {}))
  return image
}

test('images with the same files have one digest, whatever their IDs, times and logs of apt', async () => {
  const first = await build({ code: '1', 'var/log/dpkg.log': 'Monday' })
  const again = await build({ code: '1', 'var/log/dpkg.log': 'Tuesday' })
  expect(again.id).not.toBe(first.id)
  expect(again.digest).toBe(first.digest)
  expect((await build({ code: '2', 'var/log/dpkg.log': 'Monday' })).digest).not.toBe(first.digest)
  expect((await build({ name: '1', 'var/log/dpkg.log': 'Monday' })).digest).not.toBe(first.digest)
})
