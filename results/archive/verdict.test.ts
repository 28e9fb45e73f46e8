import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { listFindings } from '../contracts/finding.ts'
import { files } from '../store.ts'
import { readVerdict } from './stored.ts'

const findings = listFindings(join(import.meta.dirname, '../../corpus/findings'))

test('the verdict schema preserves every field of every verdict in the corpus', () => {
  expect(findings.length).toBeGreaterThan(50)
  for (const folder of findings) {
    const { version: _, ...verdict } = JSON.parse(readFileSync(join(folder, files.verdict), 'utf8'))
    expect(readVerdict(folder), folder).toMatchObject(verdict)
  }
})
