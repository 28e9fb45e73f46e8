/**
 * Reads the records of Antithesis' SDKs out of containers. The engine can copy a file even after its node was killed.
 */
import { pipeline } from 'node:stream/promises'
import { extract } from 'tar-stream'
import { messageOf } from '../../base/errors.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import { findNode, type RunningCluster } from '../cluster.ts'
import { AssertionLog } from '../shared/assertions/log.ts'
import { EMPTY_SDK_FILE, SdkRecords } from '../shared/assertions/sdk-records.ts'
import { callEngine } from '../shared/engine/engine.ts'
import { inspectNode } from './containers.ts'
import { copyTextFiles, type DockerNode } from './node.ts'

export class ContainerAssertions {
  private readonly log = new AssertionLog()
  /** The nodes that have the file. It is known only once the engine has been asked for it. */
  private readonly withFile = new Set<DockerNode>()

  constructor(
    private readonly nodes: readonly DockerNode[],
    private readonly file: string,
  ) {}

  /** Reads the file of a stopped node before it starts again, because its SDK may then empty the file. */
  readBeforeStart(processes: Processes): Processes {
    const readIfStopped = async (node: DockerNode): Promise<void> => {
      if (!(await inspectNode(node)).State.Running) await this.read(node, node.container)
    }
    return {
      ...processes,
      start: async (names) => {
        await Promise.all(names.map((name) => readIfStopped(findNode(this.nodes, name))))
        await processes.start(names)
      },
    }
  }

  /** Forgets the last run. Call it while the nodes are stopped. */
  async clear(): Promise<void> {
    await Promise.all(this.nodes.map((node) => this.read(node, node.container)))
    await Promise.all(
      [...this.withFile].map(({ engine, container, name }) =>
        callEngine(`write into ${name}`, () =>
          copyTextFiles(engine.getContainer(container), [{ ...EMPTY_SDK_FILE, to: this.file }]),
        ),
      ),
    )
    this.log.clear()
  }

  attach(cluster: RunningCluster): RunningCluster {
    return this.log.attach(cluster, async () => {
      const readAll = async (node: DockerNode): Promise<void> => {
        for (const container of [...node.earlier, node.container]) await this.read(node, container)
      }
      await Promise.all(this.nodes.map(readAll))
    })
  }

  private async read(node: DockerNode, container: string): Promise<void> {
    const records = new SdkRecords(this.log, node.name)
    try {
      const archive = await callEngine(
        `copy ${this.file}`,
        () => node.engine.getContainer(container).getArchive({ path: this.file }),
        [404],
      )
      if (archive === undefined) return
      this.withFile.add(node)
      const entries = extract()
      const parse = async (): Promise<void> => {
        for await (const entry of entries) {
          if (entry.header.type !== 'file') throw new Error(`${this.file} is not a regular file`)
          for await (const piece of entry) records.add(piece as Buffer)
        }
      }
      await Promise.all([pipeline(archive, entries as unknown as NodeJS.WritableStream), parse()])
      records.endLine()
    } catch (error) {
      this.log.noteUnread(node.name, messageOf(error))
    }
  }
}
