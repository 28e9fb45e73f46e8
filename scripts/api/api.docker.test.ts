/** Runs the examples in docstrings that start containers. `api.test.ts` checks their types. */
import { rmSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { compileProject, listExamples, runExamples, writeExampleProject } from './examples.ts'

const examples = listExamples().filter(({ needs }) => needs === 'docker')

test.skipIf(examples.length === 0)('the examples of schism/cluster run', async () => {
  const { folder, project } = writeExampleProject(examples)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  await compileProject(project, { noCheck: true })
  expect(await runExamples(project, examples, 500_000)).toBeUndefined()
})
