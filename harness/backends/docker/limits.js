/** Sets a node's CPU and memory limits through the engine, so that they survive restarts. */
import { callEngine } from '../shared/engine/engine.ts';
import { inspectNode } from './containers.ts';
import { isPodman, updateOnPodman } from './podman.ts';
/** Podman forgets limits on a restart, so they are stored here. */
const remembered = new WeakMap();
export const setLimits = async (node, change) => {
    const { name, engine, container } = node;
    if (await isPodman(engine)) {
        remembered.set(node, { ...remembered.get(node), ...change });
        await applyOnPodman(node, change);
    }
    else
        await callEngine(`limit ${name}`, () => engine.getContainer(container).update(change));
};
export const readLimits = async (node) => remembered.get(node) ?? (await inspectNode(node)).HostConfig;
/** Reapplies a node's limits on Podman, which forgets them on a restart. Call it after each start. */
export const restoreLimits = async (node) => {
    const limits = remembered.get(node);
    if (limits !== undefined)
        await applyOnPodman(node, limits);
};
const applyOnPodman = async (node, limits) => {
    try {
        await callEngine(`limit ${node.name}`, () => updateOnPodman(node.engine, node.container, limits));
    }
    catch (error) {
        // Ignore the error if the node is down: `restoreLimits` applies the limits at its next start.
        if ((await inspectNode(node)).State.Running)
            throw error;
    }
};
