/** Lets the system create what one run needs, between its start and the first operation. */

import { findSetupMistake, pickMistake, withMistake } from '../../checkers/core/mistakes.ts'
import { backendTraits } from '../../results/contracts/backends.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import type { ClusterRequest } from '../backends/cluster.ts'
import { listServingNodes, type RunningCluster } from '../backends/cluster.ts'
import { listRequiredAbilities } from '../backends/needs.ts'
import { EnvironmentError, messageOf, UsageError } from '../base/errors.ts'
import { readDeclaredOptions } from '../base/options.ts'
import { random } from '../base/random.ts'
import type { Recorder } from '../base/recorder.ts'
import { addSecret } from '../base/secrets.ts'
import { listTokens } from '../base/value-masker.ts'
import type { Setup } from '../plugin/client.ts'
import type { DataType } from '../plugin/data-types.ts'
import type { Fault } from '../plugin/fault.ts'
import type { System } from '../plugin/system.ts'
import type { RunContext } from './context.ts'

/** The part of the context that all clients of a run share. */
export const describeClientContext = (
  cluster: RunningCluster,
  system: System,
  run: RunRecord,
  setup: Setup | undefined,
) => ({
  cluster,
  options: readDeclaredOptions(system, run.options),
  timeoutMs: run.operationTimeoutMs,
  ...(setup && { setup: setup.state }),
})

const SETUP_RECORD_MS = 120_000
const POLL_MS = 500

/** As at Antithesis, no command of a test template runs until a program says that the system is ready. */
const awaitSetupRecord = async (cluster: RunningCluster, signal: AbortSignal): Promise<void> => {
  const deadline = cluster.uptimeMs() + SETUP_RECORD_MS
  while ((await cluster.isSetUp?.()) === false) {
    if (cluster.uptimeMs() > deadline)
      throw new Error(
        `no program said within ${SETUP_RECORD_MS / 1000} s that the system is ready. Call setup_complete of an SDK, or append ` +
          '{"antithesis_setup":{"status":"complete"}} to $ANTITHESIS_OUTPUT_DIR/sdk.jsonl',
      )
    await cluster.sleep(POLL_MS, signal)
    signal.throwIfAborted()
  }
}

export const setUpSystem = async (
  cluster: RunningCluster,
  system: System,
  run: RunRecord,
  dataType: DataType,
  signal: AbortSignal,
): Promise<Setup | undefined> => {
  if (system.setUp === undefined) return undefined
  const shared = describeClientContext(cluster, system, run, undefined)
  const contexts = listServingNodes(cluster).map((node) => ({ ...shared, node }))
  const { visit } = run.options
  const request = { contexts, dataType, seed: random(run.seed).fork('setup').seed, ...(visit && { visit }) }
  try {
    if (system.runsTestTemplate) await awaitSetupRecord(cluster, signal)
    const setup = await (cluster.setUp ?? system.setUp)(request, signal)
    // The answer to a login is not in the history, but later answers and the logs may repeat its token.
    for (const token of listTokens(setup?.state)) addSecret(token)
    return setup
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof UsageError) throw error
    const { mistake = findSetupMistake(messageOf(error)) } = pickMistake(error)
    throw withMistake(new EnvironmentError(`setting up ${run.system} failed: ${messageOf(error)}`), mistake)
  }
}

export const recordSetup = (recorder: Recorder, setup: Setup | undefined, system: System): void => {
  const { omitted: parts = [], leftOut: { services = [], settings = [] } = {} } = system
  if (setup) recorder.recordObservation({ kind: 'setup', definitions: setup.definitions })
  if (parts.length > 0) recorder.recordObservation({ kind: 'omitted', parts })
  if (services.length > 0) recorder.recordObservation({ kind: 'left-out', excuse: 'left-out-service', parts: services })
  if (settings.length > 0) recorder.recordObservation({ kind: 'left-out', excuse: 'left-out-setting', parts: settings })
}

/** Describes the cluster that a run needs. */
export const toClusterRequest = (
  { run, printLine, signal }: RunContext,
  system: System,
  faults: ReadonlyMap<string, Fault>,
): ClusterRequest => ({
  runId: run.id,
  systemName: run.system,
  system,
  nodes: run.nodes,
  options: readDeclaredOptions(system, run.options),
  needs: listRequiredAbilities(run.schedule, faults),
  hasAssertions: run.assertions === 'on',
  progress: printLine,
  signal,
  version: run.systemVersion,
  ...(run.image === undefined ? {} : { image: run.image }),
})

/** A line of progress begins with the real time, so a duration on another clock says so. */
export const describeStart = ({ backend }: RunRecord, tookNs: number): string => {
  const clocks = backendTraits[backend].isDeterministic ? ' of virtual time; the times on the left are real' : ''
  return `cluster ready in ${(tookNs / 1e9).toFixed(1)} s${clocks}`
}
