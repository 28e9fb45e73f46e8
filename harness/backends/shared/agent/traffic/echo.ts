/** Sends echo requests over many links at the same time, from the nodes' network namespaces; the kernels answer. */
import { CLIENTS, type Echo, type EchoOptions, type Link } from '../../../../plugin/capabilities/traffic.ts'
import { buildProgramCommand } from '../programs.ts'
import type { AgentLookup } from './places.ts'
import { findEgressPoint, groupByNode, type Topology } from './places.ts'

/**
 * Pings over each link. To test a link from the clients, the node pings their address, so the reply crosses that link.
 */
export const measureEchoes = async (
  agentOf: AgentLookup,
  ends: Topology,
  links: readonly Link[],
  options: EchoOptions,
): Promise<readonly Echo[]> => {
  const { count, gapMs = 2, waitMs = 500, bytes = 56 } = options
  const numbers = [count, gapMs / 1000, waitMs / 1000, bytes]
  const orientFromNode = ({ from, to }: Link): Link => (from === CLIENTS ? { from: to, to: from } : { from, to })
  const pointsByNode = groupByNode(links.map((link) => findEgressPoint(orientFromNode(link), ends)))
  const found = await Promise.all(
    [...pointsByNode].map(async ([node, there]) => {
      const addresses = there.map(({ addresses: { ipv4 } }) => ipv4)
      const argv = buildProgramCommand('shared/agent/traffic/echo.pl', [...numbers, ...addresses])
      const replies = parseReplies(await agentOf(node).runIn(node.pid, argv))
      return there.map(({ link }, index) => ({ link, replies: replies.get(index) ?? [] }))
    }),
  )
  return links.map((link) => {
    const { from, to } = orientFromNode(link)
    const answer = found.flat().find((one) => one.link.from === from && one.link.to === to)
    return { link, sent: count, replies: answer?.replies ?? [] }
  })
}

/** Parses lines of the form `place sequence ms at`, where `index` is the index of the target address. */
export const parseReplies = (text: string): ReadonlyMap<number, Echo['replies']> => {
  const replies = new Map<number, Echo['replies'][number][]>()
  for (const line of text.split('\n').filter((one) => one !== '')) {
    const [index = 0, sequence = 0, ms = 0, atMs = 0] = line.split(' ').map(Number)
    replies.getOrInsert(index, []).push({ sequence, ms, atMs })
  }
  return replies
}

/**
 * Counts the packets that each node has dropped for a bad checksum: `InCsumErrors` of all protocols and both IP
 * families.
 */
export const countBadChecksums = async (
  agentOf: AgentLookup,
  { members }: Topology,
): Promise<Readonly<Record<string, number>>> =>
  Object.fromEntries(
    await Promise.all(
      members.map(async (member) => {
        const command = 'cat /proc/net/snmp; cat /proc/net/snmp6 2>/dev/null; true'
        const text = await agentOf(member).runIn(member.pid, ['sh', '-c', command])
        return [member.name, parseBadChecksums(text)] as const
      }),
    ),
  )

/**
 * Sums `InCsumErrors` in /proc/net/snmp (a line of names, then a line of numbers) and snmp6 (one name and number per
 * line).
 */
export const parseBadChecksums = (text: string): number => {
  const lines = text.split('\n').map((line) => line.trim().split(/\s+/))
  return lines.reduce((sum, [head = '', ...rest], at) => {
    if (head.endsWith('InCsumErrors')) return sum + Number(rest[0])
    const index = rest.indexOf('InCsumErrors')
    return index < 0 ? sum : sum + Number(lines[at + 1]?.[index + 1] ?? 0)
  }, 0)
}
