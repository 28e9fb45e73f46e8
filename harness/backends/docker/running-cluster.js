/** Assembles the `RunningCluster`, with all its capabilities, from containers that have started. */
import { milliseconds, monotonicMs, realClock, sleep, wallTime } from '../../base/clock.ts';
import { EnvironmentError } from '../../base/errors.ts';
import { findNode } from '../cluster.ts';
import { clusterMembership, restrictToMembers } from '../shared/membership.ts';
import { createTcpMessages } from '../shared/node/messages.ts';
import { ContactedNodeTracker } from '../shared/ready.ts';
import { createContainerAccess, execInNode } from './access.ts';
import { ContainerAssertions } from './assertions.ts';
import { createNodeClocks } from './clocks/clocks.ts';
import { EngineContact } from './contact.ts';
import { inspectNode } from './containers.ts';
import { createNodeDisks } from './disks/disks.ts';
import { syncVolumes } from './disks/storage.ts';
import { ExitWatcher } from './exits.ts';
import { createNodeLogs } from './follow.ts';
import { joinClocks, joinDisks, joinProcesses, joinResources } from './join-hosts.ts';
import { readOutput, saveLogs } from './logs.ts';
import { createNodeNetwork } from './network.ts';
import { containerName, writeFiles } from './node.ts';
import { isPodman } from './podman.ts';
import { createNodeProcesses } from './processes.ts';
import { awaitReady } from './ready.ts';
import { createNodeResources } from './resources.ts';
import { createNodeTraffic } from './traffic/traffic.ts';
import { closeForwardsOnStop } from './tunnel/processes.ts';
import { createNodeVersions } from './versions.ts';
/** The timeout for asking the system for its leaders. */
const primariesTimeoutMs = 2000;
/** Creates one capability per host, for the nodes on that host. */
const onHosts = (hosts, nodes, make) => hosts.map(({ engine, agent }) => {
    const hostNodes = nodes.filter((node) => node.engine === engine);
    return { names: hostNodes.map(({ name }) => name), capability: make(engine, agent, hostNodes) };
});
export const assembleRunningCluster = (parts) => {
    const { hosts, peers, helpers, facts, request, host, tunnel } = parts;
    const { system, systemName } = request;
    const own = system.members(request.nodes).length;
    const nodes = parts.nodes.slice(0, own);
    const outside = new Set(parts.nodes.slice(own).map(({ name }) => name));
    const joined = new Set();
    const exits = new ExitWatcher();
    const assertions = request.hasAssertions ? new ContainerAssertions(parts.nodes) : undefined;
    const processes = restrictToMembers(createProcesses(parts, exits, assertions), outside, system);
    const containers = [...parts.nodes, ...helpers];
    const ends = [...nodes, ...helpers];
    const members = ends.map(({ networkPid: pid, ...node }) => ({ ...node, pid }));
    const agentOf = ({ name }) => hosts.find(({ engine }) => engine === findNode(ends, name).engine).agent;
    const clocks = createClocks(parts, nodes, () => running);
    let synced;
    let begun;
    const contact = new EngineContact(hosts, tunnel);
    const askedNodes = new ContactedNodeTracker();
    const running = {
        nodes: peers.slice(0, own).map((peer) => askedNodes.watch(peer)),
        helpers: parts.helperPeers.map((peer) => askedNodes.watch(peer)),
        ...(system.spareDisks === undefined ? {} : { spareDisks: system.spareDisks }),
        facts,
        contact,
        ...(tunnel && { tunnel }),
        access: createAccess(parts, nodes),
        network: createNodeNetwork(agentOf, { members, host, tunnel }),
        traffic: createNodeTraffic(agentOf, { members, host, tunnel }),
        processes,
        clocks: joinClocks(clocks),
        disks: joinDisks(onHosts(hosts, nodes, (_, agent, hostNodes) => createNodeDisks(agent, hostNodes))),
        resources: joinResources(onHosts(hosts, nodes, createNodeResources)),
        logs: createNodeLogs(nodes),
        messages: createTcpMessages(peers),
        ...createMembership(parts, own, processes, outside, joined),
        ...(system.upgrades && { versions: createNodeVersions(system.upgrades, parts, () => running) }),
        uptimeMs: monotonicMs,
        sleep: (ms, signal) => sleep(realClock(), milliseconds(ms), signal),
        exec: async (node, argv) => execInNode(findNode(containers, node), argv),
        argv: async (name) => readArgv(findNode(containers, name)),
        primaries: () => askPrimaries(request, running),
        awaitReady: async (deadlineMs, signal) => {
            const ask = (either) => system.ready(running, either);
            const isStart = synced === undefined;
            await awaitReady({ systemName, nodes, helpers, isStart, askedNodes, deadlineMs, signal, ask });
            // Sync the disks once after the first start, so that a power failure cannot lose the files written during setup.
            synced ??= syncAllVolumes(parts);
            await synced;
        },
        ...createOutputReaders(nodes, exits),
        readLoad: async () => Math.max(...(await Promise.all(hosts.map(readLoad)))),
        saveLogs: (folder) => contact.unlessEngineIsGone(() => saveLogs(containers, folder, begun)),
        ...(canReset(request)
            ? {
                reset: async () => {
                    const names = nodes.map(({ name }) => name);
                    if (joined.size > 0)
                        throw new EnvironmentError('the members have changed');
                    await processes.kill(names);
                    await processes.wipe(names);
                    await assertions?.clear();
                    for (const name of names)
                        outside.delete(name);
                    synced = undefined;
                    begun = wallTime();
                    await processes.start(names);
                },
            }
            : {}),
        ...createTeardown(parts, nodes, clocks, contact),
    };
    return assertions?.attach(running) ?? running;
};
const createClocks = ({ hosts, request }, nodes, cluster) => {
    const ask = async (node, signal) => request.system.wallTime?.(findNode(cluster().nodes, node), cluster(), signal);
    return onHosts(hosts, nodes, (_, agent, hostNodes) => createNodeClocks({ agent, nodes: hostNodes, ask, warn: request.progress }));
};
const canReset = ({ system, needs = {} }) => system.hasAllInDataFolder === true &&
    !Object.values(needs)
        .flat()
        .some((need) => need === 'membership' || need === 'versions');
