/**
 * Reconciles the processes of nodes with the wanted clock shifts. Their state is read from their memory on every pass,
 * so there is no need to track forks, execs, exits or restarts. A process is patched with its threads stopped; the
 * shifts of a patched process are updated while it runs.
 */
import { monotonicMs } from '../../../../base/clock.ts'
import { EnvironmentError } from '../../../../base/errors.ts'
import type { MappedProcess, ScannedProcess, VdsoAccess, WriteOutcomes } from '../memory.ts'
import type { VdsoPatch } from './image.ts'
import { appliesToAllProcesses, buildHeader, isSkewed, type NodeSkews } from './skews.ts'

/** How long to retry. A thread may be executing the bytes to be patched, and new processes keep starting. */
const CONVERGE_MS = 15_000

/** A node and its wanted clock skews. `container` has the format that `vdso.pl` expects. */
export interface ClockTarget {
  readonly node: string
  readonly container: string
  readonly skews: NodeSkews
  /** The skews before this change. A process that still has them can be updated without being stopped. */
  readonly previous?: NodeSkews | undefined
}

export class PatchInstaller {
  constructor(
    private readonly memory: VdsoAccess,
    private readonly patch: VdsoPatch,
  ) {}

  /** Lists all processes of these nodes, with the current bytes of their patch ranges. */
  scan(targets: readonly ClockTarget[]): Promise<readonly ScannedProcess[]> {
    return this.memory.scan(this.patch.ranges, new Map(targets.map(({ container }) => [container, undefined])))
  }

  /**
   * Returns when every process has the wanted shifts.
   * @throws EnvironmentError naming a process that cannot be patched
   */
  async converge(targets: readonly ClockTarget[]): Promise<void> {
    const deadline = monotonicMs() + CONVERGE_MS
    for (let pause = 1; ; pause = Math.min(2 * pause, 20)) {
      const wrong = await this.step(targets)
      if (wrong.length === 0) return
      const failed = wrong.find(({ reason }) => !transient.includes(reason))
      const late = monotonicMs() > deadline ? wrong[0] : undefined
      if (failed ?? late) throw new EnvironmentError(describeFailure((failed ?? late)!, targets))
      // Wait before the next pass, unless all writes succeeded and only need to be verified.
      if (wrong.some(({ reason }) => reason !== 'ok')) await wait(pause)
    }
  }

  /** Makes one pass: patches every process that differs from the wanted state, and returns the outcome for each. */
  async step(targets: readonly ClockTarget[]): Promise<readonly Correction[]> {
    const known = targets.map(
      ({ container, skews }) => [container, appliesToAllProcesses(skews) ? this.wanted(skews, '') : undefined] as const,
    )
    const scanned = await this.memory.scan(this.patch.ranges, new Map(known))
    const targetByContainer = new Map(targets.map((target) => [target.container, target]))
    const batches = new Map<string, Batch>()
    for (const process of scanned) {
      const target = targetByContainer.get(process.container)!
      const wanted = this.wanted(target.skews, process.name)
      if (process.bytes.equals(wanted)) continue
      const how = this.how(process, target)
      const key = `${how} ${wanted.toString('hex')}`
      const batch = batches.getOrInsertComputed(key, () => ({ how, skews: target.skews, processes: [] }))
      batch.processes.push(process)
    }
    return (await Promise.all([...batches.values()].map((batch) => this.correct(batch)))).flat()
  }

  private wanted(skews: NodeSkews, process: string): Buffer {
    return isSkewed(skews, process) ? this.patch.patched(buildHeader(skews, process)) : this.patch.untouched
  }

  private how({ base, bytes, name }: ScannedProcess, { skews, previous }: ClockTarget): Batch['how'] {
    if (base === 0 || bytes.length < this.patch.untouched.length) return 'cannot'
    if (!isSkewed(skews, name)) return 'remove'
    const holdsPrevious =
      previous !== undefined &&
      isSkewed(previous, name) &&
      skews.changes === previous.changes + 1 &&
      bytes.equals(this.patch.patched(buildHeader(previous, name)))
    return holdsPrevious ? 'update' : 'install'
  }

  private async correct({ how, skews, processes }: Batch): Promise<readonly Correction[]> {
    const outcomes = await this.write(how, buildHeader(skews, processes[0]!.name), processes)
    return processes.map((process) => ({
      process,
      reason: outcomes.get(process.pid) ?? 'gone',
    }))
  }

  private async write(how: Batch['how'], header: Buffer, processes: readonly MappedProcess[]): Promise<WriteOutcomes> {
    const { memory, patch } = this
    switch (how) {
      case 'cannot':
        return new Map(processes.map(({ pid }) => [pid, 'has no vDSO of 64 bits']))
      case 'remove':
        return memory.patch(patch.remove(), patch.windows, processes)
      case 'install':
        return memory.patch(patch.install(header), patch.windows, processes)
      case 'update': {
        const outcomes = await memory.poke(patch.update(header), processes)
        const refused = processes.filter(({ pid }) => outcomes.get(pid)?.startsWith('cannot'))
        if (refused.length === 0) return outcomes
        // Retry under ptrace, because some kernels let only a tracer write to a process's code.
        return new Map([...outcomes, ...(await memory.patch(patch.install(header), [], refused))])
      }
    }
  }
}

interface Batch {
  readonly how: 'install' | 'update' | 'remove' | 'cannot'
  readonly skews: NodeSkews
  readonly processes: ScannedProcess[]
}

interface Correction {
  readonly process: ScannedProcess
  readonly reason: string
}

/** Outcomes that lead to another pass instead of an error. */
const transient = ['ok', 'gone', 'busy', 'changed']

const describeFailure = ({ process, reason }: Correction, targets: readonly ClockTarget[]): string => {
  const node = targets.find(({ container }) => container === process.container)?.node
  const why = { busy: 'never stops', changed: 'holds a changed vDSO' }[reason] ?? reason
  return `${node}: the clock of process ${process.pid} (${process.name}) cannot be shifted: it ${why}`
}

const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))
