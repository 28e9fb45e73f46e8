import { expect, test, vi } from 'vitest'
import type { System } from '../../../plugin/system.ts'
import type { Engine } from './engine.ts'
import { checkEmulation, chooseImageSources } from './processor.ts'

const system = {
  version: '2',
  image: { packages: ['kv'] },
  versions: {
    '1': { conda: ['kv=1'], arm64: 'none' },
    '3': { npm: 'kv-x64@3', arm64: { npm: 'kv-arm64@3' } },
  },
  upgrades: { steps: ['1', '2'] },
} as unknown as System

const choose = (processor: string, more: Partial<Parameters<typeof chooseImageSources>[0]>) =>
  chooseImageSources({ system, systemName: 'kv', ...more }, [{ name: 'n1', role: 'node', serves: true }], processor)

test("a version's image follows the engine's processor", () => {
  expect(choose('amd64', { version: '3' }).ofMembers).toEqual([{ npm: 'kv-x64@3' }])
  expect(choose('arm64', { version: '3' }).ofMembers).toEqual([{ npm: 'kv-arm64@3' }])
  expect(choose('amd64', { version: '1' }).ofMembers).toEqual([{ conda: ['kv=1'] }])
  expect(choose('arm64', {}).ofMembers).toEqual([{ packages: ['kv'] }])
})

test('a version without an image is refused, with the versions that have one', () => {
  expect(() => choose('arm64', { version: '1' })).toThrow(
    "kv 1 has no image for arm64, the engine's processor; versions with one: 2, 3",
  )
  expect(() => choose('arm64', { needs: { downgrade: ['versions'] } })).toThrow(
    'fault downgrade is not available here (versions): kv 1 has no image for arm64',
  )
})

test('an emulated image gets a warning, and no clock fault', async () => {
  const inspect = async () => ({ Architecture: 'amd64' })
  const engine = { getImage: () => ({ inspect }) } as unknown as Engine
  const images = [{ name: 'kv:1', id: 'sha256:1' }]
  const progress = vi.fn()
  const clock = { needs: { 'clock-jump': ['clock' as const] }, progress }
  await checkEmulation(engine, images, 'amd64', clock)
  await expect(checkEmulation(engine, images, 'arm64', clock)).rejects.toThrow(
    'fault clock-jump is not available here (clock): image kv:1 is for amd64',
  )
  await checkEmulation(engine, images, 'arm64', { needs: { kill: ['processes'] }, progress })
  expect(progress.mock.calls).toEqual([[expect.stringContaining('needs an emulator')]])
})
