/** The properties of each backend: whether its runs are deterministic, what they cost, and its defaults. */
import { availableParallelism } from 'node:os';
const MINUTE_MS = 60000;
const docker = {
    label: 'containers',
    isDeterministic: false,
    isInMemory: false,
    cost: { overheadMs: 20000, speed: 1 },
    deadline: { overheadMs: 30 * MINUTE_MS, speed: 1 / 2 },
    hunt: { budgetMs: 10 * MINUTE_MS, shrinkMs: 5 * MINUTE_MS, timeLimitS: 20 },
};
const programs = {
    label: 'programs',
    isDeterministic: false,
    isInMemory: false,
    cost: { overheadMs: 5000, speed: 1 },
    deadline: { overheadMs: 5 * MINUTE_MS, speed: 1 / 2 },
    hunt: { budgetMs: 5 * MINUTE_MS, shrinkMs: 2 * MINUTE_MS, timeLimitS: 20 },
};
export const backends = {
    docker,
    sim: {
        label: 'simulations',
        isDeterministic: true,
        isInMemory: true,
        cost: { overheadMs: 500, speed: 20 },
        deadline: { overheadMs: 2 * MINUTE_MS, speed: 1 / 2 },
        hunt: { budgetMs: MINUTE_MS, shrinkMs: MINUTE_MS, timeLimitS: 10 },
    },
    vm: {
        label: 'the deterministic machine',
        isDeterministic: true,
        isInMemory: false,
        cost: { overheadMs: 90000, speed: 0.2 },
        deadline: { overheadMs: 45 * MINUTE_MS, speed: 1 / 60 },
        hunt: { budgetMs: 30 * MINUTE_MS, shrinkMs: 15 * MINUTE_MS, timeLimitS: 8 },
        // The virtual machine has one slow processor, and each of its seconds takes several seconds on the host.
        defaults: { rate: 40, timeLimitS: 10 },
        maxRate: 50,
    },
    lockstep: {
        label: 'processes on virtual time',
        isDeterministic: true,
        isInMemory: false,
        cost: { overheadMs: 1000, speed: 5 },
        deadline: { overheadMs: 10 * MINUTE_MS, speed: 1 / 30 },
        hunt: { budgetMs: 2 * MINUTE_MS, shrinkMs: 2 * MINUTE_MS, timeLimitS: 20 },
        // Each operation stops a server about a hundred times, so a busy cluster is slower than real time.
        serverDefaults: { rate: 50 },
    },
    programs,
    hosts: { ...docker, label: 'tests of hosts', cost: programs.cost },
};
/** The default number of concurrent runs. A real-time run gets the host to itself. */
export const defaultConcurrency = (cluster) => backends[cluster].isDeterministic ? availableParallelism() : 1;
/** The usual duration of a run, or the time after which it counts as stuck; ms. */
export const estimateMs = ({ cluster, timeLimitS }, kind = 'cost') => {
    const { overheadMs, speed } = backends[cluster][kind];
    return overheadMs + (timeLimitS * 1000) / speed;
};
