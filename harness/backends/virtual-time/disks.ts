/**
 * Disk faults under the supervisor, which sees each write, sync and rename in a node's data folder
 * (`supervisor/faults/disk.c`).
 */
import { getSystemErrorName } from 'node:util'
import { pickMistake } from '../../../checkers/core/mistakes.ts'
import { EnvironmentError } from '../../base/errors.ts'
import type { CrashState, DiskAnswer, Disks, PowerLoss } from '../../plugin/capabilities/disks.ts'
import type { Random } from '../../plugin/random.ts'
import { formatKeptChanges, forwardDiskEvents, readSettledChanges } from './crash-states.ts'
import { DISK_RULES, findNodeIndex, type SupervisedNodes } from './nodes.ts'

const PROBE_BYTES = 4096
/** The rate that a disk without a limit reports. */
const UNLIMITED_BYTES_PER_S = 1e9
const MUST_WAIT = -1

const refuseFiles = async (): Promise<never> => {
  throw new EnvironmentError('--backend virtual-time cannot change the files of a node from outside')
}

type Condition = 'stall_disk' | 'fill_disk' | 'fail_disk'

export class SupervisedDisks implements Disks {
  /** For each node, the conditions that make its disk return errors now. */
  private readonly errors: readonly Set<Condition | 'breakpoint'>[]
  /** For each node, when the last such condition ended. */
  private readonly errorsEndedAt: number[] = []
  /** For each node without a disk, the error that says why. */
  private readonly refusals = new Map<string, EnvironmentError>()

  /**
   * Create it before any process tree has run.
   * @param locateData returns a node's data folder as its processes see it, without symbolic links. If it throws an
   * `EnvironmentError`, the node has no disk
   * @param random decides what each power failure loses
   */
  constructor(
    private readonly nodes: SupervisedNodes,
    locateData: (node: string) => string,
    private readonly random: Random,
  ) {
    this.errors = nodes.names.map(() => new Set())
    const rules = DISK_RULES.indexOf(nodes.diskRules)
    for (const [index, name] of nodes.names.entries())
      try {
        nodes.supervisor.send('add_disk', { node: index, folder: locateData(name), rules })
      } catch (error) {
        if (!(error instanceof EnvironmentError)) throw error
        this.refusals.set(name, error)
      }
  }

  /** @throws EnvironmentError if one of these nodes has no disk */
  requireDisks(names: readonly string[]): void {
    for (const name of names) if (this.refusals.has(name)) throw this.refusals.get(name)
  }

  /** @throws EnvironmentError if no node has a disk */
  requireAnyDisk(): void {
    if (this.refusals.size === this.nodes.names.length) this.requireDisks(this.nodes.names)
  }

  /** A node whose data schism cannot follow must not be spared silently, so a fault on it fails instead. */
  async findRefusal(name: string): Promise<Error | undefined> {
    const refusal = this.refusals.get(name)
    return pickMistake(refusal).mistake === 'no-data-folder' ? refusal : undefined
  }

  async countAffected(name: string, how: 'refused' | 'slowed'): Promise<number> {
    return (await this.nodes.supervisor.ask('count_disk_calls', { node: this.find(name) }))[how]
  }

  /**
   * In a recorded or captured run, the supervisor reports on the disks from now on.
   * @param watched the nodes whose recording also gets each change of any file
   */
  startRecording(watched: readonly string[] = []): void {
    const { supervisor, names, record, capture } = this.nodes
    if (record !== undefined) forwardDiskEvents(this.nodes, record)
    for (const name of record ? watched : []) supervisor.send('record_file_changes', { node: this.find(name) })
    for (const name of names.filter((one) => !this.refusals.has(one))) {
      if (record !== undefined) supervisor.send('record_disk', { node: this.find(name) })
      capture?.addDisk(this.find(name))
    }
  }

  readonly list = refuseFiles
  readonly read = refuseFiles
  readonly write = refuseFiles
  readonly truncate = refuseFiles
  readonly snapshot = refuseFiles
  readonly restore = refuseFiles
  readonly changes = refuseFiles

  async damaged(): Promise<readonly string[]> {
    return []
  }

