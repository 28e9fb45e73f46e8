/** A jail gets only those files of the host to which the user has agreed. */
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../../../results/testing/folders.ts'
import { loadSystem } from '../../../targets/resolve.ts'
import { createJail } from './jail.ts'

test.each([':ro', ''])('a link through ".." mounts what the kernel finds%s', async (mode) => {
  const home = createTestFolder()
  for (const path of ['image', 'box', 'data', 'project/x/y/z', 'project/x/data'])
    mkdirSync(join(home, path), { recursive: true })
  writeFileSync(join(home, 'data/outside'), '')
  writeFileSync(join(home, 'project/x/data/inside'), '')
  symlinkSync('x/y/z', join(home, 'project/deep'))
  // Read as text, this target lies outside of the project.
  symlinkSync('deep/../../data', join(home, 'project/link'))
  const file = join(home, 'project/compose.yaml')
  const db = { image: 'redis', volumes: [`./link:/mounted${mode}`] }
  writeFileSync(file, JSON.stringify({ services: { db } }))
  const userSystem = { compose: [file], services: ['db'], client: 'redis' }
  const { system } = await loadSystem({ system: '', userSystem })
  const peer = { ...system.members(1)[0]!, address: '127.0.0.1' }
  const image = { folder: join(home, 'image'), name: 'redis', settings: {} }
  const plan = { peer, spec: system.spec(peer, [peer], {}), files: [], image }
  const written: string[] = []
  const supervisor = {
    createJail: () => {},
    send: (_: string, { path = '' }) => written.push(path),
    changeFiles: (_: unknown, change: () => void) => change(),
    toHostPath: (path: string) => join(home, 'box', path),
  }
  createJail(supervisor as never, plan as never, [plan] as never)
  const all = [...written, ...readdirSync(join(home, 'box'), { recursive: true })].join()
  expect(all).toContain('inside')
  expect(all).not.toContain('outside')
})