const createAccess = ({ hosts, helpers, peers, request, tunnel }, nodes) => createContainerAccess({
    hosts,
    nodes: [...nodes, ...helpers],
    members: peers.filter(({ name }) => nodes.some((node) => node.name === name)),
    request,
    tunnel,
});
/** Implements `keep` and `down`, the two ways to finish with a cluster. Both close all connections to it. */
const createTeardown = ({ hosts, peers, request, markAsKept, remove, tunnel }, nodes, clocks, contact) => {
    const disconnect = () => {
        contact.close();
        tunnel?.close();
        for (const { capability } of clocks)
            capability.close();
        for (const { agent } of hosts)
            agent.close();
    };
    return {
        keep: async () => {
            await markAsKept();
            disconnect();
            const program = (await isPodman(hosts[0].engine)) ? 'podman' : 'docker';
            return nodes.map(({ name }) => ({
                node: name,
                address: findNode(peers, name).address,
                shell: `${program} exec -it ${containerName(request.runId, name)} sh`,
            }));
        },
        down: async () => {
            disconnect();
            await contact.unlessEngineIsGone(remove);
        },
    };
};
const createProcesses = ({ hosts, nodes, tunnel }, exits, assertions) => {
    const processes = closeForwardsOnStop(joinProcesses(onHosts(hosts, nodes, (engine, agent, hostNodes) => createNodeProcesses(engine, agent, hostNodes, exits))), nodes, tunnel);
    return assertions?.readBeforeStart(processes) ?? processes;
};
const createOutputReaders = (nodes, exits) => ({
    watchNodes: (observe) => exits.begin(nodes, observe),
    readOutput: (name) => {
        const node = findNode(nodes, name);
        return readOutput(node, exits.findLastStart(node));
    },
});
/** Returns the load average per core of the agent's host. /proc shows the whole machine, even inside a container. */
const readLoad = async ({ agent }) => {
    const text = await agent.run(['cat', '/proc/loadavg', '/proc/stat']);
    return Number.parseFloat(text) / (text.match(/^cpu\d/gm)?.length ?? 1);
};
const readArgv = async (node) => {
    const { Path, Args } = await inspectNode(node);
    return [Path, ...Args];
};
const askPrimaries = async ({ system }, cluster) => {
    try {
        return (await system.primaries?.(cluster, AbortSignal.timeout(primariesTimeoutMs))) ?? [];
    }
    catch {
        // Errors are normal during a fault, and mean that no leader is known.
        return [];
    }
};
const syncAllVolumes = ({ hosts, nodes }) => Promise.all(hosts.map(({ engine, agent }) => syncVolumes(agent, nodes.filter((node) => node.engine === engine))));
/** Creates the `membership` capability, if the system can add and remove nodes. */
const createMembership = ({ nodes, peers, request }, own, processes, outside, joined) => {
    const protocol = request.system.membership;
    if (protocol === undefined)
        return {};
    return {
        membership: clusterMembership({
            protocol,
            own: peers.slice(0, own),
            spare: peers.slice(own),
            outside,
            processes,
            write: (name, files) => {
                joined.add(name);
                return writeFiles(findNode(nodes, name), files);
            },
            messages: createTcpMessages(peers),
            clock: realClock(),
        }),
    };
};
