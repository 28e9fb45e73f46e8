/**
 * Runs the agent's program outside its container, against this test's own processes. Checks when it patches a vDSO,
 * when it refuses to, and that it leaves no tracer attached.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { createVdsoAccess, type MappedProcess, type VdsoAccess, type VdsoWrite } from '../shared/agent/memory.ts'
import { readAgentProgram } from './agent.ts'

const started: ChildProcess[] = []
const start = (command: string, ...argv: readonly string[]): ChildProcess => {
  const child = spawn(command, argv, { stdio: ['pipe', 'pipe', 'inherit'] })
  started.push(child)
  return child
}

let memory: VdsoAccess
let sleeping: MappedProcess
let busy: MappedProcess
beforeAll(async () => {
  const agent = start('perl', '-e', readAgentProgram())
  const answers = createInterface({ input: agent.stdout! })
  let last = 0
  memory = createVdsoAccess(async (text) => {
    const id = ++last
    agent.stdin!.write(`${id} ${text}\n`)
    for (;;) {
      const [line] = (await once(answers, 'line')) as [string]
      const [to, , out = '-'] = line.split(' ')
      if (Number(to) === id) return out === '-' ? '' : Buffer.from(out, 'hex').toString()
    }
  })
  sleeping = await mapped(start('sleep', '600'), /\(sleep\) S/)
  // Perl changes its name once it has loaded.
  busy = await mapped(start('perl', '-e', '$0 = "busy"; 1 while 1'), /\(busy\) R/)
})
afterAll(() => {
  for (const child of started) child.kill('SIGKILL')
})

/** Waits until a child has the expected name and state, and finds its vDSO. */
const mapped = async ({ pid = 0 }: ChildProcess, state: RegExp): Promise<MappedProcess> => {
  await vi.waitUntil(() => state.test(readFileSync(`/proc/${pid}/stat`, 'utf8')), 30_000)
  const line = /^(\w+)-\w+ .*\[vdso\]$/m.exec(readFileSync(`/proc/${pid}/maps`, 'utf8'))
  return { pid, base: Number.parseInt(line![1]!, 16) }
}
const status = ({ pid }: MappedProcess, field: string): string =>
  new RegExp(`^${field}:\\s+(\\S+)`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]!
const patch = async (target: MappedProcess, changes: readonly VdsoWrite[]): Promise<string> =>
  (await memory.patch(changes, [], [target])).get(target.pid)!

/** The tests write near the end of the vDSO's second page, which is unused. */
const OFFSET = 4096 + 4000
const change = (old: string, text: string): VdsoWrite => ({
  offset: OFFSET,
  old: Buffer.from(old),
  text: Buffer.from(text),
})

describe('the agent', () => {
  it('patches both a sleeping and a busy process, and leaves their state unchanged', async () => {
    for (const target of [sleeping, busy]) {
      const before = status(target, 'State')
      expect(await patch(target, [change('\0\0', 'ab')])).toBe('ok')
      expect(await patch(target, [change('ab', 'cd')])).toBe('ok')
      expect(status(target, 'State')).toBe(before)
      expect(status(target, 'TracerPid')).toBe('0')
    }
  })

  it('writes nothing while a thread is executing in a protected window', async () => {
    const said = readFileSync(`/proc/${sleeping.pid}/syscall`, 'utf8').trim()
    const counter = Number(said.split(' ').at(-1))
    const absolute = { ...change('cd', 'ef'), offset: sleeping.base + OFFSET }
    const within = async (from: number) => {
      const windows = [{ from, length: 2 }]
      return [...(await memory.patch([absolute], windows, [{ ...sleeping, base: 0 }])).values()]
    }
    expect(await within(counter)).toEqual(['busy'])
    expect(await within(counter - 1)).toEqual(['busy'])
    expect(await patch(sleeping, [change('cd', 'cd')])).toBe('ok')
    expect(await within(counter - 2)).toEqual(['ok'])
    expect(await patch(sleeping, [change('ef', 'cd')])).toBe('ok')
    expect(await within(counter + 1)).toEqual(['ok'])
    expect(status(sleeping, 'TracerPid')).toBe('0')
  })

  it('applies none of the changes if one finds unexpected bytes', async () => {
    const wrong = { ...change('xy', 'zz'), offset: OFFSET + 8 }
    expect(await patch(busy, [change('cd', 'ef'), wrong])).toBe('changed')
    expect(await patch(busy, [change('cd', 'ef')])).toBe('ok')
  })

  it('accepts a change that is already applied', async () => {
    expect(await patch(busy, [change('cd', 'ef')])).toBe('ok')
  })

  it('reports a missing process as gone', async () => {
    expect(await patch({ pid: 2 ** 22 + 1, base: 0 }, [change('a', 'b')])).toBe('gone')
    const outcomes = await memory.poke([change('a', 'b')], [{ pid: 2 ** 22 + 1, base: 0 }])
    expect([...outcomes.values()]).toEqual(['gone'])
  })
})
