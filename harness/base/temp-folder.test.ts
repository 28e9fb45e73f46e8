import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { identifyOwnController } from './controller.ts'
import { cleanTempFolders, removeFolder, withTempFolder } from './temp-folder.ts'

describe('a temporary folder', () => {
  it('is removed after its use, also after an error', async () => {
    let folder = ''
    const failing = withTempFolder(async (path) => {
      folder = path
      await writeFile(join(path, 'file'), 'x')
      throw new Error('broken')
    })
    await expect(failing).rejects.toThrow('broken')
    expect(await readdir(tmpdir())).not.toContain(folder.split('/').at(-1))
  })

  it('is removed if its process is dead, and kept if it may be alive', async () => {
    await withTempFolder(async (own) => {
      const left = join(tmpdir(), `schism-4194304-1-${identifyOwnController().split(':')[2]}-${process.pid}`)
      const foreign = join(tmpdir(), `schism-4194304-1-0123456789ab-${process.pid}`)
      await mkdir(foreign)
      await mkdir(join(left, 'a/b'), { recursive: true })
      expect(await cleanTempFolders(false)).toContain(left)
      const names = await readdir(tmpdir())
      expect(names).not.toContain(left.split('/').at(-1))
      expect(names).toContain(own.split('/').at(-1))
      // This folder must stay: its process is in another PID namespace, and may be alive.
      expect(names).toContain(foreign.split('/').at(-1))
      await removeFolder(foreign)
    })
  })
})
