/** Combines the capabilities of several hosts into one for the whole cluster, by routing each call to the right hosts. */
import { settleAll } from '../../base/promises.ts';
const joinHosts = (routes) => (hosts) => {
    if (hosts.length === 1)
        return hosts[0].capability;
    // An unknown node name goes to the first host, which then reports the error.
    const hostOf = (name) => hosts.find(({ names }) => names.includes(`${name}`)) ?? hosts[0];
    const joined = Object.entries(routes).map(([method, route]) => {
        const call = ({ capability }, ...args) => capability[method](...args);
        const routed = async (first, ...rest) => {
            if (route === 'node')
                return call(hostOf(first), first, ...rest);
            const calls = hosts.flatMap((host) => {
                if (route === 'all')
                    return [call(host, first, ...rest)];
                const own = Array.isArray(first)
                    ? first.filter((name) => hostOf(name) === host)
                    : Object.fromEntries(Object.entries(first).filter(([name]) => hostOf(name) === host));
                return route === 'nodes' && own.length === 0 ? [] : [call(host, own, ...rest)];
            });
            const results = await settleAll(calls);
            return results.every(Array.isArray) ? results.flat() : Object.assign({}, ...results);
        };
        return [method, routed];
    });
    return Object.fromEntries(joined);
};
export const joinClocks = joinHosts({
    set: 'setting',
    clear: 'all',
    read: 'setting',
    ask: 'node',
});
export const joinResources = joinHosts({
    limitCpu: 'setting',
    limitMemory: 'setting',
    exhaustMemory: 'nodes',
    limitFds: 'nodes',
    cpu: 'node',
    memory: 'node',
    wasOutOfMemory: 'node',
    fds: 'node',
    liftCpu: 'all',
    liftMemory: 'all',
    liftFds: 'all',
});
export const joinDisks = joinHosts({
    list: 'node',
    read: 'node',
    write: 'node',
    truncate: 'node',
    snapshot: 'node',
    restore: 'node',
    changes: 'node',
    probe: 'node',
    writeRate: 'node',
    loseUnsynced: 'nodes',
    fail: 'nodes',
    repair: 'nodes',
    stall: 'nodes',
    fill: 'nodes',
    throttle: 'nodes',
    damaged: 'all',
    release: 'all',
    empty: 'all',
    unthrottle: 'all',
});
/** PIDs can collide across hosts. Linux PIDs are below this number, so the higher digits can encode the host. */
const PIDS = 10000000;
export const joinProcesses = (hosts) => {
    const numbered = hosts.map(({ names, capability }, nth) => ({
        names,
        capability: {
            ...capability,
            list: async (name) => (await capability.list(name)).map((one) => ({ ...one, pid: one.pid + nth * PIDS })),
            signal: (pids, signal) => capability.signal(pids.filter((pid) => Math.floor(pid / PIDS) === nth).map((pid) => pid % PIDS), signal),
        },
    }));
    return joinHosts({
        kill: 'nodes',
        terminate: 'nodes',
        start: 'nodes',
        pause: 'nodes',
        resume: 'nodes',
        wipe: 'nodes',
        state: 'node',
        list: 'node',
        isWiped: 'node',
        signal: 'all',
    })(numbered);
};
