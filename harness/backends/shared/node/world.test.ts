import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createTestFolder } from '../../../../results/testing/folders.ts'
import { wallTime } from '../../../base/clock.ts'
import { DefiniteError } from '../../../base/errors.ts'
import { findFreePort } from '../../../executor/queue/redis.ts'
import type { Program, StartProgram, World } from '../../../plugin/program.ts'
import { createLoopbackContext } from '../../../testing/loopback.ts'
import { createTcpMessages } from './messages.ts'
import { bundleProgram, programContainerSpec } from './spec.ts'
import { NodeProcess } from './world.ts'

const never = new AbortController().signal
/** The timeout of requests that must not time out, even on a busy machine. */
const PATIENCE_MS = 60_000
let folder: string
let running: NodeProcess[]
const lines: string[] = []
beforeEach(() => {
  folder = createTestFolder()
  running = []
})
afterEach(() => {
  for (const node of running) node.stop()
})

type Handle = (world: World) => Program['receive']
const start = (ports: readonly number[], self: number, handle: Handle): NodeProcess => {
  const nodes = ports.map((port, n) => ({ name: `n${n + 1}`, host: '127.0.0.1', port }))
  const start: StartProgram = (world) => ({ receive: handle(world) })
  const own = createTestFolder()
  const print = (line: string): void => void lines.push(line)
  const node = new NodeProcess({ self: nodes[self]!.name, nodes, folder: own, start, print })
  running.push(node)
  return node
}

const open = (port: number) => createTcpMessages(createLoopbackContext(port).cluster.nodes).open('n1')

/** Replies with the request's own fields. */
const echo: Handle =
  (world) =>
  ({ src, body }) =>
    world.send(src, { ...body, type: 'echo_ok', ...(body.msg_id && { in_reply_to: body.msg_id }) })

/** Passes a client's request on to n2, and n2's answer back. */
const relay: Handle =
  (world) =>
  ({ src, body }) => {
    if (world.nodes.includes(src)) world.send(body.for as string, { ...body, in_reply_to: body.id as number })
    else world.send('n2', { type: 'relayed', for: src, id: body.msg_id! })
  }

describe('a node in a process of its own', () => {
  it('answers many concurrent requests', async () => {
    const port = await findFreePort()
    start([port], 0, echo)
    const client = await open(port)
    const answers = await Promise.all(
      Array.from({ length: 200 }, (_, n) =>
        client.request({ type: 'echo', text: `${n} \u2028 €` }, new AbortController().signal, 1000),
      ),
    )
    expect(answers.map(({ text }) => text)).toEqual(answers.map((_, n) => `${n} \u2028 €`))
    await client.close()
  })

  it('reaches a peer that starts late or restarts', async () => {
    const ports = [await findFreePort(), await findFreePort()]
    start(ports, 0, relay)
    const client = await open(ports[0]!)
    const asked = () => client.request({ type: 'ask' }, never, 100)
    await expect(asked()).rejects.toThrow('no answer in time')
    for (let run = 0; run < 2; run++) {
      const second = start(ports, 1, echo)
      await expect.poll(() => asked().then(({ type }) => type, String)).toBe('echo_ok')
      second.stop()
    }
    await client.close()
  })

  it('reconnects when a peer does not acknowledge its messages', async () => {
    let connections = 0
    const ports = [await findFreePort(), await findFreePort()]
    const deaf = createServer(() => connections++).listen(ports[1], '127.0.0.1')
    start(ports, 0, (world) => {
      const again = (): void => {
        world.send('n2', { type: 'beat' })
        world.after(50, again)
      }
      again()
      return () => {}
    })
    await expect.poll(() => connections).toBeGreaterThan(2)
    running[0]!.stop()
    deaf.close()
  })

  it('provides messages to itself, cancellable timers, the wall clock and random numbers', async () => {
    const heard: unknown[] = []
    start([await findFreePort()], 0, (world) => {
      world.send('n1', { type: 'self' })
      world.after(5, () => heard.push('after'))
      world.after(1, () => heard.push('cancelled'))()
      heard.push(Math.abs(world.now() - wallTime().getTime()) < 1000)
      const chances = Array.from({ length: 1000 }, () => world.random())
      heard.push(
        chances.every((chance) => chance >= 0 && chance < 1),
        new Set(chances).size,
      )
      return ({ src, body }) => heard.push(src, body.type)
    })
    await expect.poll(() => heard).toHaveLength(6)
    expect(heard.slice(0, 3)).toEqual([true, true, 1000])
    // The order is not checked, because on a busy machine the timer may fire before the message arrives.
    expect(heard.slice(3).toSorted()).toEqual(['after', 'n1', 'self'])
  })

  it('keeps serving after it receives malformed input', async () => {
    const port = await findFreePort()
    start([port], 0, echo)
    await new Promise((closed) => connect({ port }).on('close', closed).end('hello\n{"\n').resume())
    const client = await open(port)
    expect(await client.request({ type: 'echo' }, never, PATIENCE_MS)).toMatchObject({
      type: 'echo_ok',
    })
    await client.close()
  })
})

