/**
 * How a container is stopped, and how its health is checked. As in Docker, each field that a node leaves out comes from
 * its image. All backends ask here.
 */
import { type Clock, withDeadline } from '../../base/clock.ts'
import { EnvironmentError } from '../../base/errors.ts'
import { succeeds } from '../../base/promises.ts'
import type { ContainerSettings, HealthTimes, NodeSpec } from '../../plugin/container.ts'

/** The fields of an image's or a container's `Config`. The times of the check are in ns, and 0 means none. */
export interface EngineConfig {
  readonly StopSignal?: string | undefined
  /** In seconds. Only a container has it. */
  readonly StopTimeout?: number | null | undefined
  readonly Shell?: readonly string[] | undefined
  readonly Healthcheck?:
    | (Partial<Record<'Interval' | 'Timeout' | 'StartPeriod' | 'StartInterval' | 'Retries', number | undefined>> & {
        readonly Test?: readonly string[] | undefined
      })
    | undefined
}

export interface HealthCheck {
  readonly argv: readonly string[]
  /** Whether the command is the image's. */
  readonly isOfImage: boolean
  /** A check that takes longer has failed. */
  readonly timeoutMs: number
  /** How long the container may take to become healthy. */
  readonly withinMs: number
  /** The time before the next check, in a container that has run for so long. */
  pauseMs(upMs: number): number
}

export interface Lifecycle {
  readonly stopSignal: string
  /** Undefined unless it is declared. */
  readonly stopGraceMs: number | undefined
  readonly health: HealthCheck | undefined
}

const DOCKER = { graceMs: 10_000, intervalMs: 30_000, timeoutMs: 30_000, startIntervalMs: 5000, retries: 3 }
/** Docker would give up sooner after a few quick checks, but the host of a test is often busy. */
const MIN_WITHIN_MS = 60_000

/** The time after which a check with these times has used up its retries. */
export const findHealthWindowMs = (times: HealthTimes): number => {
  const { startPeriodMs = 0, intervalMs = 0, timeoutMs = 0, retries = DOCKER.retries } = times
  return startPeriodMs + (retries + 1) * intervalMs + retries * timeoutMs
}

const toMs = (ns = 0): number => Math.ceil(ns / 1e6)

const findImageCommand = ({ Healthcheck, Shell }: EngineConfig): readonly string[] | undefined => {
  const [kind, ...words] = Healthcheck?.Test ?? []
  if (kind === 'CMD-SHELL') return [...(Shell ?? ['/bin/sh', '-c']), ...words]
  return kind === 'CMD' ? words : undefined
}

const planHealth = (settings: ContainerSettings, image: EngineConfig): HealthCheck | undefined => {
  const argv = settings.health ?? findImageCommand(image)
  if (argv === undefined) return undefined
  const isOfImage = settings.health === undefined
  const [own, given] = [settings.healthTimes ?? {}, image.Healthcheck ?? {}]
  const declaredIntervalMs = settings.healthIntervalMs || own.intervalMs || toMs(given.Interval)
  const startPeriodMs = own.startPeriodMs || toMs(given.StartPeriod)
  const timeoutMs = own.timeoutMs || toMs(given.Timeout)
  const retries = own.retries || given.Retries || DOCKER.retries
  // A check that comes too soon can pass for the temporary server with which PostgreSQL sets itself up. Only a node's
  // own check without an interval does not wait for Docker's 30 s.
  const intervalMs = declaredIntervalMs || (isOfImage ? DOCKER.intervalMs : 0)
  const startIntervalMs =
    own.startIntervalMs || toMs(given.StartInterval) || Math.min(intervalMs, DOCKER.startIntervalMs)
  const windowMs = findHealthWindowMs({
    startPeriodMs,
    timeoutMs,
    retries,
    intervalMs: intervalMs || DOCKER.intervalMs,
  })
  return {
    argv,
    isOfImage,
    timeoutMs: timeoutMs || DOCKER.timeoutMs,
    withinMs: settings.healthyWithinMs ?? Math.max(MIN_WITHIN_MS, windowMs),
    pauseMs: (upMs) => (upMs < startPeriodMs ? startIntervalMs : intervalMs),
  }
}

export const planLifecycle = (spec: Omit<NodeSpec, 'argv'>, config: EngineConfig): Lifecycle => {
  const { settings = {} } = spec
  const { StopSignal, StopTimeout } = config
  return {
    stopSignal: spec.stopSignal || StopSignal || 'SIGTERM',
    // Docker waits for ever if the timeout is negative, which a test cannot.
    stopGraceMs:
      spec.stopGraceMs ?? (typeof StopTimeout === 'number' && StopTimeout >= 0 ? 1000 * StopTimeout : undefined),
    health: planHealth(settings, settings.ignoresImageHealth ? {} : config),
  }
}

/** A declared grace period replaces the usual one, with which faults stop nodes. A plan may ask for any other. */
export const chooseGraceMs = ({ stopGraceMs }: Lifecycle, askedMs: number): number =>
  askedMs === DOCKER.graceMs ? (stopGraceMs ?? askedMs) : askedMs

export const sumDeclaredGraceMs = (nodes: readonly { readonly lifecycle: Lifecycle }[]): number =>
  nodes.reduce((sum, { lifecycle }) => sum + (lifecycle.stopGraceMs ?? 0), 0)

/** @throws EnvironmentError if the container for which another one waits has no check */
export const requireHealthCheck = (name: string, { health }: Lifecycle): HealthCheck => {
  if (health !== undefined) return health
  throw new EnvironmentError(`a service waits until ${name} is healthy, but ${name} has no healthcheck`)
}

/** @param exec runs a command in the container, and rejects if it fails */
export const passesCheck = (
  clock: Clock,
  { argv, timeoutMs }: HealthCheck,
  exec: (argv: readonly string[]) => Promise<unknown>,
): Promise<boolean> =>
  succeeds(
    withDeadline(
      clock,
      timeoutMs,
      () => exec(argv),
      () => new Error('timed out'),
    ),
  )

/**
 * The image's check of a node to which clients connect, if it runs the image's own program. A worker from the same
 * image may never pass that check.
 */
export const findStartCheck = (
  { health }: Lifecycle,
  { settings }: NodeSpec,
  serves: boolean,
): HealthCheck | undefined => (serves && health?.isOfImage && settings?.entryPoint === 'image' ? health : undefined)
