/**
 * A cluster that is left running for inspection, and `schism clean`. No other test may run that command, because it
 * would remove the cluster too early.
 */
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { jsonOutputSchemas } from '../../../results/archive/documents.ts'
import { pathInPackage } from '../../base/version.ts'
import { openEngine } from '../shared/engine/engine.ts'
import { cleanLeftovers } from './remove.ts'
import { listLeftovers, toyRequest } from './testing/toy-cluster.ts'

test('a kept cluster survives its controller and the clean-up before a run, but not `schism clean`', async () => {
  const { runId } = toyRequest()
  const script = `
    const { dockerCluster } = await import(${JSON.stringify(`${import.meta.dirname}/docker.ts`)})
    const { toyRequest } = await import(${JSON.stringify(`${import.meta.dirname}/testing/toy-cluster.ts`)})
    const cluster = await dockerCluster.up(toyRequest({ runId: '${runId}', nodes: 1 }))
    console.log(JSON.stringify(await cluster.keep()))
    process.exit()
  `
  const { stdout } = await execa('node', ['--import', 'tsx', '--input-type=module', '-e', script])
  const container = `schism-${runId}-n1`
  try {
    expect(JSON.parse(stdout)).toMatchObject([{ node: 'n1', shell: `docker exec -it ${container} sh` }])
    await cleanLeftovers(openEngine(), { all: false })
    expect((await openEngine().getContainer(container).inspect()).State.Running).toBe(true)
  } finally {
    const cleaned = await execa('node', [pathInPackage('bin/schism.mjs'), 'clean', '--json'])
    const document = JSON.parse(cleaned.stdout)
    expect(jsonOutputSchemas.clean!.parse(document)).toEqual(document)
  }
  expect(await listLeftovers(runId)).toEqual([])
})
