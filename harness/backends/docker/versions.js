import { findNode } from '../cluster.ts';
import { createRunLabels } from '../shared/engine/labels.ts';
import { replaceContainer } from './node.ts';
/** How long a node may take to become ready after a version change, unless the system sets `readyMs`. */
const READY_MS = 20000;
export const createNodeVersions = ({ steps, finish }, { images, nodes, peers, helperPeers, request }, cluster) => {
    const { runId, system, options } = request;
    const own = peers.slice(0, system.members(request.nodes).length);
    const running = new Map(peers.map(({ name, version }) => [name, version ?? system.version]));
    return {
        steps,
        readyMs: system.readyMs ?? READY_MS,
        of: (name) => running.get(name),
        change: async (name, version) => {
            const peer = { ...findNode(peers, name), version };
            const node = findNode(nodes, name);
            await replaceContainer(node, {
                runId,
                peer,
                spec: system.spec(peer, [...own, ...helperPeers], options),
                image: images.ofVersion(version).id,
                agentImage: images.agent.name,
                labels: createRunLabels(runId),
                uploads: node.uploads,
            });
            running.set(name, version);
        },
        finish: async () => finish?.(cluster()),
    };
};
