/**
 * `--cluster vm`: the controller, the container engine and the unmodified images run in one deterministic virtual machine, so the
 * same plan always gives the same history. The host resumes a snapshot, stores what the machine reports, and judges it.
 */

import { writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { defined } from '../../../results/defined.ts'
import type { Reason } from '../../../results/outcome.ts'
import type { RunRecord } from '../../../results/run.ts'
import type { ExecutedSchedule } from '../../../results/schedule.ts'
import { requirePlugIn } from '../../base/catalog.ts'
import { classifyError } from '../../base/classify-error.ts'
import { readOwnOptions } from '../../base/options.ts'
import type { RemoteContext, RemoteEnvironment, RunPhases } from '../../run/run.ts'
import type { SystemSource } from '../lockstep/servers/guest-bundle.ts'
import { chooseDisturbance, encodeJob, encodeRequests, type RunControlRequests } from './job.ts'
import { Mailbox } from './mailbox.ts'
import { type GuestMessage, mailboxLayout } from './protocol.ts'
import { Qemu, requireQemu } from './qemu.ts'
import { listAbilities } from './setup.ts'
import { ensureSnapshot, runMachine, type Snapshot } from './snapshot.ts'

export interface MachineOptions extends RunControlRequests {
  /** The script to run in the guest after a stop, on the serial line `qemu.shell`. */
  readonly shell?: { readonly script: string; attach(qemu: Qemu): void }
  /** Called before the run if the snapshot's inputs differ from those recorded in the plan. */
  readonly onChangedInputs?: () => void
  /** Shows progress while a snapshot is made. The default is the run's own output. */
  readonly progress?: (line: string) => void
}

/** Creates the environment for `--cluster vm`. @throws EnvironmentError if QEMU is missing or too old */
export const machineEnvironment = async (
  source: SystemSource,
  options: MachineOptions = {},
): Promise<RemoteEnvironment> => {
  const qemuVersion = await requireQemu()
  return { createPhases: (context) => new MachineRun(context, { source, qemuVersion }, options) }
}

/** The inputs that have changed since a run was recorded, such as "qemu (7.2.22, now 10.0.2)". */
export const listChangedInputs = (
  before: Snapshot['inputs'] = {},
  now: Snapshot['inputs'] = {},
): readonly string[] =>
  Object.entries(before).flatMap(([name, value]) => {
    if (now[name] === value) return []
    return name === 'qemu' ? `qemu (${value}, now ${now[name]})` : name
  })

class MachineRun implements RunPhases {
  run: RunRecord
  private executed: ExecutedSchedule['executed'] | undefined
  private readonly logs = new Map<string, string>()
  private readonly problems: Reason[] = []
  private last = { index: -1, time: 0 }
  private isClosed = false

  constructor(
    private readonly context: RemoteContext,
    private readonly host: { readonly source: SystemSource; readonly qemuVersion: string },
    private readonly options: MachineOptions,
  ) {
    this.run = context.run
  }

  async executeAndHeal(onProblem: (problem: Reason) => void): Promise<void> {
    try {
      await this.resume(await this.prepareSnapshot())
    } catch (error) {
      if (!this.context.signal.aborted) this.problems.push(classifyError(error, 'infrastructure'))
    }
    for (const problem of this.problems) onProblem(problem)
  }

  private async prepareSnapshot(): Promise<Snapshot> {
    const { run, catalog, signal, printLine } = this.context
    const abilities = [...listAbilities(run, catalog)]
    const system = requirePlugIn('system', catalog.systems, run.system)
    const snapshot = await ensureSnapshot({
      ...this.host,
      catalog,
      signal,
      runId: run.id,
      systemName: run.system,
      nodes: run.nodes,
      // Runs that differ only in the options of their workload share a snapshot.
      options: readOwnOptions(system, run.options),
      version: run.systemVersion,
      ...defined({ image: run.image }),
      system,
      needs: { all: abilities },
      progress: this.options.progress ?? printLine,
    })
    const { inputs } = snapshot
    const changed = listChangedInputs(run.machine?.inputs, inputs)
    if (changed.length > 0)
      printLine(
        `the history may differ from the recorded one, because these inputs have changed: ${changed.join(', ')}`,
      )
    if (changed.length > 0) this.options.onChangedInputs?.()
    this.run = { ...run, machine: { abilities, disturbance: chooseDisturbance(run), inputs } }
    return snapshot
  }

  private async resume(snapshot: Snapshot): Promise<void> {
    const { shell } = this.options
    const mailbox = new Mailbox(mailboxLayout.runMessages)
    mailbox.write('job', encodeJob(this.run, this.run.machine!.disturbance!))
    mailbox.write('requests', encodeRequests(this.options))
    mailbox.write('script', Buffer.from(shell?.script ?? ''))
    const qemu = new Qemu(snapshot, 'resume', mailbox)
    try {
      shell?.attach(qemu)
      for await (const message of runMachine(
        qemu,
        mailbox,
        this.context.signal,
        shell && Infinity,
      )) {
        this.handleMessage(message, snapshot, qemu)
        if (this.executed !== undefined) return
      }
      if (this.problems.length === 0) throw qemu.explainEnd()
    } finally {
      await qemu.kill()
      mailbox.close()
    }
  }

  private handleMessage(message: GuestMessage, { imageNames, inputs }: Snapshot, qemu: Qemu): void {
    const { log, onEvent, printLine } = this.context
    if ('event' in message) {
      this.last = message.event
      log.append(message.event)
      log.flush()
      onEvent(message.event)
    } else if ('ready' in message) {
      const { clockOrigin, environment } = message.ready
      this.run = { ...this.run, clockOrigin }
      this.addFacts({
        ...environment,
        image: imageNames.join(', '),
        'image digest': inputs.images!,
        qemu: inputs.qemu!,
        'delay of packets from other nodes': this.run
          .machine!.disturbance!.nodes.map(({ name, delayUs }) => `${name} ${delayUs / 1000} ms`)
          .toSorted()
          .join(', '),
      })
    } else if ('executed' in message) {
      this.executed = message.executed
      this.addFacts({
        'busy virtual seconds': message.busyS.toFixed(2),
        'processor seconds': qemu.measureProcessorS().toFixed(2),
      })
    } else if ('log' in message) this.logs.set(basename(message.log), message.text)
    else if ('problem' in message) this.problems.push(message.problem)
    else printLine(message.line)
  }

  private addFacts(facts: RunRecord['environment']): void {
    this.run = { ...this.run, environment: { ...this.run.environment, ...facts } }
    this.context.onReady(this.run)
  }

  warn(message: string): void {
    this.context.printLine(message)
    if (this.isClosed) return
    this.last = { index: this.last.index + 1, time: this.last.time }
    const value = { kind: 'warning', message }
    this.context.log.append({ ...this.last, process: 'nemesis', type: 'info', f: 'observe', value })
  }

  close(): void {
    this.isClosed = true
    this.context.log.close()
  }

  executedSchedule(): ExecutedSchedule {
    const { id, system, seed, timeLimitS } = this.run
    return { version: 1, run: id, system, seed, timeLimitS, executed: this.executed ?? [] }
  }

  async saveLogs(folder: string): Promise<void> {
    for (const [name, text] of this.logs) await writeFile(join(folder, name), text, 'latin1')
  }

  /** Does nothing, because the containers ended with the virtual machine. */
  async removeCluster(): Promise<void> {}
}
