/** Tests upgrades on real containers: a node gets a new image, and keeps its data, address and log. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readCounter, toySystem, withCluster } from '../../../harness/backends/docker/testing/toy-cluster.ts'
import version from './index.ts'

const { upgrade } = version.kinds
const packages = ['iputils-ping']
const system = toySystem({
  version: '12',
  versions: { '13': { packages, release: 'trixie' } },
  upgrades: { steps: ['12', '13'] },
})

test('an interrupted upgrade leaves two versions, and healing finishes it', async () => {
  const request = { system, nodes: 2, needs: { upgrade: ['versions', 'processes'] } } as const
  await withCluster(request, async (cluster) => {
    await cluster.awaitReady(60_000, new AbortController().signal)
    const releases = async () => {
      const all = cluster.nodes.map(({ name }) => cluster.exec(name, ['cat', '/etc/debian_version']))
      return (await Promise.all(all)).map((text) => text.split('.')[0])
    }
    expect(await releases()).toEqual(['12', '12'])
    const before = await readCounter(cluster, 'n1')
    const injection = await upgrade.inject(cluster, { order: 'rolling', nodes: 1 })
    expect(await upgrade.observe(cluster, injection)).toMatchObject({ held: true })
    expect(await releases()).toEqual(['13', '12'])
    expect((await upgrade.healed(cluster, injection)).held).toBe(false)
    await upgrade.heal(cluster)
    expect(await upgrade.healed(cluster, injection)).toMatchObject({ held: true })
    expect(await releases()).toEqual(['13', '13'])
    expect(await readCounter(cluster, 'n1')).toBeGreaterThan(before)
    const folder = mkdtempSync(join(tmpdir(), 'schism-logs-'))
    await cluster.saveLogs(folder)
    // The saved log covers both versions, so it has two start lines.
    expect(readFileSync(join(folder, 'n1.log'), 'utf8').match(/start/g)).toHaveLength(2)
    rmSync(folder, { recursive: true })
  })
})
