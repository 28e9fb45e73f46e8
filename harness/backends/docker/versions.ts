/** Changes a node's version by replacing its container with one from another image. Data and addresses are kept. */
import type { Versions } from '../../plugin/capabilities/versions.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { Peer } from '../../plugin/members.ts'
import type { Upgrades } from '../../plugin/system.ts'
import { type ClusterRequest, findNode } from '../cluster.ts'
import type { RunImages } from '../shared/engine/images.ts'
import { createRunLabels } from '../shared/engine/labels.ts'
import { type DockerNode, replaceContainer } from './node.ts'

/** How long a node may take to become ready after a version change, unless the system sets `readyMs`. */
const READY_MS = 20_000

interface VersionsParts {
  readonly images: RunImages
  readonly nodes: readonly DockerNode[]
  readonly peers: readonly Peer[]
  readonly helperPeers: readonly Peer[]
  readonly request: ClusterRequest
}

export const createNodeVersions = (
  { steps, finish }: Upgrades,
  { images, nodes, peers, helperPeers, request }: VersionsParts,
  cluster: () => Cluster,
): Versions => {
  const { runId, system, options } = request
  const own = peers.slice(0, system.members(request.nodes).length)
  const running = new Map(peers.map(({ name, version }) => [name, version ?? system.version]))
  return {
    steps,
    readyMs: system.readyMs ?? READY_MS,
    of: (name) => running.get(name)!,
    change: async (name, version) => {
      const peer = { ...findNode(peers, name), version }
      const node = findNode(nodes, name)
      await replaceContainer(node, {
        runId,
        peer,
        spec: system.spec(peer, [...own, ...helperPeers], options),
        image: images.ofVersion(version).id,
        agentImage: images.agent.name,
        labels: createRunLabels(runId),
        uploads: node.uploads!,
      })
      running.set(name, version)
    },
    finish: async () => finish?.(cluster()),
  }
}
