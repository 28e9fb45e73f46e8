/**
 * The simulated cluster: the programs of a reference system with their network, disks and clocks, all in this process,
 * on virtual time and with random numbers from one seed. The same seed and code give the same run, event for event.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { milliseconds, seconds, sleep } from '../../base/clock.ts';
import { EnvironmentError, messageOf, NotReady } from '../../base/errors.ts';
import { random } from '../../base/random.ts';
import { AssertionLog } from '../shared/assertions/log.ts';
import { SimulatedAssertions } from '../shared/assertions/simulated.ts';
import { clusterMembership, restrictToMembers } from '../shared/membership.ts';
import { MessageLog } from '../shared/message-log.ts';
import { MessageWatch } from '../shared/message-watch.ts';
import { SimClients } from '../shared/simulated/clients.ts';
import { SimNetwork } from '../shared/simulated/network.ts';
import { Scheduler } from '../shared/simulated/scheduler.ts';
import { createSimClocks, createSimLinks, createSimProcesses, createSimTraffic, } from './capabilities.ts';
import { createSimDisks } from './disks.ts';
import { SimNode } from './node.ts';
import { randomByTime } from './random-by-time.ts';
/** The abilities of a simulated cluster. Faults on files, resource limits and TCP connections need containers. */
export const simAbilities = new Set([
    'partition',
    'hold',
    'loss',
    'delay',
    'duplicate',
    'reorder',
    'corrupt',
    'rate',
    'processes',
    'freezer',
    'clock',
    'volume',
    'disk-rate',
    'membership',
]);
const READY_POLL_MS = 50;
/** The time that a run may take beyond its time limit. The cluster must become ready twice: at the start and after healing. */
const OVERTIME_S = 1800;
/** The event storm threshold per simulated second: the larger of `events` and `perOperation` times the operation rate. */
const STORM = { events: 500000, perOperation: 2000 };
/**
 * Creates the environment for a simulated run. Messages are logged only if the schedule lists its calls, as in a minimized
 * finding, because such runs are small.
 * @param onDelivery receives the delivered messages, and turns the log off
 */
