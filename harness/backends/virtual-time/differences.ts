/**
 * Keeps the blame off a program that has met a difference between the supervisor and Linux
 * (`supervisor/tracee/differences.def`).
 */

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pickMistake, withMistake } from '../../../checkers/core/mistakes.ts'
import type { Observation } from '../../../checkers/shared/fault-events.ts'
import { EnvironmentError, NotReady } from '../../base/errors.ts'
import type { RunningCluster } from '../cluster.ts'
import type { KernelDifference } from './supervisor.ts'

/** The file among a run's logs that lists all differences. */
export const DIFFERENCES_LOG = 'differences.txt'

const describe = ({ node, cause, text }: KernelDifference): string => `${node} met ${cause}: ${text}`

export class KernelDifferenceLog {
  private readonly all: KernelDifference[] = []
  /** How many the nodes had met when the cluster was ready. Undefined before. */
  private countAtStart: number | undefined
  private observe: ((observation: Observation) => void) | undefined

  /**
   * @param hasRights whether the node could make calls that an ordinary container refuses
   * @param advise returns the advice to use another backend
   */
  constructor(
    private readonly hasRights: (node: string) => boolean,
    private readonly advise: () => string,
  ) {}

  /** A restarted node meets the same differences again, and they count once. */
  add(difference: KernelDifference): void {
    const { node, kind, cause } = difference
    if (this.all.some((one) => one.node === node && one.kind === kind && one.cause === cause)) return
    this.all.push(difference)
    this.report(difference)
  }

  /** Returns a cluster that reports the differences in its history, its logs and its failures to start. */
  attach(cluster: RunningCluster): RunningCluster {
    return {
      ...cluster,
      awaitReady: async (deadlineMs, signal) => {
        await cluster.awaitReady(deadlineMs, signal).catch((error: unknown) => {
          throw this.countAtStart !== undefined || signal.aborted ? error : this.explainFailedStart(error)
        })
        this.countAtStart ??= this.all.length
      },
      watchNodes: (observe) => {
        const watch = cluster.watchNodes!(observe)
        this.observe = observe
        for (const difference of this.all) this.report(difference)
        const stop = (): void => {
          this.observe = undefined
          watch.stop()
        }
        return { ...watch, stop }
      },
      finish: async (observe) => {
        await cluster.finish?.(observe)
        const parts = this.all.filter(({ kind }) => kind === 'LENIENT').map(describe)
        if (parts.length > 0) observe({ kind: 'left-out', excuse: 'lenient-call', parts })
      },
      saveLogs: async (folder) => {
        await cluster.saveLogs(folder)
        const lines = this.all.map((one) => `${one.kind.toLowerCase()}: ${describe(one)}\n`)
        await writeFile(join(folder, DIFFERENCES_LOG), lines.join(''))
      },
    }
  }

  private mayHarm({ kind, node }: KernelDifference): boolean {
    return kind === 'REFUSED' || (kind === 'FORBIDDEN' && this.hasRights(node))
  }

  private report(difference: KernelDifference): void {
    if (!this.mayHarm(difference)) return
    const { node, text } = difference
    // MariaDB asks for io_uring at each start, and does without. Otherwise none of its crashes could be a violation.
    const isSurvived = this.all.slice(0, this.countAtStart).some((early) => early.node === node && early.text === text)
    const message = `${describe(difference)}${this.advise()}`
    this.observe?.({ kind: 'difference', node, message, ...(isSurvived && { isSurvived }) })
  }

  /**
   * A start that fails after a refused call has no verdict. Any other is the user's to repair, perhaps on another
   * backend.
   */
  private explainFailedStart(error: unknown): unknown {
    if (!(error instanceof EnvironmentError) || error.kind !== 'not-ready') return error
    const { mistake } = pickMistake(error)
    const harmful = this.all.findLast((one) => this.mayHarm(one))
    if (harmful !== undefined) {
      const cause = `virtual time may be the cause, because ${describe(harmful)}${this.advise()}`
      const [summary, ...log] = error.message.split('\n')
      return withMistake(new EnvironmentError([`${summary}; ${cause}`, ...log].join('\n'), 'abandoned'), mistake)
    }
    if (!(error instanceof NotReady) || this.advise() === '') return error
    const hint = `to rule out virtual time as the cause${this.advise().replace(';', ',')}`
    return withMistake(new NotReady(error.summary, error.reason, [...error.log, hint]), mistake)
  }
}
