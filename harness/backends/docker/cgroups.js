/** The files whose content shows that a controller is available: first for cgroup v1, then for v2. */
const files = [
    'freezer/freezer.state',
    'cpu/cpu.cfs_quota_us',
    'memory/memory.limit_in_bytes',
    'blkio/blkio.throttle.io_serviced',
    'unified/cgroup.freeze',
    'unified/cpu.max',
    'unified/memory.max',
    'unified/cgroup.controllers',
];
const controllerPatterns = {
    freezer: /^(freezer|unified cgroup\.freeze) /m,
    cpu: /^(cpu|unified cpu\.max) /m,
    memory: /^(memory|unified memory\.max) /m,
    io: /^(blkio |unified cgroup\.controllers .*\bio\b)/m,
};
/** Whether the cgroup files show that a controller is available. @param readings lines `CONTROLLER FILE LINE` */
export const showsController = (readings, controller) => controllerPatterns[controller].test(readings);
const known = new WeakMap();
export const hasController = async (agent, controller) => {
    if (!known.has(agent))
        known.set(agent, await agent.readGroups('self', files));
    return showsController(known.get(agent), controller);
};
