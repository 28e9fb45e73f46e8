/**
 * Creates a run's nodes and helpers concurrently, and starts each one as soon as its dependencies are started, healthy
 * or completed. Spare nodes, which a fault may add later, are created but not started.
 */

import { withMistake } from '../../../checkers/core/mistakes.ts'
import { milliseconds, monotonicMs, realClock, sleep } from '../../base/clock.ts'
import { EnvironmentError, NotReady, UsageError } from '../../base/errors.ts'
import type { NodeSpec, StartsAfter } from '../../plugin/container.ts'
import type { Peer } from '../../plugin/members.ts'
import type { ClusterRequest } from '../cluster.ts'
import { chooseDataFolder } from '../shared/data-folder.ts'
import { callEngine, type Engine } from '../shared/engine/engine.ts'
import type { RunImages } from '../shared/engine/images.ts'
import { passesCheck, planLifecycle, requireHealthCheck } from '../shared/lifecycle.ts'
import { quoteLogs, type StartingNode } from '../shared/ready.ts'
import { chooseDependencyTimeoutMs, Restarts } from '../shared/restarts.ts'
import { execInNode } from './access.ts'
import { inspectNode } from './containers.ts'
import { containerName, createNode, type DockerNode, type NodeRequest } from './node.ts'
import { toStartingNode } from './ready.ts'
import { Uploads } from './uploads.ts'

/** A host of the cluster whose agent may still be starting. */
export interface StartingHost {
  readonly engine: Engine
  readonly agent: NodeRequest['agent']
}

interface NodesRequest extends Pick<NodeRequest, 'subnet' | 'labels' | 'storage'> {
  readonly hostOf: (name: string) => StartingHost
  /** The system's own members, then spare ones, then helpers. */
  readonly peers: readonly Peer[]
  readonly images: RunImages
}

/** A start says what it waits for after this time. */
const SLOW_MS = 5000
const pollMs = 200

interface CreatedNode {
  readonly node: DockerNode
  readonly spec: NodeSpec
}

/** The containers that have been started so far. Any of them may crash while another one waits for a dependency. */
interface StartedNodes {
  readonly nodes: StartingNode[]
  readonly restarts: Restarts
}

export const startNodes = (request: ClusterRequest, parts: NodesRequest): readonly Promise<DockerNode>[] => {
  const { system } = request
  const own = parts.peers.slice(0, system.members(request.nodes).length)
  const helpers = new Set(system.helpers?.map(({ name }) => name))
  const known = [...own, ...parts.peers.filter(({ name }) => helpers.has(name))]
  const started = new Map<string, Promise<CreatedNode>>()
  const running: StartedNodes = { nodes: [], restarts: new Restarts(realClock()) }
  const volumes = new Map<string, Engine>()
  const uploadsTo = shareUploads(request, parts)
  const created = new Map<string, Promise<CreatedNode>>()
  parts.peers.forEach((peer, nth) => {
    const isHelper = helpers.has(peer.name)
    const createOne = async (): Promise<CreatedNode> => {
      const spec = system.spec(peer, known, request.options)
      const { joins } = spec.settings ?? {}
      const { engine, agent } = parts.hostOf(joins ?? peer.name)
      for (const { name } of spec.settings?.volumes ?? []) {
        if ((volumes.get(name) ?? engine) !== engine)
          throw new UsageError(`SCHISM_ENGINES: nodes on two hosts cannot share the volume ${name}`)
        volumes.set(name, engine)
      }
      // An init container or a sidecar joins the network and the volumes of another container, which may come later in
      // this loop.
      if (joins !== undefined) await Promise.resolve().then(() => created.get(joins))
      // Disk faults do not affect helpers, so the agent needs no access to their data.
      const storage = isHelper ? 'plain' : parts.storage
      const uploads = uploadsTo(engine)
      const node = await create(engine, request, {
        ...parts,
        agent,
        storage,
        uploads,
        peer,
        spec,
        nth,
      })
      return { node, spec }
    }
    const start = async (): Promise<CreatedNode> => {
      const { node, spec } = await created.get(peer.name)!
      if (nth < own.length && parts.storage !== 'plain' && node.dataFolder === undefined) {
        const members = await Promise.all(own.map(({ name }) => created.get(name)!))
        if (members.every((one) => one.node.dataFolder === undefined)) refuseDiskFaults(peer.name, request.needs ?? {})
      }
      if ((nth >= own.length && !isHelper) || spec.settings?.schedule) return { node, spec }
      // Another container may still be filling a shared volume.
      if (spec.settings?.volumes?.length) await Promise.all(created.values())
      for (const after of spec.settings?.after ?? [])
        await awaitNode(after, await started.get(after.name)!, running, request)
      await callEngine(`start ${node.name}`, () => node.engine.getContainer(node.container).start())
      running.nodes.push(toStartingNode(node))
      return { node, spec }
    }
    created.set(peer.name, createOne())
    started.set(peer.name, start())
  })
  return [...started.values()].map(async (one) => (await one).node)
}

