/** Follows what code the nodes of one run execute (`RunControls.onCode`). */
import { basename } from 'node:path'
import { milliseconds, sleep } from '../../../base/clock.ts'
import { succeeds } from '../../../base/promises.ts'
import type { RunningCluster } from '../../cluster.ts'
import type { ExecutedCodeInfo, RunControls } from '../../controls.ts'
import type { Scheduler } from '../../shared/simulated/scheduler.ts'
import type { Supervisor } from '../supervisor.ts'
import type { GoFunction } from './go.ts'
import { REPORT_PERIOD_MS, readNodeCoverage } from './node-coverage.ts'
import { findPlaceTable } from './place-tables.ts'
import { isInterpreterOrVm, isNodeJsBinary, isSystemProgram } from './programs.ts'

export interface WatchedNode {
  readonly name: string
  /** Whether the node may run programs that the user has written. */
  readonly isOwn: boolean
  /** Its root folder, as a path in the sandbox. */
  readonly root: string
}

export class ExecutedCodeTracker {
  private readonly threaded = new Map<string, boolean>()
  /** For each table, the places that a thread has reached. */
  private readonly reached = new Map<number, number[]>()
  private hasNode = false
  private nodeFunctions: readonly (readonly [string, boolean])[] = []
  private nodes: readonly WatchedNode[] = []
  /** Whether the user's own nodes must load the script of `node-coverage.ts`. */
  readonly coversNode: boolean

  constructor(
    private readonly supervisor: Supervisor,
    private readonly clock: Scheduler,
    private readonly controls: Pick<RunControls, 'onCode' | 'coversNode'>,
  ) {
    this.coversNode = controls.coversNode === true
  }

  /** Does nothing unless the controls ask for the result. @param nodes in the order of their indexes */
  watch(nodes: readonly WatchedNode[]): void {
    const { supervisor, reached } = this
    if (this.controls.onCode === undefined) return
    this.nodes = nodes
    for (const [node, { isOwn }] of nodes.entries()) supervisor.send('watch_code', { node, hasCoverage: isOwn })
    supervisor.listen('threaded', ({ node, path }) => this.noteThreads(nodes[node]!, path))
    supervisor.listen('covered', ({ table }) => reached.set(table, reached.get(table) ?? []))
    supervisor.listen('reached', ({ table, place }) => reached.get(table)?.push(place))
  }

  /** Returns a cluster that reports the result before it is removed. */
  attach(cluster: RunningCluster): RunningCluster {
    const down = async (): Promise<void> => {
      if (this.coversNode) await succeeds(this.readNodeReports())
      this.controls.onCode?.(this.summarize())
      await cluster.down()
    }
    return { ...cluster, down }
  }

  private noteThreads({ name, isOwn }: WatchedNode, path: string): void {
    this.hasNode ||= isOwn && isNodeJsBinary(path)
    if (isInterpreterOrVm(path)) return
    this.threaded.set(name, this.threaded.get(name) || (isOwn && !isSystemProgram(path)))
  }

  private async readNodeReports(): Promise<void> {
    const { supervisor, clock } = this
    // Waits until the coverage script in each node has reported the code that the final reads ran.
    await clock.run(sleep(clock, milliseconds(2 * REPORT_PERIOD_MS)))
    const roots = [...new Set(this.nodes.map(({ root }) => root))]
    const read = () => roots.flatMap((root) => readNodeCoverage(supervisor.toHostPath(root)))
    await supervisor.readFiles('coverage', read, (functions) => (this.nodeFunctions = functions))
  }

  private summarize(): ExecutedCodeInfo {
    // Nodes may share code, and a generic function has one copy for each type.
    const functions = new Map<string, boolean>()
    for (const [name, isReached] of [...this.listGoFunctions(), ...this.nodeFunctions])
      functions.set(name, functions.get(name) || isReached)
    return {
      threaded: [...this.threaded].map(([node, isOwn]) => ({ node, isOwn })),
      hasNode: this.hasNode,
      functions: Object.fromEntries(functions),
    }
  }

  private listGoFunctions(): readonly (readonly [string, boolean])[] {
    return [...this.reached].flatMap(([id, places]) => {
      const table = findPlaceTable(id)
      const owners = new Set(places.map((place) => table?.owners[place]))
      const functions = (table?.list.functions ?? []) as readonly GoFunction[]
      return functions.map(
        ({ file, line, name }, index) =>
          [`${basename(file)}:${line} ${name.replace(/\[.*\]/, '')}`, owners.has(index)] as const,
      )
    })
  }
}
