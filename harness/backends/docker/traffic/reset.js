/** Lists and cuts TCP connections with `ss` at one end. The other end gets a reset. */
import { CLIENTS } from '../../../plugin/capabilities/traffic.ts';
import { findArrivalPoint, groupByNode, listIpAddresses, } from './places.ts';
export const listConnections = (agentOf, topology, links) => runSs(agentOf, topology, links, []);
/** Resets the connections on these links, and returns them. */
export const resetConnections = (agentOf, topology, links) => runSs(agentOf, topology, links, ['-K']);
const runSs = async (agentOf, topology, links, action) => {
    const points = groupByNode(links.map((link) => normalizeDirection(link)).map((link) => findArrivalPoint(link, topology)));
    const listed = await Promise.all([...points].map(([node, there]) => agentOf(node).runIn(node.pid, ['ss', ...action, ...options, buildFilter(there)])));
    return [...new Set(listed.flatMap(parseConnections))].toSorted();
};
/** Normalizes the direction of a link, so that each connection is found only once. */
const normalizeDirection = ({ from, to }) => from === CLIENTS || (to !== CLIENTS && from < to) ? { from, to } : { from: to, to: from };
const options = ['-tnHO', 'state', 'established', 'state', 'close-wait'];
const buildFilter = (points) => points
    .flatMap(({ addresses }) => [`::ffff:${addresses.ipv4}`, ...listIpAddresses(addresses)])
    .map((address) => `dst ${address.includes(':') ? `[${address}]` : address}`)
    .join(' or ');
/** Parses lines of the form `[state] receive-queue send-queue local peer`. */
export const parseConnections = (text) => text
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => {
    const [local = '', peer = ''] = line.trim().split(/\s+/).slice(-2);
    return `${local.replace('::ffff:', '')} ${peer.replace('::ffff:', '')}`;
});
