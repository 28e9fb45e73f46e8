/** A cluster that is left running for inspection. */
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { openEngine } from '../shared/engine/engine.ts'
import { cleanLeftovers } from './remove.ts'
import { listLeftovers, toyRequest } from './testing/toy-cluster.ts'

// Retried, because another test may run `schism clean` at the wrong moment.
test('a kept cluster survives its controller and a normal clean-up, but not one with `kept`', {
  retry: 1,
}, async () => {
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
    expect(JSON.parse(stdout)).toMatchObject([
      { node: 'n1', shell: `docker exec -it ${container} sh` },
    ])
    await cleanLeftovers(openEngine(), { all: false })
    expect((await openEngine().getContainer(container).inspect()).State.Running).toBe(true)
  } finally {
    await cleanLeftovers(openEngine(), { all: false, kept: true })
  }
  expect(await listLeftovers(runId)).toEqual([])
})
