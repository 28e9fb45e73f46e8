/**
 * What the faults of clocks share. Evidence comes from what the nodes' processes read on their clocks, and from the tested
 * system itself where it can tell the time.
 */
import { z } from 'zod'
import type { FaultDeclaration } from '../../harness/index.ts'
import {
  type ClockReading,
  type ClockScope,
  type ClockStatement,
  type ClusterWith,
  type Evidence,
  type Fault,
  type Json,
  type Skew,
  type Targets,
  targets,
} from '../../harness/index.ts'
import { defineNodeFault } from './nodes.ts'

/** How far a clock may be from where it was put; ms. */
const TOLERANCE_MS = 5

/** How long a system that tells the time in whole seconds is asked again, to see it change; ms. */
const ASK_MS = 1200

/** The fields of every plan that skews clocks. */
export const clockFields = {
  targets,
  /** Also CLOCK_MONOTONIC. */
  monotonic: z.literal(true).exactOptional(),
  /** Only in processes of this name. */
  process: z.string().min(1).exactOptional(),
}

/** A number from -`most` to `most` that is not 0. */
export const nonZero = (most: number) =>
  z
    .number()
    .min(-most)
    .max(most)
    .refine((value) => value !== 0, 'expected a number other than 0')

/**
 * How many processes of each node were skewed at the injection: a node that has ended since then needs no other
 * evidence.
 */
export type SkewedProcesses = Readonly<Record<string, number>>

type ClockPlan = Json & ClockScope & { readonly targets: Targets }
type SkewRecord = Skew & { readonly [field: string]: Json }
type Done<S extends SkewRecord> = S & { readonly skewed: SkewedProcesses }

interface ClockFault<P extends ClockPlan, S extends SkewRecord>
  extends Pick<
    FaultDeclaration<P, Done<S>, 'clock'>,
    'summary' | 'schema' | 'evidence' | 'plan' | 'observe'
  > {
  readonly kind: S['kind']
  skew(plan: P): S
}

/** A fault that skews the clocks of nodes. */
export const defineClockFault = <P extends ClockPlan, S extends SkewRecord>({
  kind,
  skew,
  ...fault
}: ClockFault<P, S>): Fault<P, Done<S>> =>
  defineNodeFault<P, 'clock', Done<S>>({
    ...fault,
    needs: ['clock'],
    harm: 'may-end-any-node',
    acts: 'clock',
    async inject(cluster, nodes, plan) {
      await cluster.clocks.set(nodes, skew(plan), plan)
      const readings = await cluster.clocks.read(nodes)
      const skewed = nodes.map((node) => [
        node,
        readings[node]!.filter(({ isSkewed }) => isSkewed).length,
      ])
      return { ...skew(plan), skewed: Object.fromEntries(skewed) }
    },
    heal: (cluster) => cluster.clocks.clear(kind),
    healed: (cluster, { targets }) => checkClocks(cluster, targets),
  })

/**
 * Evidence that all clocks are where they were put: in all processes, and in what the system says.
 * @param skewed as recorded at the injection; absent after healing
 * @param isMoving clocks move too fast to be compared with what the system said a moment ago
 */
export const checkClocks = async (
  cluster: ClusterWith<'clocks'>,
  nodes: readonly string[],
  skewed: SkewedProcesses = {},
  isMoving = false,
): Promise<Evidence> => {
  const readings = await cluster.clocks.read(nodes)
  const checks = await Promise.all(
    nodes.map(async (node) => {
      const statement = isMoving ? undefined : await askTime(cluster, node)
      return checkNode(node, readings[node]!, statement, skewed[node])
    }),
  )
  return {
    held: checks.every(({ held }) => held),
    summary: checks.map(({ summary }) => summary).join('; '),
    details: checks.map(({ details }) => details),
  }
}

const checkNode = (
  node: string,
  readings: readonly ClockReading[],
  statement: ClockStatement | undefined,
  skewedBefore: number | undefined,
) => {
  const count = readings.length
  const right = readings.filter(({ offsetMs, wantedMs }) => Math.abs(offsetMs - wantedMs) < 1)
  const skewed = readings.filter(({ isSkewed }) => isSkewed)
  const wantedMs = (skewed[0] ?? readings[0])?.wantedMs ?? 0
  const isSystemRight =
    statement === undefined ||
    Math.abs(statement.offsetMs - wantedMs) <= TOLERANCE_MS + statement.withinMs
  const isSkewed =
    skewedBefore === undefined || skewed.length > 0 || (count === 0 && skewedBefore > 0)
  const commands = readings.map(({ process }) => process).join(', ')
  const says =
    statement === undefined
      ? ''
      : `, the system reports ${signed(statement.offsetMs)} ± ${statement.withinMs.toFixed(1)} ms`
  let summary = `${node}: ${right.length} of ${count} processes read ${signed(wantedMs)} ms${says}`
  if (!isSkewed)
    summary = `${node}: no process has the name in the plan; its processes: ${commands}`
  if (count === 0) summary = `${node} is not running`
  const processes = readings.map(({ pid, process, offsetMs }) => ({ pid, process, offsetMs }))
  const details = { node, processes, ...(statement && { says: { ...statement } }) }
  return { held: right.length === count && isSystemRight && isSkewed, summary, details }
}

const signed = (ms: number): string => `${ms < 0 ? '' : '+'}${Number(ms.toFixed(1))}`

/** What the system says of its time; one that tells it in whole seconds is asked until that is precise enough. */
const askTime = async (
  cluster: ClusterWith<'clocks'>,
  node: string,
): Promise<ClockStatement | undefined> => {
  const deadline = cluster.uptimeMs() + ASK_MS
  let from = -Infinity
  let to = Infinity
  do {
    const statement = await cluster.clocks.ask(node)
    // Earlier answers still count: they may show that the system ignores the fault.
    if (statement === undefined) break
    from = Math.max(from, statement.offsetMs - statement.withinMs)
    to = Math.min(to, statement.offsetMs + statement.withinMs)
    // Answers that contradict each other: the clock has moved.
    if (from > to) return statement
    // The requests must not load the system.
    await cluster.sleep(3)
  } while (to - from > TOLERANCE_MS && cluster.uptimeMs() < deadline)
  return to === Infinity ? undefined : { offsetMs: (from + to) / 2, withinMs: (to - from) / 2 }
}
