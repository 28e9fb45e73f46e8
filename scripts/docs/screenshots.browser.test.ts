import { mkdtempSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { root } from '../setup.mjs'

test('the script takes every picture of the report that the docs have', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'schism-pictures-'))
  await execa('node', ['--import', 'tsx', 'scripts/docs/screenshots.ts', folder], { cwd: root })
  const shown = readdirSync(join(root, 'docs/report')).filter((name) => name.endsWith('.png'))
  expect(readdirSync(folder)).toEqual(shown)
}, 600_000)
