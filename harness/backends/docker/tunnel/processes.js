import { findNode } from '../../cluster.ts';
export const closeForwardsOnStop = (processes, nodes, tunnel) => {
    if (tunnel === undefined)
        return processes;
    const addressesOf = (names) => names.map((name) => findNode(nodes, name).addresses.ipv4);
    return {
        ...processes,
        kill: async (names) => tunnel.whileEnding(addressesOf(names), () => processes.kill(names)),
        terminate: async (names, graceMs) => tunnel.whileEnding(addressesOf(names), () => processes.terminate(names, graceMs)),
    };
};
