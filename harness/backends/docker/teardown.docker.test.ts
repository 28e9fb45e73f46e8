/** Tests that a misbehaving node, client or result store cannot prevent a run's verdict or its clean-up. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { baseImage } from '../shared/engine/dockerfile.ts'
import { listLeftovers, toySystem, withCluster } from './testing/toy-cluster.ts'

const bin = join(import.meta.dirname, '../../../bin/schism.mjs')
const cwd = mkdtempSync(join(tmpdir(), 'schism-teardown-'))

/** Runs a system whose client forgets every add. @param close the body of the client's `close` */
const runForgetful = async (store: string, close: string, ...more: readonly string[]) => {
  writeFileSync(
    join(cwd, `${store}.mjs`),
    `export default {
      summary: 'forgets', version: '1', image: { reference: '${baseImage}' }, sizes: { default: 1, allowed: [1] }, options: {},
      members: () => [{ name: 'n1', role: 'server', serves: true }],
      spec: () => ({ argv: ['sleep', 'infinity'] }),
      ready: async () => {},
      claims: () => ({ set: { model: 'linearizable', says: '' } }),
      clients: { set: async () => ({ invoke: async ({ f, value }) => (f === 'read' ? [] : value), close: () => ${close} }) },
    }`,
  )
  const argv = [bin, 'test', `./${store}.mjs`, '-w', 'set', '--store', store, ...more]
  const { exitCode, all } = await execa('node', argv, { cwd, reject: false, all: true })
  const id = readdirSync(join(cwd, store)).find((name) => /^\d/.test(name))!
  return { exitCode, all, left: await listLeftovers(id) }
}

test('a client that never finishes closing prevents neither the verdict nor the clean-up', async () => {
  expect(await runForgetful('stuck', 'new Promise(() => {})', '--time-limit', '1')).toMatchObject({
    exitCode: 1,
    all: expect.stringContaining('closing the clients did not end'),
    left: [],
  })
})

test.runIf(process.getuid?.() === 0)('a full store prevents neither verdict nor clean-up', async () => {
  const store = join(cwd, 'full')
  mkdirSync(store)
  await execa('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', store])
  try {
    const ended = await runForgetful('full', 'Promise.resolve()', '--time-limit', '60', '--rate', '500')
    // The history that was written before the disk filled up already shows the violation.
    expect(ended).toMatchObject({
      exitCode: 1,
      all: expect.stringMatching(/full|space/),
      left: [],
    })
  } finally {
    await execa('umount', [store])
  }
})

test('only the end of the log is saved if a node floods it', async () => {
  const flood = `print 'x' x 9999, "\\n" for 1 .. 10_000; print "the end\\n"; close STDOUT; mkdir '/done'; sleep 600`
  const system = toySystem({
    spec: () => ({ argv: ['perl', '-e', flood] }),
    ready: async (cluster) => void (await cluster.exec('n1', ['test', '-e', '/done'])),
  })
  await withCluster({ system, nodes: 1 }, async (cluster) => {
    await cluster.awaitReady(120_000, new AbortController().signal)
    const readLog = async () => {
      await cluster.saveLogs(join(cwd, 'logs'))
      return readFileSync(join(cwd, 'logs/n1.log'), 'utf8')
    }
    await expect.poll(async () => (await readLog()).slice(-8)).toBe('the end\n')
    const lines = (await readLog()).split('\n').slice(0, -2)
    expect(lines.length).toBeGreaterThan(3000)
    expect(lines.length).toBeLessThan(7000)
    expect(lines.filter((line) => !/^\S+ x{9999}$/.test(line))).toEqual([])
  })
})
