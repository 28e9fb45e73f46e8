/** For tests only: a container cluster shared by all tests in a `describe` block. */
import { afterAll, beforeAll } from 'vitest'
import type { RunningCluster } from '../backends/cluster.ts'
import { dockerCluster } from '../backends/docker/docker.ts'
import { collectDefaults } from '../base/define.ts'
import type { OptionValues } from '../plugin/options.ts'
import type { System } from '../plugin/system.ts'

const READY_MS = 60_000
const never = new AbortController().signal

interface SharedClusterOptions {
  readonly name: string
  readonly system: System
  readonly nodes: number
  /** Overrides for the system's default options. */
  readonly options?: OptionValues
}

export interface SharedCluster {
  readonly options: OptionValues
  /** The running cluster. Reading this property before the first test of the block throws. */
  readonly cluster: RunningCluster
  /** Registers a resource to be closed after the last test of the block. */
  closeLater<T extends { close(): unknown }>(opened: T): T
}

/** Call this inside a `describe`. The cluster is ready before the first test and torn down after the last. */
export const sharedCluster = ({ name, system, nodes, options = {} }: SharedClusterOptions): SharedCluster => {
  const values = { ...collectDefaults(system.options), ...options }
  let running: RunningCluster | undefined
  const open: { close(): unknown }[] = []
  beforeAll(async () => {
    running = await dockerCluster.up({
      runId: `${name}-${process.pid}`,
      systemName: name,
      system,
      nodes,
      options: values,
      progress: () => {},
      signal: never,
    })
    await running.awaitReady(READY_MS, never)
  })
  afterAll(async () => {
    await Promise.all(open.map((opened) => opened.close()))
    await running?.down()
  })
  return {
    options: values,
    get cluster() {
      if (running === undefined) throw new Error('the cluster is not up yet')
      return running
    },
    closeLater(opened) {
      open.push(opened)
      return opened
    },
  }
}
