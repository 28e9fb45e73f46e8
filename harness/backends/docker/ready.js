/** Waits until a system in containers is ready. */
import { realClock } from '../../base/clock.ts';
import { awaitReady as awaitNodes } from '../shared/ready.ts';
import { inspectNode } from './containers.ts';
import { readLastLines } from './logs.ts';
export const toStartingNode = (node) => ({
    name: node.name,
    address: node.addresses.ipv4,
    readExitCode: async () => {
        const { Running, ExitCode } = (await inspectNode(node)).State;
        return Running ? undefined : ExitCode;
    },
    readLastLines: (count) => readLastLines(node, count),
});
export const awaitReady = ({ nodes, helpers = [], ...request }) => awaitNodes({
    ...request,
    clock: realClock(),
    backsOff: true,
    nodes: nodes.map(toStartingNode),
    helpers: helpers.map(toStartingNode),
});
