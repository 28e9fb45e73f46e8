/**
 * Finds the node at which a link is shaped, since our rules exist only in the nodes' network namespaces. A link to a node is
 * shaped on arrival, so the sender's kernel notices nothing. A link to the clients, which run on the host or behind the
 * tunnel's relay, is shaped on departure.
 */
import { EnvironmentError } from '../../../base/errors.ts';
import { CLIENTS } from '../../../plugin/capabilities/traffic.ts';
/**
 * Places a link's rules at its receiver, or at its sender if the receiver is the clients.
 * @throws EnvironmentError if both ends of the link are the same, or it names an unknown node
 */
export const findArrivalPoint = (link, topology) => link.to === CLIENTS ? at(link, topology, 'out') : at(link, topology, 'in');
/** Places a link's rules at its sender, or at its receiver if the sender is the clients. */
export const findDeparturePoint = (link, topology) => link.from === CLIENTS ? at(link, topology, 'in') : at(link, topology, 'out');
/** Groups shaping points by the node that holds their rules, and drops duplicates. */
export const groupByNode = (points) => {
    const found = new Map();
    for (const point of points) {
        const there = found.get(point.at);
        if (there === undefined)
            found.set(point.at, [point]);
        else if (!there.some((other) => isSame(other, point)))
            there.push(point);
    }
    return found;
};
export const listIpAddresses = ({ ipv4, ipv6 }) => ipv6 === undefined ? [ipv4] : [ipv4, ipv6];
const isSame = (a, b) => a.direction === b.direction && a.peer === b.peer;
const at = (link, { members, host }, direction) => {
    const { from, to } = link;
    if (from === to)
        throw new EnvironmentError(`no link leads from ${from} to itself`);
    const [own, peer] = direction === 'in' ? [to, from] : [from, to];
    const find = (name) => {
        const member = members.find((one) => one.name === name);
        if (member === undefined)
            throw new EnvironmentError(`a link names ${name}: no such node`);
        return member;
    };
    const addresses = peer === CLIENTS ? host : find(peer).addresses;
    return { link, at: find(own), direction, peer, addresses };
};
