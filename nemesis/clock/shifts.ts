/**
 * Shared code for the clock faults. Their evidence is the time that each process of a node reads and, where available,
 * the time that the system under test reports.
 */
import { z } from 'zod'
import type { FaultDeclaration } from '../../harness/index.ts'
import {
  type ClockReading,
  type ClockScope,
  type ClusterWith,
  type Evidence,
  type Fault,
  type Json,
  type Random,
  type ReportedClock,
  type Skew,
  type Targets,
  type Topology,
  targets,
} from '../../harness/index.ts'
import { defineNodeFault } from '../shared/nodes.ts'

/** The allowed difference between the time that the system reports and the planned time. */
const TOLERANCE_MS = 5

/**
 * The time limit for polling a system's clock. It exceeds a second, so that a clock with one-second resolution ticks at
 * least once.
 */
const MAX_POLLING_MS = 1200

/** The fields of every plan that skews clocks. */
export const clockPlanFields = {
  targets,
  /** Skew CLOCK_MONOTONIC as well. */
  monotonic: z.literal(true).exactOptional(),
  /** Skew only the processes with this name. */
  process: z.string().min(1).exactOptional(),
}

/** The schema of a non-zero number between -`max` and `max`. */
export const nonZeroNumberSchema = (max: number) =>
  z
    .number()
    .min(-max)
    .max(max)
    .refine((value) => value !== 0, 'expected a number other than 0')

/** Multiples of the failover time. A small shift ends a lease early or late, and a large one outlasts an election. */
const TIMEOUT_MULTIPLES = [0.5, 1, 2, 4, 10]

/** The size of a shift near the system's own timeouts, ms. Undefined if they are unknown. */
export const drawAroundTimeouts = ({ failoverMs }: Topology, random: Random): number | undefined =>
  failoverMs && Math.ceil(failoverMs * random.pick(TIMEOUT_MULTIPLES))

/**
 * How many processes of each node had a skewed clock at injection time. This proves the skew for a node that has exited
 * since.
 */
export type SkewedProcessCounts = Readonly<Record<string, number>>

type ClockPlan = Json & ClockScope & { readonly targets: Targets }
type SkewRecord = Skew & { readonly [field: string]: Json }
type InstalledSkew<S extends SkewRecord> = S & { readonly skewed: SkewedProcessCounts }

interface ClockFault<P extends ClockPlan, S extends SkewRecord>
  extends Pick<
    FaultDeclaration<P, InstalledSkew<S>, 'clock'>,
    'summary' | 'aliases' | 'schema' | 'effects' | 'evidence' | 'plan' | 'observe'
  > {
  readonly kind: S['kind']
  skew(plan: P): S
}

export const defineClockFault = <P extends ClockPlan, S extends SkewRecord>({
  kind,
  skew,
  ...fault
}: ClockFault<P, S>): Fault<P, InstalledSkew<S>> =>
  defineNodeFault<P, 'clock', InstalledSkew<S>>({
    ...fault,
    needs: ['clock'],
    harm: 'may-end-any-node',
    acts: 'clock',
    async inject(cluster, nodes, plan) {
      await cluster.clocks.set(nodes, skew(plan), plan)
      const readings = await cluster.clocks.read(nodes)
      const skewed = nodes.map((node) => [node, readings[node]!.filter(({ isSkewed }) => isSkewed).length])
      return { ...skew(plan), skewed: Object.fromEntries(skewed) }
    },
    heal: (cluster) => cluster.clocks.clear(kind),
    healed: (cluster, { targets }) => checkClocks(cluster, targets),
  })

/**
 * Checks that every process, and the system itself, reports the planned clock offset.
 * @param skewed the number of skewed processes per node at injection time; omit it to check healed clocks
 * @param isMoving skips asking the system, because a drifting or strobing offset changes too quickly to compare
 */
export const checkClocks = async (
  cluster: ClusterWith<'clocks'>,
  nodes: readonly string[],
  skewed: SkewedProcessCounts = {},
  isMoving = false,
): Promise<Evidence> => {
  const readings = await cluster.clocks.read(nodes)
  const checks = await Promise.all(
    nodes.map(async (node) => {
      const statement = isMoving ? undefined : await measureReportedOffset(cluster, node)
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
  statement: ReportedClock | undefined,
  skewedBefore: number | undefined,
) => {
  const count = readings.length
  const matching = readings.filter(({ offsetMs, wantedMs }) => Math.abs(offsetMs - wantedMs) < 1)
  const skewed = readings.filter(({ isSkewed }) => isSkewed)
  const wantedMs = (skewed[0] ?? readings[0])?.wantedMs ?? 0
  const isSystemRight =
    statement === undefined || Math.abs(statement.offsetMs - wantedMs) <= TOLERANCE_MS + statement.withinMs
  const isSkewed = skewedBefore === undefined || skewed.length > 0 || (count === 0 && skewedBefore > 0)
  const commands = readings.map(({ process }) => process).join(', ')
  const reportedText =
    statement === undefined
      ? ''
      : `, the system reports ${formatSigned(statement.offsetMs)} ± ${statement.withinMs.toFixed(1)} ms`
  let summary = `${node}: ${matching.length} of ${count} processes read ${formatSigned(wantedMs)} ms${reportedText}`
  if (!isSkewed) summary = `${node}: no process has the name in the plan; its processes: ${commands}`
  if (count === 0) summary = `${node} is not running`
  const processes = readings.map(({ pid, process, offsetMs }) => ({ pid, process, offsetMs }))
  const details = { node, processes, ...(statement && { says: { ...statement } }) }
  return { held: matching.length === count && isSystemRight && isSkewed, summary, details }
}

const formatSigned = (ms: number): string => `${ms < 0 ? '' : '+'}${Number(ms.toFixed(1))}`

/**
 * Measures the clock offset that the system reports. Each reply bounds the offset to an interval, which is a second
 * wide if the system reports whole seconds. Polling and intersecting the intervals narrows it: [0, 1000] and [-997, 3]
 * give [0, 3], or 1.5 ± 1.5 ms. Stops when the interval is at most `TOLERANCE_MS` wide, or after `MAX_POLLING_MS`.
 */
const measureReportedOffset = async (
  cluster: ClusterWith<'clocks'>,
  node: string,
): Promise<ReportedClock | undefined> => {
  const deadline = cluster.uptimeMs() + MAX_POLLING_MS
  let from = -Infinity
  let to = Infinity
  do {
    const statement = await cluster.clocks.ask(node)
    // If the system stops answering, use its earlier replies: they may show that it ignores the skewed clock.
    if (statement === undefined) break
    from = Math.max(from, statement.offsetMs - statement.withinMs)
    to = Math.min(to, statement.offsetMs + statement.withinMs)
    // The intervals do not overlap, so the clock has moved.
    if (from > to) return statement
    // Pause, so that polling does not put load on the system.
    await cluster.sleep(3)
  } while (to - from > TOLERANCE_MS && cluster.uptimeMs() < deadline)
  return to === Infinity ? undefined : { offsetMs: (from + to) / 2, withinMs: (to - from) / 2 }
}
