/**
 * A new plug-in is one new file: a copy of the project with four toy plug-ins runs them together against a real
 * container.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, expect, test } from 'vitest'

const root = join(import.meta.dirname, '..')
const house = mkdtempSync(join(tmpdir(), 'schism-house-'))
const parts = [
  'checkers',
  'results',
  'harness',
  'workloads',
  'nemesis',
  'systems',
  'bench',
  'bin',
  'scripts',
  // With the existing build output, the compiler only has to compile the new files.
  'dist',
  'packages',
  'LICENSE',
  'package.json',
  'locks',
  'tsconfig.json',
  'tsconfig.build.json',
]

const toys: Readonly<Record<string, string>> = {
  'systems/toy-cache.ts': `
    import { Redis } from 'ioredis'
    import type { Cluster, System } from '../harness/index.ts'

    const connect = async (cluster: Cluster) => {
      const redis = new Redis({ ...cluster.nodes[0]!.endpoint(6379), lazyConnect: true, retryStrategy: null })
      redis.on('error', () => {})
      await redis.connect()
      return redis
    }

    export default {
      summary: 'one Redis with a set',
      image: { packages: ['redis-server'] },
      version: '7.0',
      sizes: { default: 1, allowed: [1] },
      options: {},
      members: () => [{ name: 'n1', role: 'server', serves: true }],
      spec: () => ({
        argv: ['redis-server', '--bind', '0.0.0.0', '--protected-mode', 'no', '--dir', '/data'],
        dataFolder: '/data',
      }),
      ready: async (cluster) => {
        const redis = await connect(cluster)
        redis.disconnect()
      },
      clients: {
        set: async ({ cluster }) => {
          const redis = await connect(cluster)
          return {
            invoke: async ({ value }) => (await redis.sadd('n', String(value)), value),
            close: async () => redis.disconnect(),
          }
        },
      },
      claims: () => ({ set: { model: 'linearizable', says: 'one thread' } }),
    } satisfies System`,
  'checkers/data-types/toy-rising.ts': `
    import type { Checker, CheckerPlugin } from '../core/checker.ts'

    /** No number is handed out twice. */
    export const rising: Checker = (history) => {
      const values = [...history.operations()].flatMap(({ completion, outcome }) =>
        outcome === 'ok' ? [completion!.value] : [],
      )
      return values.length > 0 && new Set(values).size === values.length
        ? { valid: true, stats: { numbers: values.length } }
        : { valid: 'unknown', reason: 'no numbers' }
    }
    export default { summary: 'a toy checker', check: rising } satisfies CheckerPlugin`,
  'workloads/toy-count.ts': `
    import { rising } from '../checkers/data-types/toy-rising.ts'
    import { defineWorkload, type SetCall } from '../harness/index.ts'
    import { iterate } from '../harness/run/generators/index.ts'

    export default defineWorkload({
      summary: 'a toy workload',
      client: 'set',
      safe: [],
      options: {},
      plan: () => ({
        generator: iterate<number, SetCall>(0, (n) => [{ f: 'add', value: n }, n + 1]),
        checkers: { 'toy-rising': rising },
      }),
    })`,
  'nemesis/process/toy-nap.ts': `
    import { z } from 'zod'
    import type { Fault } from '../harness/index.ts'

    const schema = z.strictObject({ node: z.string() })
    export default {
      summary: 'a toy fault',
      schema,
      unknownNodes: () => [],
      needs: ['freezer'],
      evidence: 'the kernel says frozen',
      plan: (topology) => ({ node: topology.members[0]!.name }),
      inject: async (cluster, { node }) => {
        await cluster.processes!.pause([node])
        return { targets: [node], done: { node } }
      },
      observe: async (cluster, { done }) => {
        const { state } = await cluster.processes!.state(done.node)
        return { held: state === 'paused', summary: state }
      },
      heal: async (cluster) => cluster.processes!.resume(['n1']),
      healed: async (cluster, { done }) => {
        const { state } = await cluster.processes!.state(done.node)
        return { held: state === 'running', summary: state }
      },
    } satisfies Fault<z.infer<typeof schema>, z.infer<typeof schema>>`,
}

const schism = (...args: string[]) => execa('node', ['bin/schism.mjs', ...args], { cwd: house, reject: false })

/**
 * Prefers hard links: a symbolic link changes the packages' paths and forces a full rebuild. Hard links fail across
 * file systems.
 */
const sharePackages = async (): Promise<void> => {
  const [from, to] = [join(root, 'node_modules'), join(house, 'node_modules')]
  if (!(await execa('cp', ['-alH', from, to], { reject: false })).failed) return
  rmSync(to, { recursive: true, force: true })
  symlinkSync(from, to)
}

beforeAll(async () => {
  for (const part of parts)
    cpSync(join(root, part), join(house, part), {
      recursive: true,
      filter: (path) => !path.includes(join('results', 'runs')),
    })
  await sharePackages()
  for (const [path, text] of Object.entries(toys)) writeFileSync(join(house, path), `/** A toy. */\n${text}`)
  await execa('npm', ['run', 'build'], { cwd: house })
})
afterAll(() => rmSync(house, { recursive: true, force: true }))

test('a new system, workload, fault and checker are found by name', async () => {
  const { stdout } = await schism('list', '--json')
  const { version: _, ...list }: Record<string, { name: string }[]> = JSON.parse(stdout)
  const names = Object.values(list).flatMap((entries) => entries.map(({ name }) => name))
  expect(names).toEqual(expect.arrayContaining(['toy-cache', 'toy-count', 'toy-nap', 'toy-rising']))
})

test('the new plug-ins work together: the fault takes effect and the checker gives a verdict', async () => {
  const { exitCode, stderr } = await schism(
    ...'test toy-cache --workload toy-count --faults toy-nap --time-limit 8 --rate 50'.split(' '),
    '--store',
    join(house, 'runs'),
  )
  expect(stderr).toContain('toy-nap')
  expect(exitCode, stderr).toBe(0)
  const verdict = JSON.parse(readFileSync(join(house, 'runs/latest/verdict.json'), 'utf8'))
  expect(verdict.checkers['toy-rising'].valid).toBe(true)
})
