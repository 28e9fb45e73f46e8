/**
 * The interface between a run and any kind of cluster: start it, wait until it is ready, save its logs, remove it.
 * Containers and simulations both implement it.
 */
import { realClock, wallTime } from '../base/clock.ts';
import { EnvironmentError } from '../base/errors.ts';
/** Usual deadline for the cluster to become ready, at its start and after the last heal; ms. */
export const READY_MS = 60000;
/** An environment that uses real time, for clusters that are not simulated. */
export const realEnvironment = (kind, clock = realClock()) => {
    return {
        clock,
        origin: wallTime(),
        restart: () => {
            clock.restart();
            return wallTime();
        },
        drive: (work) => work,
        up: async (request) => {
            for (const driver of request.system.drivers ?? [])
                await driver.load(request);
            return kind.up(request);
        },
    };
};
/** The nodes and helpers that clients connect to. */
export const listServingNodes = ({ nodes, helpers = [] }) => [...nodes, ...helpers].filter(({ serves }) => serves);
/** @throws EnvironmentError when there is no such node */
export const findNode = (nodes, name) => {
    const node = nodes.find((candidate) => candidate.name === name);
    if (node === undefined)
        throw new EnvironmentError(`no node is called ${name}`);
    return node;
};
