/**
 * Collects the assertions of one run, on every backend. Failures go into the history, where a checker judges them.
 * Reached assertions go into a file beside the logs, so that assertions that hold leave the history unchanged.
 */

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { FailedAssertion, Observation } from '../../../../checkers/shared/fault-events.ts'
import { truncate } from '../../../../checkers/shared/format.ts'
import { ASSERTIONS_FILE, type ExpectedAssertion } from '../../../../results/contracts/assertions.ts'
import { sanitizeText } from '../../../base/foreign-text.ts'
import type { RunningCluster } from '../../cluster.ts'

/** Limits that keep a system from flooding the history and the reports. */
const MAX_ASSERTIONS = 2000
const MAX_FAILURES = 200
const MAX_TEXT = 1000

/** Secrets are masked before the cut, which could otherwise leave half of one. */
const shorten = (text: string): string => truncate(sanitizeText(text), MAX_TEXT)

export class AssertionLog {
  /** Is called whenever a `sometimes` or `reachable` assertion is reached. */
  onReached: (message: string) => void = () => {}
  /** Whether a program has said that the system is ready for the commands of a test template. */
  isSetUp = false
  private readonly expected = new Map<string, { isReached: boolean; atMs?: number }>()
  /** The messages of the assertions that have failed, by node. */
  private readonly failed = new Map<string, Set<string>>()
  private failures = 0
  /** The nodes whose assertions could not be read. */
  private readonly unread = new Set<string>()
  /** Failures that occurred while the history was not being watched. */
  private pending: Observation[] = []
  private observe: ((failure: Observation) => void) | undefined
  private uptimeMs = (): number => 0

  /** Notes that an assertion exists, and that some run should reach it. */
  announce(message: string): void {
    if (!this.expected.has(message) && this.expected.size < MAX_ASSERTIONS)
      this.expected.set(message, { isReached: false })
  }

  /** Notes that an `always` assertion was evaluated. */
  evaluate(message: string): void {
    this.announce(message)
    const known = this.expected.get(message)
    if (known !== undefined) known.isReached = true
  }

  /** Notes that a `sometimes` or `reachable` assertion was reached. */
  reach(message: string): void {
    this.evaluate(message)
    const known = this.expected.get(message)
    if (known === undefined) return
    known.atMs ??= Math.round(this.uptimeMs())
    this.onReached(message)
  }

  /** Records the first failure of an assertion on each node. */
  fail({ details, ...given }: Omit<FailedAssertion, 'kind'>): void {
    const known = this.failed.get(given.node) ?? new Set()
    if (known.has(given.message)) return
    if (this.failures >= MAX_FAILURES) {
      // A fault may excuse all the recorded failures, but not this one.
      this.noteUnread(given.node, `more than ${MAX_FAILURES} assertions have failed`)
      return
    }
    this.failed.set(given.node, known.add(given.message))
    this.failures++
    const failure: FailedAssertion = {
      kind: 'assertion',
      ...given,
      message: shorten(given.message),
      ...(details !== undefined && { details: shorten(details) }),
    }
    if (this.observe === undefined) this.pending.push(failure)
    else this.observe(failure)
  }

  /** Records that a node's assertions could not be read, so that the run is not taken for valid. */
  noteUnread(node: string, reason: string): void {
    if (this.unread.has(node)) return
    this.unread.add(node)
    this.pending.push({ kind: 'unread-assertions', node, reason })
  }

  /** Forgets the run, so that the next one can reuse the cluster. */
  clear(): void {
    this.expected.clear()
    this.failed.clear()
    this.unread.clear()
    this.failures = 0
    this.isSetUp = false
    this.pending = []
    this.uptimeMs = () => 0
  }

  list(): readonly ExpectedAssertion[] {
    return [...this.expected].map(([message, state]) => ({ message: shorten(message), ...state }))
  }

  /**
   * Makes a cluster report these assertions along with its crashes, and save them along with its logs.
   * @param collect reads the records that are still unread at the end of the run
   */
  attach(cluster: RunningCluster, collect?: () => Promise<void> | void): RunningCluster {
    const { watchNodes, finish, saveLogs } = cluster
    return Object.assign<RunningCluster, Partial<RunningCluster>>(cluster, {
      watchNodes: (observe) => {
        const begun = cluster.uptimeMs()
        this.uptimeMs = () => cluster.uptimeMs() - begun
        this.watch(observe)
        return watchNodes?.(observe) ?? { stop: () => {} }
      },
      listAssertions: () => this.list(),
      isSetUp: async () => {
        await collect?.()
        return this.isSetUp
      },
      finish: async (observe) => {
        try {
          await finish?.(observe)
          await collect?.()
          for (const failure of this.pending.splice(0)) observe(failure)
        } finally {
          this.observe = undefined
        }
      },
      saveLogs: async (folder) => {
        this.observe = undefined
        await saveLogs(folder)
        if (this.expected.size === 0) return
        mkdirSync(folder, { recursive: true })
        writeFileSync(join(folder, ASSERTIONS_FILE), `${JSON.stringify(this.list(), null, 2)}\n`)
      },
    })
  }

  private watch(observe: (failure: Observation) => void): void {
    this.observe = observe
    for (const failure of this.pending.splice(0)) observe(failure)
  }
}
