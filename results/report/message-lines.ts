/**
 * The lines of `logs/messages.log`, in the order of their times. A message is listed when it arrives or gets lost.
 *
 *     1.204113 n1 -> n2 (0.8 ms) AppendEntries {"term":2}
 *     1.204190 n1 -x n3 (partition) AppendEntries {"term":2}
 *     1.204190 api -> db (0.214 ms, #7) COMMIT
 *     1.204903 db -> api (0.187 ms, #7 back) COMMIT
 *     1.204190 n2 : disk append log {"term":2}
 */

export const MESSAGE_LOG = 'messages.log'
/** Beside the message log of a finding: that of the nearest run without a violation. */
export const PASSING_LOG = 'passing-messages.log'
/** The first line of that log has this type and the number of the episode that the run lacks, if it lacks one. */
export const OMITTED_EPISODE = 'without-episode'
/** Beside the message log of real servers on virtual time: their packets, for Wireshark. */
export const PCAP_FILE = 'traffic.pcap'

export interface MessageLine {
  /** ns since the run began. */
  readonly at: number
  readonly from: string
  /** Undefined for an event within a node: it starts, prints a line, or writes to its disk. */
  readonly to: string | undefined
  readonly isLost: boolean
  /**
   * How long the message took, or why it was lost. On TCP, the connection's number follows, and `back` if it goes to
   * the opener.
   */
  readonly fate: string
  /** The message type, which is the first word of `text`. */
  readonly type: string
  readonly text: string
}

const LINE = /^(-?[\d.]+) (\S+) (?:-([>x]) (\S+) \(([^)]*)\)|:) ((\S*).*)$/s

/** Parses one line of the message log. Returns undefined if the line is malformed. */
export const parseMessageLine = (text: string): MessageLine | undefined => {
  const match = LINE.exec(text)
  if (match === null) return undefined
  const [, at, from = '', arrow, to, fate = '', rest = '', type = ''] = match
  return { at: Number(at) * 1e9, from, to, isLost: arrow === 'x', fate, type, text: rest }
}

export const isClient = (name: string): boolean => /^c(\d+|lients)$/.test(name)

/**
 * Returns a filter that drops repeated messages, such as heartbeats. A message is a repeat if it equals the previous
 * message of the same type between the same two nodes. Client requests are always kept, except status requests.
 */
export const dropRepeats = (): ((line: MessageLine) => boolean) => {
  const last = new Map<string, string>()
  return ({ from, to, type, text, isLost }) => {
    if (to === undefined) return true
    const ends = [from, to].filter((name) => !isClient(name))
    if (ends.length < 2 && !type.startsWith('status')) return true
    const link = `${ends} ${type}`
    const content = `${isLost} ${text.replaceAll(/"(msg_id|in_reply_to)":\d+/g, '')}`
    if (last.get(link) === content) return false
    last.set(link, content)
    return true
  }
}
