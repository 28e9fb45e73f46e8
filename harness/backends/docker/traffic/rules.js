import { deleteTables, neighbourDiscoveryRule, parseCounters, replaceTable } from '../nft.ts';
import { listIpAddresses } from './places.ts';
export const lossTable = 'schism_loss';
export const duplicateTable = 'schism_duplicate';
/** The script that drops packets at a node. */
export const renderLossScript = (points, loss) => replaceTable(lossTable, hooks.flatMap(({ direction, name }) => [
    `chain ${name} {`,
    `type filter hook ${name} priority -200`,
    neighbourDiscoveryRule,
    ...buildRules(points, direction, ({ match, link }) => [
        `${match} counter comment "packets ${link}"`,
        `${match} ${matchPercentage(loss)} counter drop comment "touched ${link}"`,
    ]),
    '}',
]));
const hooks = [
    { direction: 'in', name: 'input' },
    { direction: 'out', name: 'output' },
];
/** An nftables condition that matches the given percentage of packets. */
const matchPercentage = ({ percent, burst = 1 }) => {
    if (percent >= 100)
        return '';
    return burst <= 1
        ? `numgen random mod 10000 < ${Math.round(percent * 100)}`
        : `numgen inc mod ${Math.max(burst + 1, Math.round((burst * 100) / percent))} < ${burst}`;
};
/**
 * Generates the script that duplicates packets at a node. Incoming packets are matched on `eth0` only, so that their copies,
 * which arrive over loopback, are not duplicated again.
 */
export const renderDuplicateScript = (points, at, percent) => ['ip', 'ip6']
    .filter((family) => family === 'ip' || at.addresses.ipv6 !== undefined)
    .map((family) => {
    const self = family === 'ip' ? at.addresses.ipv4 : at.addresses.ipv6;
    const rules = (direction, to) => buildRules(points, direction, ({ match, address, link }) => {
        if (!match.startsWith(`${family} `))
            return [];
        const met = direction === 'in' ? `iifname "eth0" ${match}` : match;
        return [
            `${met} counter comment "packets ${link}"`,
            `${met} ${matchPercentage({ percent })} counter ${to(address)} comment "touched ${link}"`,
        ];
    });
    return replaceTable(duplicateTable, [
        'chain prerouting {',
        'type filter hook prerouting priority -200',
        ...rules('in', () => `dup to ${self}`),
        '}',
        'chain output {',
        'type filter hook output priority -190',
        ...rules('out', (address) => `dup to ${address} device "eth0"`),
        '}',
    ], family);
})
    .join('');
export const deleteDuplicateTablesScript = ['ip', 'ip6']
    .map((family) => deleteTables([duplicateTable], family))
    .join('');
/** The rules for one direction, for every address of every peer. */
const buildRules = (points, direction, rules) => points
    .filter((point) => point.direction === direction)
    .flatMap(({ addresses, link: { from, to } }) => listIpAddresses(addresses).flatMap((address) => {
    const family = address.includes(':') ? 'ip6' : 'ip';
    const side = direction === 'in' ? 'saddr' : 'daddr';
    return rules({ match: `${family} ${side} ${address}`, address, link: `${from} ${to}` });
}));
/** Reads each link's packet counts for one table from the output of `nft -j list ruleset`. IPv4 and IPv6 are summed. */
export const parseCounts = (json, table) => {
    const counts = new Map();
    for (const { comment, packets, ...rule } of parseCounters(json)) {
        if (rule.table !== table)
            continue;
        const [what, ...link] = comment.split(' ');
        const count = counts.get(link.join(' ')) ?? { packets: 0, touched: 0 };
        counts.set(link.join(' '), { ...count, [what]: count[what] + packets });
    }
    return [...counts].map(([link, count]) => {
        const [from = '', to = ''] = link.split(' ');
        return { link: { from, to }, ...count };
    });
};
