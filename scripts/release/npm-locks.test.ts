import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { NPM_LOCKS, type NpmLock } from '../../harness/base/npm.ts'
import { root } from '../setup.mjs'
import { listNeededLocks } from './npm-locks.ts'

const files = readdirSync(NPM_LOCKS)

test('all packages that schism installs on first use have a lock file (scripts/release/pin-downloads.ts)', async () => {
  expect(files.toSorted()).toEqual([...(await listNeededLocks()).keys()].toSorted())
})

test('each lock file has a SHA-512 for every package, and names no registry', () => {
  for (const file of [...files.map((name) => join(NPM_LOCKS, name)), join(root, 'package-lock.json')]) {
    const { packages }: NpmLock = JSON.parse(readFileSync(file, 'utf8'))
    for (const [path, entry] of Object.entries(packages)) {
      expect(entry, `${file}: ${path}`).not.toHaveProperty('resolved')
      if (path !== '') expect(entry.integrity, `${file}: ${path}`).toMatch(/^sha512-/)
    }
  }
})
