import { describe, expect, test } from 'vitest'
import type { ScannedProcess, VdsoAccess, VdsoWrite, WriteOutcomes } from '../memory.ts'
import type { VdsoPatch } from './image.ts'
import { PatchInstaller } from './installer.ts'
import { buildHeader, type NodeSkews, noSkews, replaceSkew } from './skews.ts'

const C = 'c'.repeat(64)

/** A trivial patch: the memory of an unpatched process is `-`, and that of a patched process is its header. */
const patch: VdsoPatch = {
  ranges: [],
  untouched: Buffer.from('-'),
  patched: (header) => header,
  headerIn: (bytes) => bytes,
  windows: [{ from: 1, length: 4 }],
  install: (header) => [{ offset: 0, text: header }],
  remove: () => [{ offset: 0, text: Buffer.from('-') }],
  update: (header) => [{ offset: 0, text: header }],
}

interface Toy {
  bytes: Buffer
  name?: string
  base?: number
  /** The outcomes of the next writes, in order; after them, writes succeed. */
  answers?: string[]
}

class ToyMemory implements VdsoAccess {
  readonly done: string[] = []
  constructor(
    readonly processes: Map<number, Toy>,
    private readonly pokes = true,
  ) {}
  vdso = async () => Buffer.alloc(0)
  scan: VdsoAccess['scan'] = async (_, containers) =>
    [...this.processes].flatMap(([pid, { bytes, name = 'toy', base = 1 }]): ScannedProcess[] =>
      containers.get(C)?.equals(bytes) ? [] : [{ container: C, pid, base, name, bytes }],
    )
  findUnshiftable: VdsoAccess['findUnshiftable'] = async () => undefined
  poke: VdsoAccess['poke'] = async (changes, processes) =>
    this.pokes
      ? this.write('poke', changes, processes)
      : new Map(processes.map(({ pid }) => [pid, 'cannot write: Input/output error']))
  patch: VdsoAccess['patch'] = async (changes, _, processes) => this.write('patch', changes, processes)
  private write(
    how: string,
    changes: readonly VdsoWrite[],
    processes: Parameters<VdsoAccess['poke']>[1],
  ): WriteOutcomes {
    return new Map(
      processes.map(({ pid }) => {
        const toy = this.processes.get(pid)
        if (toy === undefined) return [pid, 'gone']
        const answer = toy.answers?.shift() ?? 'ok'
        this.done.push(`${how} ${pid} ${answer}`)
        if (answer === 'gone') this.processes.delete(pid)
        if (answer === 'ok') toy.bytes = Buffer.from(changes[0]!.text)
        return [pid, answer]
      }),
    )
  }
}

const at = (ms: number, process?: string) => ({
  skew: { kind: 'jump', ms } as const,
  scope: process === undefined ? {} : { process },
  since: { wall: 0n, monotonic: 0n },
})
const first = replaceSkew(noSkews, 'jump', at(1))
const second = replaceSkew(first, 'jump', at(2))
const none = replaceSkew(second, 'jump', undefined)
const fresh = (more: Partial<Toy> = {}): Toy => ({ bytes: patch.untouched, ...more })
const holding = (skews: NodeSkews, more: Partial<Toy> = {}): Toy => ({
  bytes: buildHeader(skews, 'toy'),
  ...more,
})
const converge = async (memory: ToyMemory, skews: NodeSkews, previous?: NodeSkews) => {
  const place = { node: 'n1', container: C, skews, ...(previous && { previous }) }
  await new PatchInstaller(memory, patch).converge([place])
  return memory.done
}

describe('the installer', () => {
  test('stops new processes to patch them, and updates patched processes while they run', async () => {
    const memory = new ToyMemory(
      new Map([
        [1, holding(first)],
        [2, fresh()],
      ]),
    )
    expect(await converge(memory, second, first)).toEqual(['poke 1 ok', 'patch 2 ok'])
    expect(memory.processes.get(1)!.bytes).toEqual(buildHeader(second, 'toy'))
    expect(memory.processes.get(2)!.bytes).toEqual(buildHeader(second, 'toy'))
  })

  test('stops and repatches a process that has missed an update', async () => {
    const third = replaceSkew(second, 'jump', at(3))
    const memory = new ToyMemory(new Map([[1, holding(first)]]))
    expect(await converge(memory, third, second)).toEqual(['patch 1 ok'])
  })

  test('removes the patch, even if it has no record of installing it', async () => {
    const memory = new ToyMemory(
      new Map([
        [1, holding(second)],
        [2, fresh()],
      ]),
    )
    expect(await converge(memory, none, second)).toEqual(['patch 1 ok'])
    const forgetful = new ToyMemory(new Map([[1, holding(second)]]))
    expect(await converge(forgetful, noSkews)).toEqual(['patch 1 ok'])
    expect(forgetful.processes.get(1)!.bytes).toEqual(patch.untouched)
  })

  test('retries when a thread is executing the bytes to patch, and tolerates processes that exit', async () => {
    const memory = new ToyMemory(
      new Map([
        [1, fresh({ answers: ['busy', 'changed'] })],
        [2, fresh({ answers: ['gone'] })],
      ]),
    )
    expect(await converge(memory, first)).toEqual(['patch 1 busy', 'patch 2 gone', 'patch 1 changed', 'patch 1 ok'])
  })

  test('falls back to ptrace if the kernel allows only a tracer to write', async () => {
    const memory = new ToyMemory(new Map([[1, holding(first)]]), false)
    expect(await converge(memory, second, first)).toEqual(['patch 1 ok'])
  })

  test('patches only the processes with the requested name', async () => {
    const memory = new ToyMemory(
      new Map([
        [1, fresh({ name: 'sh' })],
        [2, fresh()],
      ]),
    )
    expect(await converge(memory, replaceSkew(noSkews, 'jump', at(1, 'toy')))).toEqual(['patch 2 ok'])
  })

  test('reports which process it cannot patch, and why', async () => {
    const traced = new ToyMemory(new Map([[7, fresh({ answers: ['cannot be traced: Operation not permitted'] })]]))
    await expect(converge(traced, first)).rejects.toThrow(
      'n1: the clock of process 7 (toy) cannot be shifted: it cannot be traced: Operation not permitted',
    )
    const old = new ToyMemory(new Map([[7, { bytes: Buffer.alloc(0), base: 0 }]]))
    await expect(converge(old, first)).rejects.toThrow('it has no vDSO of 64 bits')
  })
})