/**
 * Returns a function that gives each engine one `Uploads`, so that a file is uploaded once for all nodes on that
 * engine.
 */
const shareUploads = ({ runId, progress }: ClusterRequest, { images, labels }: NodesRequest) => {
  const request = {
    name: containerName(runId, 'mounted.files'),
    image: images.agent.name,
    labels,
    progress,
  }
  const known = new Map<Engine, Uploads>()
  return (engine: Engine): Uploads => known.getOrInsertComputed(engine, () => new Uploads(engine, request))
}

const create = async (
  engine: Engine,
  { runId }: ClusterRequest,
  parts: NodesRequest & Pick<NodeRequest, 'agent' | 'uploads' | 'peer' | 'spec'> & { readonly nth: number },
): Promise<DockerNode> => {
  const { peer, spec, nth, images, subnet } = parts
  const image = images.of(peer)
  const { Config } = await callEngine(`inspect ${image.id}`, () => engine.getImage(image.id).inspect())
  const dataFolder = chooseDataFolder(spec, Config.Volumes)
  return createNode(engine, {
    ...parts,
    runId,
    spec: dataFolder === undefined ? spec : { ...spec, dataFolder },
    image: image.id,
    lifecycle: planLifecycle(spec, Config),
    agentImage: images.agent.name,
    addresses: subnet.addresses(nth),
  })
}

/** Rejects the run's disk faults, which would test nothing if no node has a data folder. */
const refuseDiskFaults = (name: string, needs: NonNullable<ClusterRequest['needs']>): never => {
  const disks = ['files', 'volume', 'disk-rate']
  const fault = Object.keys(needs).find((one) => needs[one]!.some((need) => disks.includes(need)))
  throw withMistake(
    new EnvironmentError(`fault ${fault}: ${name} has no data folder: no volume is its own`),
    'no-data-folder',
  )
}

/** Waits until a dependency is started, healthy or completed, as `until` specifies. */
const awaitNode = async (
  { name, until }: StartsAfter,
  { node }: CreatedNode,
  { nodes, restarts }: StartedNodes,
  { signal, progress }: ClusterRequest,
): Promise<void> => {
  if (until === 'started') return
  const begun = monotonicMs()
  const timeoutMs = chooseDependencyTimeoutMs(until, node.lifecycle)
  const health = until === 'healthy' ? requireHealthCheck(name, node.lifecycle) : undefined
  let checkAt = begun + (health?.pauseMs(0) ?? 0)
  let hasTold = false
  for (;;) {
    signal.throwIfAborted()
    await restarts.restartExited(nodes)
    // Decide before the inspection, because another waiting node may use up the last restart in the meantime.
    const [afterSuccess, afterFailure] = [0, 1].map((code) => restarts.willRestart(toStartingNode(node), code))
    const { State } = await inspectNode(node)
    const hasEnded = State.Status === 'exited' && !(State.ExitCode === 0 ? afterSuccess : afterFailure)
    if (until === 'completed' && State.Status === 'exited' && State.ExitCode === 0) return
    const isLate = monotonicMs() - begun > timeoutMs
    if (hasEnded || isLate) {
      const what = isLate ? `is not ${until} after ${timeoutMs / 1000} s` : `ended with exit code ${State.ExitCode}`
      const reason = `${name} ${what}`
      throw new NotReady(reason, reason, await quoteLogs([toStartingNode(node)]))
    }
    if (health && State.Status === 'running' && monotonicMs() >= checkAt) {
      if (await passesCheck(realClock(), health, (argv) => execInNode(node, argv))) return
      checkAt = monotonicMs() + health.pauseMs(monotonicMs() - begun)
    }
    if (!hasTold && monotonicMs() - begun > SLOW_MS) {
      hasTold = true
      progress(`waiting: ${name} is not ${until} yet`)
    }
    await sleep(realClock(), milliseconds(pollMs), signal)
  }
}