export const simulatedEnvironment = ({ seed, timeLimitS, rate, schedule, assertions: mode }, onDelivery) => {
    const logsMessages = schedule.calls !== undefined && onDelivery === undefined;
    const maxEvents = Math.max(STORM.events, STORM.perOperation * rate);
    const scheduler = new Scheduler(seconds(timeLimitS + OVERTIME_S), maxEvents);
    const assertions = mode === 'on' ? new AssertionLog() : undefined;
    return {
        clock: scheduler,
        assertions,
        drive: (work) => scheduler.run(work),
        up: async (request) => simCluster({
            ...request,
            seed,
            scheduler,
            logsMessages,
            assertions,
            drawsByTime: schedule.randomness === 'by-time',
            ...(onDelivery === undefined ? {} : { onDelivery }),
        }),
    };
};
/** Starts a simulated cluster. @throws EnvironmentError if the system or one of the faults cannot be simulated */
const simCluster = (request) => {
    const { system, options, scheduler } = request;
    requireSimulatedAbilities(request);
    const peers = system.members(request.nodes).map((member) => ({ ...member, address: member.name }));
    const source = request.drawsByTime ? randomByTime(request.seed, scheduler) : random(request.seed);
    const chance = source.fork('simulation');
    const log = request.logsMessages ? new MessageLog(scheduler) : undefined;
    const parts = new Simulation(peers, request, chance, log, (peer) => {
        if (system.program === undefined)
            throw new EnvironmentError('it has no programs to simulate');
        return system.program(peer, peers, options);
    });
    parts.onDelivery = request.onDelivery ?? parts.onDelivery;
    const { nodes, network, clients } = parts;
    const own = peers.map(clusterNode);
    const outside = new Set();
    const processes = restrictToMembers(createSimProcesses(nodes, scheduler), outside, system);
    const running = {
        nodes: own,
        ...(system.spareDisks === undefined ? {} : { spareDisks: system.spareDisks }),
        facts: { cluster: 'simulated, on virtual time' },
        network: createSimLinks(network, nodes),
        traffic: createSimTraffic(network),
        processes,
        clocks: createSimClocks(nodes, scheduler),
        disks: createSimDisks(nodes, chance.fork('power')),
        messages: clients,
        messageEvents: parts.watch,
        logs: { follow: async (listener) => parts.follow(listener) },
        ...createMembership(request, own, outside, processes, clients),
        uptimeMs: () => scheduler.now() / 1e6,
        sleep: (ms, signal) => sleep(scheduler, milliseconds(ms), signal),
        exec: async () => {
            throw new EnvironmentError('a simulated node runs no commands');
        },
        primaries: async () => (await system.primaries?.(running, new AbortController().signal)) ?? [],
        awaitReady: (deadlineMs, signal) => parts.awaitReady(running, request, deadlineMs, signal),
        watchNodes: (observe) => parts.watchNodes(observe),
        saveLogs: async (folder) => {
            await log?.save(folder);
            for (const [name, lines] of parts.lines)
                writeFileSync(join(folder, `${name}.log`), lines.map((line) => `${line}\n`).join(''));
        },
        down: async () => {
            for (const node of nodes.values())
                node.kill();
        },
    };
    for (const node of nodes.values())
        node.begin();
    return request.assertions?.attach(running) ?? running;
};
/** Creates the `membership` capability, if the system has one. There are no spare nodes, so only removed nodes can be added. */
const createMembership = ({ system, scheduler }, own, outside, processes, messages) => {
    const { membership: protocol } = system;
    if (protocol === undefined)
        return {};
    const write = async () => { };
    const parts = { protocol, own, spare: [], outside, processes, messages, write, clock: scheduler };
    return { membership: clusterMembership(parts) };
};
const clusterNode = (peer) => ({
    ...peer,
    endpoint: () => {
        throw new EnvironmentError('a simulated node has no ports');
    },
});
const requireSimulatedAbilities = ({ needs = {} }) => {
    for (const [fault, abilities] of Object.entries(needs))
        for (const ability of abilities)
            if (!simAbilities.has(ability))
                throw new EnvironmentError(`fault ${fault}: a simulated cluster has no ${ability}`);
};
/** The nodes, the network and the clients. */
class Simulation {
    log;
    nodes;
    network;
    clients;
    watch;
    lines = new Map();
    onDelivery = () => { };
    listeners = new Set();
    scheduler;
    bug;
    observe;
    constructor(peers, { scheduler, assertions }, chance, log, programOf) {
        this.log = log;
        this.scheduler = scheduler;
        const names = peers.map(({ name }) => name);
        this.network = new SimNetwork({
            scheduler,
            random: chance.fork('network'),
            nodes: names,
            log,
            deliver: (message, sentAt) => this.deliver(message, sentAt),
        });
        const send = (message) => this.network.send(message);
        this.clients = new SimClients({ send, scheduler });
        this.watch = new MessageWatch(names, scheduler, true);
        const context = {
            watch: this.watch,
            scheduler,
            nodes: names,
            random: chance,
            log,
            assertions: assertions && new SimulatedAssertions(assertions, () => scheduler.now() / 1e6),
            send,
            printed: (node, text) => this.printed(node, text),
            failed: (node, error) => this.failed(node, error),
        };
        this.nodes = new Map(peers.map((peer) => [peer.name, new SimNode(peer.name, programOf(peer), context)]));
    }
    async awaitReady(cluster, { system }, deadlineMs, signal) {
        const deadline = this.scheduler.now() + milliseconds(deadlineMs);
        for (;;) {
            if (this.bug !== undefined)
                throw new NotReady(`a program failed: ${this.bug}`);
            const reason = await system.ready(cluster, signal).then(() => undefined, (error) => messageOf(error));
            if (reason === undefined)
                return;
            if (this.scheduler.now() > deadline)
                throw new NotReady(`not ready: ${reason}`);
            await sleep(this.scheduler, milliseconds(READY_POLL_MS), signal);
        }
    }
    watchNodes(observe) {
        this.observe = observe;
        return {
            stop: () => {
                this.observe = undefined;
            },
        };
    }
    failed(node, error) {
        const trace = `${node}: ${error instanceof Error ? error.stack : messageOf(error)}`;
        this.bug ??= trace;
        for (const line of trace.split('\n'))
            this.printed(node, line);
        // The stack is omitted, because its paths would make the history depend on the host.
        const logLine = error instanceof Error ? `${error.name}: ${messageOf(error)}` : messageOf(error);
        this.observe?.({ kind: 'exit', node, logLine, isNeverIntended: true });
        this.scheduler.notifyPromiseSettled();
    }
    deliver(message, sentAt) {
        const node = this.nodes.get(message.dest);
        if (node?.state === 'gone')
            this.log?.addLost(message, 'node is down');
        else
            this.log?.addDelivered(message, sentAt);
        if (node === undefined)
            this.clients.receive(message);
        else if (node.state !== 'gone') {
            this.onDelivery(message);
            node.receive(message);
        }
        else if (!this.network.isDuplicated(message))
            this.clients.refused(message);
    }
    /** Subscribes to the nodes' output. @returns a function that unsubscribes */
    follow(listener) {
        this.listeners.add(listener);
        return () => this.listeners.delete(listener);
    }
    printed(node, text) {
        const lines = this.lines.get(node) ?? [];
        this.lines.set(node, lines);
        lines.push(`${(this.scheduler.now() / 1e9).toFixed(6)} ${text}`);
        this.log?.addEvent(node, `prints ${text}`);
        if (this.listeners.size === 0)
            return;
        for (const listener of this.listeners)
            listener({ node, text });
        this.scheduler.notifyPromiseSettled();
    }
}