describe('a client', () => {
  it('reports a refused connection as a definite failure, and connects once the node listens', async () => {
    const port = await findFreePort()
    const client = await open(port)
    const refused = client.request({ type: 'echo' }, never, PATIENCE_MS)
    await expect(refused).rejects.toThrow(DefiniteError)
    await expect(refused).rejects.toThrow('ECONNREFUSED')
    start([port], 0, echo)
    await expect
      .poll(() => client.request({ type: 'echo' }, never, PATIENCE_MS).catch(String))
      .toMatchObject({ type: 'echo_ok' })
    await client.close()
  })

  it('reports an indefinite failure if a sent request times out, is aborted or loses its connection', async () => {
    const port = await findFreePort()
    let [asked, heard] = [0, 0]
    const node = start([port], 0, (world) => (message) => {
      if (message.body.type === 'echo') echo(world)(message)
      else heard++
    })
    const client = await open(port)
    const errors: unknown[] = []
    const ask = async (ms: number, interfere: (abort: AbortController) => void) => {
      // The echo opens the connection. Otherwise the next request could fail before it is sent.
      await client.request({ type: 'echo' }, never, PATIENCE_MS)
      const abort = new AbortController()
      const failed = client.request({ type: 'ignored' }, abort.signal, ms).catch((error) => errors.push(error))
      await expect.poll(() => heard, { interval: 5 }).toBeGreaterThan(asked++)
      interfere(abort)
      await failed
    }
    await ask(50, () => {})
    await ask(PATIENCE_MS, (abort) => abort.abort())
    await ask(PATIENCE_MS, () => node.stop())
    expect(errors.map(String)).toEqual([
      'Error: no answer in time',
      'Error: no answer in time',
      'Error: the connection ended',
    ])
    expect(errors.some((error) => error instanceof DefiniteError)).toBe(false)
    await expect(client.request({ type: 'echo' }, AbortSignal.abort(), 50)).rejects.toThrow(DefiniteError)
    await client.close()
  })

  it('drops an answer that comes too late', async () => {
    const port = await findFreePort()
    start([port], 0, (world) => ({ src, body }) => {
      world.after(body.ms as number, () =>
        world.send(src, { type: 'late', was: body.ms as number, in_reply_to: body.msg_id! }),
      )
    })
    const client = await open(port)
    await expect(client.request({ type: 'wait', ms: 80 }, never, 40)).rejects.toThrow('no answer')
    expect(await client.request({ type: 'wait', ms: 150 }, never, PATIENCE_MS)).toMatchObject({
      was: 150,
    })
    await client.close()
  })
})

describe('a bundle', () => {
  const system = (program: string): string => {
    const path = join(folder, 'system.mjs')
    writeFileSync(path, `export default { program: () => ${program} }`)
    return path
  }
  /** Runs the container's script as a local process. */
  const run = async (program: string) => {
    const node = { name: 'n1', role: 'server', serves: true, address: '127.0.0.1' }
    const { argv, files = {} } = programContainerSpec(system(program))(node, [node], {})
    const file = join(folder, 'node.mjs')
    const text = files[argv[1]!] as () => Promise<string>
    writeFileSync(file, await text())
    const given = { ...JSON.parse(argv[2]!), folder, port: await findFreePort() }
    return new Promise<{ code: unknown; output: string; errors: string }>((resolve) => {
      execFile(process.execPath, [file, JSON.stringify(given)], (error, output, errors) =>
        resolve({ code: error?.code ?? 0, output, errors }),
      )
    })
  }

  it('prints the log of its program, and exits with a stack trace when the program throws', async () => {
    const program = '(world) => { world.log("begins"); world.after(10, () => { throw new Error("oh") }); return {} }'
    const { code, output, errors } = await run(program)
    expect(output).toBe('begins\n')
    expect(errors).toMatch(/Error: oh\n +at /)
    expect(code).toBe(1)
  })

  it('contains no npm packages and stays under 100 kB for a minimal program', async () => {
    const text = await bundleProgram(join(import.meta.dirname, '../../../testing/keeper.ts'))
    expect(text).not.toContain('node_modules')
    expect(text.length).toBeLessThan(100_000)
  })
})
