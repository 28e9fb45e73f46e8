/** Tests that pods in real containers get what Kubernetes would give them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { RunningCluster } from '../../backends/cluster.ts'
import { dockerCluster } from '../../backends/docker/docker.ts'
import { listLeftovers } from '../../backends/docker/testing/toy-cluster.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { resolveSystem } from '../resolve.ts'
import { writeExample } from './testing/example.ts'

const folder = mkdtempSync(join(tmpdir(), 'schism-manifests-'))
const signal = new AbortController().signal
const runId = `manifests-${process.pid}`
let cluster: RunningCluster

const inPod = async (pod: string, command: string) => (await cluster.exec(pod, ['bash', '-c', command])).trim()
const readLog = async (pod: string) => (await cluster.access!.readLog(pod, 50)).join('\n')
const addressOf = (pod: string) => cluster.nodes.find(({ name }) => name === pod)!.address

beforeAll(async () => {
  writeFileSync(join(folder, 'all.yaml'), writeExample(80))
  const { spec, system } = await resolveSystem(
    { compose: ['all.yaml'], services: ['web', 'caller'], clientServices: ['web'], client: 'http' },
    { catalog: await loadCatalog(), folder },
  )
  const request = { runId, systemName: spec.system, system, nodes: 3, options: {}, signal }
  cluster = await dockerCluster.up({ ...request, progress: () => {} })
  await cluster.awaitReady(60_000, signal)
})
afterAll(async () => {
  await cluster?.down()
  rmSync(folder, { recursive: true, force: true })
  expect(await listLeftovers(runId)).toEqual([])
})

test('a Job has completed when the cluster is ready, and a pod that crashed at first was restarted', async () => {
  expect(await readLog('check')).toMatch(/checked$/)
  expect(await readLog('caller')).toMatch(/crashed.*connected$/s)
})

test('a Service resolves to its pods and to no init container, and each pod has its own name', async () => {
  const resolve = (name: string) => inPod('caller', `getent ahostsv4 ${name} | cut -d' ' -f1 | sort -u`)
  const both = [addressOf('web-0'), addressOf('web-1')].toSorted().join('\n')
  for (const name of ['web', 'web.default.svc', 'peers.default.svc.cluster.local'])
    expect(await resolve(name)).toBe(both)
  for (const name of ['web-1', 'web-1.peers']) expect(await resolve(name)).toBe(addressOf('web-1'))
  expect(await inPod('web-1', 'hostname -i')).toBe(addressOf('web-1'))
  expect(await inPod('web-1', 'hostname -f')).toBe('web-1.peers.default.svc.cluster.local')
})

test("an init container shares the pod's host name and volumes, and the pod knows its address", async () => {
  expect(await readLog('web-1')).toContain(
    `init saw web-1 web-1.peers.default.svc.cluster.local at ${addressOf('web-1')}`,
  )
  expect(await inPod('web-1', 'stat -c %u:%g /data/own')).toBe('1234:2345')
})

test("a ConfigMap hides the image's files in its folder", async () => {
  expect(await inPod('web-0', 'stat -c "%n %a %g" /etc/apt/*')).toBe('/etc/apt/server.pl 440 2345')
})

test("a Service's port leads to the target port, also from the pod itself", async () => {
  for (const pod of ['caller', 'web-0'])
    expect(
      await inPod(pod, String.raw`exec 3<>/dev/tcp/web-0.peers/80; printf 'GET /set\r\n\r\n' >&3; head -1 <&3`),
    ).toBe('HTTP/1.1 200 OK')
})

test('each pod has its own claim, which survives a kill and is the target of a wipe', async () => {
  const { kill, start, wipe, isWiped } = cluster.processes!
  await inPod('web-0', 'echo 7 > /data/own/set')
  await kill(['web-0'])
  await start(['web-0'])
  expect([await inPod('web-0', 'cat /data/own/set'), await inPod('web-1', 'cat /data/own/set')]).toEqual(['7', ''])
  await kill(['web-0'])
  expect(await isWiped('web-0')).toBe(false)
  await wipe(['web-0'])
  expect(await isWiped('web-0')).toBe(true)
})