  /** Makes all changes durable. Call it when you wipe a data folder, or a power failure would bring old files back. */
  writeBack(names: readonly string[]): void {
    for (const name of names) this.nodes.supervisor.send('write_back', { node: this.find(name) })
  }

  /** Whether a node's disk has been full or failing since this time. A correct program may exit then. */
  hasFailedSince(name: string, ns: number): boolean {
    const index = this.find(name)
    return this.errors[index]!.size > 0 || (this.errorsEndedAt[index] ?? -1) > ns
  }

  /** Notes that something begins or ceases to make a node's disk return errors. */
  noteErrors(name: string, cause: Condition | 'breakpoint', isOn: boolean): void {
    const index = this.find(name)
    if (isOn) this.errors[index]!.add(cause)
    else if (this.errors[index]!.delete(cause)) this.errorsEndedAt[index] = this.nodes.clock.now()
  }

  async probe(name: string): Promise<DiskAnswer> {
    const { error } = await this.tryWrite(name, PROBE_BYTES)
    if (error === 0) return 'written'
    return error === MUST_WAIT ? 'waits' : getSystemErrorName(-error)
  }

  loseUnsynced(names: readonly string[], keeps?: CrashState): Promise<readonly PowerLoss[]> {
    this.requireDisks(names)
    return Promise.all(names.map((name) => this.cutPower(name, formatKeptChanges(keeps, name))))
  }

  async fail(names: readonly string[]): Promise<void> {
    this.set('fail_disk', names, true)
  }

  async repair(names: readonly string[]): Promise<void> {
    await this.loseUnsynced(names)
    this.set('fail_disk', names, false)
  }

  async stall(names: readonly string[]): Promise<void> {
    this.set('stall_disk', names, true)
  }

  async release(): Promise<void> {
    this.set('stall_disk', this.nodes.names, false)
  }

  async fill(names: readonly string[]): Promise<void> {
    this.set('fill_disk', names, true)
  }

  async empty(): Promise<void> {
    this.set('fill_disk', this.nodes.names, false)
  }

  async throttle(names: readonly string[], bytesPerSecond: number): Promise<void> {
    this.requireDisks(names)
    for (const name of names) this.nodes.supervisor.send('throttle_disk', { node: this.find(name), bytesPerSecond })
  }

  unthrottle(): Promise<void> {
    return this.throttle(
      this.nodes.names.filter((name) => !this.refusals.has(name)),
      0,
    )
  }

  async writeRate(name: string, bytes: number): Promise<number> {
    const { duration } = await this.tryWrite(name, bytes)
    return duration === 0 ? UNLIMITED_BYTES_PER_S : (bytes * 1e9) / duration
  }

  private find(name: string): number {
    return findNodeIndex(this.nodes, name)
  }

  private tryWrite(name: string, size: number) {
    return this.nodes.supervisor.ask('probe_disk', { node: this.find(name), size })
  }

  private set(condition: Condition, names: readonly string[], isOn: boolean): void {
    if (isOn) this.requireDisks(names)
    for (const name of names) {
      this.nodes.supervisor.send(condition, { node: this.find(name), isOn })
      if (condition !== 'stall_disk') this.noteErrors(name, condition, isOn)
    }
  }

  private async cutPower(node: string, keeps: string): Promise<PowerLoss> {
    const { supervisor } = this.nodes
    const seed = this.random.int(0, 2 ** 31 - 1)
    const [loss, probe] = await Promise.all([
      supervisor.ask('cut_power', { node: this.find(node), seed, keeps }),
      supervisor.ask('test_power', { node: this.find(node) }),
    ])
    // Another fault has started the node again. Undoing writes under a running process would corrupt its files.
    if (loss.files < 0) return { node, lostUnsynced: false, keptSynced: true, filesBack: 0, bytesBack: 0 }
    return {
      node,
      lostUnsynced: probe.hasLostUnsynced,
      keptSynced: probe.hasKeptSynced,
      filesBack: loss.files,
      bytesBack: loss.bytes,
      ...(loss.isUnused && { isUnused: true }),
      ...(keeps !== '' && { changes: readSettledChanges(loss.changes) }),
    }
  }
}
