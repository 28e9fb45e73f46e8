/**
 * The messages between schism and the supervisor. `supervisor/protocol/protocol.def` has the same table and explains
 * each row, and `supervisor/protocol/protocol.h` describes the encoding. Fields travel in the order in which they are
 * listed. All times are in ns.
 */
import type { CrashSite } from '../../../checkers/shared/crash-site.ts'

interface FieldTypes {
  integer: number
  flag: boolean
  /** The index of a node. */
  node: number
  /** The ID of a process tree. */
  tree: number
  text: string
  texts: readonly string[]
  bytes: Buffer
}

export type Fields = Readonly<Record<string, keyof FieldTypes>>
type Values<F extends Fields> = { readonly [Name in keyof F]: FieldTypes[F[Name]] }

const NODE = { node: 'node' } as const
const LINK = { from: 'node', to: 'node' } as const
const TREE = { tree: 'tree' } as const
const REQUEST = { from: 'integer', to: 'integer', words: 'text', start: 'bytes' } as const
const DEAD_END = { step: 'integer', program: 'integer', address: 'integer' } as const

export const COMMANDS = {
  run: { limit: 'integer' },
  advance: { time: 'integer' },
  reseed: { seed: 'integer' },
  avoid_dead_end: DEAD_END,

  snapshot: { id: 'integer', limit: 'integer' },
  restore: { id: 'integer', idleProcessor: 'integer' },
  forget: { id: 'integer' },
  bind: { source: 'text', target: 'text' },
  create_view: NODE,
  create_layer: { id: 'integer', source: 'text' },
  mount_layer: { id: 'integer', path: 'text', ...NODE, target: 'text' },
  start: { id: 'integer', ...NODE, folder: 'text', argv: 'texts', env: 'texts', isSpare: 'flag' },
  use_spare: TREE,
  input: { ...TREE, bytes: 'bytes' },
  close_input: TREE,
  signal: { ...TREE, signal: 'integer' },
  signal_process: { pid: 'integer', signal: 'integer' },
  pause: { ...TREE, isPaused: 'flag' },
  release: {},
  start_pauses: { ...NODE, longest: 'integer', seed: 'integer', choices: 'bytes' },
  stop_pauses: NODE,
  watch_code: { ...NODE, hasCoverage: 'flag' },
  set_start_date: { seconds: 'integer' },
  set_offset: { ...NODE, offset: 'integer' },
  set_drift: { ...NODE, rate: 'integer' },
  set_strobe: { ...NODE, offset: 'integer', period: 'integer' },
  create_jail: {
    ...NODE,
    hostname: 'text',
    image: 'text',
    user: 'integer',
    group: 'integer',
    hasInit: 'flag',
    memory: 'integer',
    hasOpenInput: 'flag',
    hasTerminal: 'flag',
    isReadOnly: 'flag',
  },
  join_network: { ...NODE, owner: 'node' },
  redirect_port: { ...NODE, from: 'integer', to: 'integer' },
  mount: { ...NODE, source: 'text', target: 'text' },
  write_file: { ...NODE, path: 'text', mode: 'integer', content: 'bytes' },
  hide_stopped_nodes: {},
  set_clients: NODE,
  record_lookups: {},
  disturb_lookups: { fate: 'integer', from: 'bytes', name: 'text' },
  unplug: NODE,
  add_host_name: { ...NODE, name: 'text' },
  cut_link: { ...LINK, isOn: 'flag' },
  hold_link: { ...LINK, isOn: 'flag' },
  delay_link: { ...LINK, delay: 'integer', jitter: 'integer', distribution: 'integer' },
  disturb_link: { ...LINK, kind: 'integer', rate: 'integer', extent: 'integer' },
  record_requests: {},
  set_trap: {
    id: 'integer',
    from: 'bytes',
    to: 'bytes',
    prefix: 'text',
    nth: 'integer',
    isForAnswer: 'flag',
    action: 'integer',
  },
  change_packet: { id: 'integer', forward: 'bytes', reply: 'bytes', ending: 'integer' },
  slice_link: { ...LINK, slicing: 'integer', isQuick: 'flag' },
  clear_trap: { id: 'integer' },
  add_disk: { ...NODE, folder: 'text', rules: 'integer' },
  stall_disk: { ...NODE, isOn: 'flag' },
  fail_disk: { ...NODE, isOn: 'flag' },
  fill_disk: { ...NODE, isOn: 'flag' },
  throttle_disk: { ...NODE, bytesPerSecond: 'integer' },
  write_back: NODE,
  set_breakpoint: {
    ...NODE,
    action: 'integer',
    call: 'integer',
    nth: 'integer',
    seed: 'integer',
    caller: 'node',
    keeps: 'text',
  },
  clear_breakpoint: NODE,
  record_disk: NODE,
  record_file_changes: NODE,
  capture_packets: {},
  capture_disk: NODE,
} as const satisfies Record<string, Fields>

/** The arguments of each question, and its answer. */
export const QUERIES = {
  cut_message: [
    { id: 'integer', place: 'integer', resets: 'flag', pause: 'integer', mayWait: 'flag' },
    { isEarly: 'flag', kept: 'integer', head: 'integer', size: 'integer' },
  ],
  count_sliced: [LINK, { count: 'integer' }],
  count_silenced: [NODE, { count: 'integer' }],
  change_address: [{ ...NODE, host: 'integer' }, { host: 'integer' }],
  skip_keepalives: [{ beyond: 'integer', all: 'flag' }, { lines: 'text' }],
  list_processes: [TREE, { firstPid: 'integer', isPaused: 'flag', lines: 'text' }],
  list_place_tables: [NODE, { ids: 'bytes' }],
  list_timers: [{}, { timers: 'bytes' }],
  read_pauses: [NODE, { probes: 'integer', count: 'integer', log: 'bytes' }],
  read_clock: [NODE, { offset: 'integer' }],
  count_affected: [{ ...LINK, kind: 'integer' }, { packets: 'integer' }],
  read_link: [LINK, { isCut: 'flag', dropped: 'integer', held: 'integer' }],
  count_messages: [LINK, { messages: 'integer', unprompted: 'integer' }],
  echo: [LINK, { roundTrip: 'integer', answers: 'integer' }],
  count_packets: [
    { ...LINK, kind: 'integer' },
    { packets: 'integer', touched: 'integer' },
  ],
  list_connections: [{ ...LINK, resets: 'flag' }, { lines: 'text' }],
  probe_disk: [
    { ...NODE, size: 'integer' },
    { error: 'integer', duration: 'integer' },
  ],
  count_disk_calls: [NODE, { refused: 'integer', slowed: 'integer' }],
  cut_power: [
    { ...NODE, seed: 'integer', keeps: 'text' },
    { files: 'integer', bytes: 'integer', changes: 'bytes', isUnused: 'flag' },
  ],
  test_power: [NODE, { hasLostUnsynced: 'flag', hasKeptSynced: 'flag' }],
  read_breakpoint: [NODE, { calls: 'integer', tid: 'integer', file: 'text', changes: 'bytes' }],
} as const satisfies Record<string, readonly [Fields, Fields]>

export const EVENTS = {
  done: { nextWake: 'integer', steps: 'integer', digest: 'text' },
  overflow: { size: 'integer' },
  find_places: { pid: 'integer', purpose: 'integer', fd: 'integer' },
  threaded: { node: 'integer', path: 'text' },
  covered: { table: 'integer' },
  reached: { table: 'integer', place: 'integer' },
  released: { ...TREE, pid: 'integer' },
  output: { ...TREE, fd: 'integer', bytes: 'bytes' },
  backlog: { ...TREE, size: 'integer' },
  stuck: { ...TREE, reason: 'text' },
  difference: { ...TREE, kind: 'text', cause: 'text', text: 'text' },
  dead_end: DEAD_END,
  snapshots: { cause: 'text', remedy: 'text', tree: 'integer', program: 'text', bytes: 'integer' },
  request: { number: 'integer', connection: 'integer', ...REQUEST },
  answer: { number: 'integer', words: 'text' },
  trapped: { id: 'integer', ...REQUEST, packet: 'bytes' },
  lookup: { node: 'integer', name: 'text' },
  lookup_hit: { fate: 'integer', node: 'integer', name: 'text' },
  unknown_host: { node: 'integer', host: 'text' },
  crash: TREE,
  exit: { ...TREE, code: 'integer' },
  fatal_signal: { ...TREE, signal: 'integer', tid: 'integer', registers: 'bytes', handledPc: 'integer', fd: 'integer' },
  sync: { node: 'integer', call: 'text', file: 'text', changes: 'bytes' },
  unsynced: { node: 'integer', changes: 'bytes' },
  boot: { node: 'integer', followsBreakpoint: 'flag' },
  file_change: { node: 'integer', action: 'text', file: 'text' },
  packet: {
    connection: 'integer',
    isFromOpener: 'flag',
    from: 'integer',
    fromPort: 'integer',
    to: 'integer',
    toPort: 'integer',
    sentAt: 'integer',
    loss: 'text',
    slices: 'text',
    bytes: 'bytes',
  },
  disk_call: { node: 'integer', action: 'text', file: 'text', detail: 'text', bytes: 'bytes' },
} as const satisfies Record<string, Fields>

export type Command = keyof typeof COMMANDS
export type SupervisorQuery = keyof typeof QUERIES
export type Event = keyof typeof EVENTS
export type CommandArguments<C extends Command> = Values<(typeof COMMANDS)[C]>
export type QueryArguments<Q extends SupervisorQuery> = Values<(typeof QUERIES)[Q][0]>
export type QueryReply<Q extends SupervisorQuery> = Values<(typeof QUERIES)[Q][1]>
export type EventFields<E extends Event> = Values<(typeof EVENTS)[E]>

/** An event or an answer, with the time at which the supervisor sent it. */
export interface Message {
  readonly name: Event | SupervisorQuery
  readonly time: number
  readonly values: Values<Fields>
  /** Where a `fatal_signal` has hit. It is part of the message, so that the journal remembers it. */
  readonly place?: Omit<CrashSite, 'signal'> | undefined
}

/** A run has a dozen messages for each operation, so their fields are listed only once. */
const listFields = (simple: Record<string, Fields>, side: 0 | 1) =>
  new Map([
    ...Object.entries(simple).map(([name, fields]) => [name, Object.entries(fields)] as const),
    ...Object.entries(QUERIES).map(([name, sides]) => [name, Object.entries<Fields[string]>(sides[side])] as const),
  ])
const SENT_FIELDS = listFields(COMMANDS, 0)
const RECEIVED_FIELDS = listFields(EVENTS, 1)
const QUESTION_NAMES: ReadonlySet<string> = new Set(Object.keys(QUERIES))
const NEWLINE = 10

export const isSupervisorQuery = (name: string): name is SupervisorQuery => QUESTION_NAMES.has(name)

const toBytes = (value: string | readonly string[] | Buffer): Buffer => {
  if (Buffer.isBuffer(value)) return value
  return Buffer.from(typeof value === 'string' ? value : value.map((text) => `${text}\0`).join(''))
}

export const encodeMessage = (name: Command | SupervisorQuery, values: Values<Fields>): Buffer[] => {
  const contents: Buffer[] = []
  let line: string = name
  for (const [field] of SENT_FIELDS.get(name)!) {
    const value = values[field]!
    if (typeof value === 'number' || typeof value === 'boolean') line += ` ${Number(value)}`
    else {
      contents.push(toBytes(value))
      line += ` ${contents.at(-1)!.length}`
    }
  }
  return [Buffer.from(`${line}\n`, 'latin1'), ...contents]
}

/** Splits the supervisor's output into messages. */
export class MessageReader {
  /** The pieces of an unfinished message, and how many of its bytes have yet to come. */
  private received: Buffer[] = []
  private missing = 0

  constructor(private readonly onMessage: (message: Message) => void) {}

  receive(bytes: Buffer): void {
    this.received.push(bytes)
    this.missing -= bytes.length
    // Joining the pieces of a long message each time would take quadratic time.
    if (this.missing > 0) return
    let rest = this.received.length > 1 ? Buffer.concat(this.received) : bytes
    while (rest.includes(NEWLINE)) {
      const { message, size } = decodeMessage(rest)
      this.missing = size - rest.length
      if (this.missing > 0) break
      this.onMessage(message)
      rest = rest.subarray(size)
    }
    this.received = rest.length > 0 ? [rest] : []
  }
}

/** Decodes the first message. It is incomplete if `size` exceeds the length of `bytes`. */
const decodeMessage = (bytes: Buffer): { message: Message; size: number } => {
  const lineEnd = bytes.indexOf(NEWLINE)
  const words = bytes.toString('latin1', 0, lineEnd).split(' ')
  const name = words[0] as Message['name']
  const values: Record<string, Values<Fields>[string]> = {}
  let size = lineEnd + 1
  let index = 2
  for (const [field, type] of RECEIVED_FIELDS.get(name)!) {
    const integer = Number(words[index++])
    if (type === 'text' || type === 'bytes') {
      const content = bytes.subarray(size, size + integer)
      values[field] = type === 'text' ? content.toString() : content
      size += integer
    } else values[field] = type === 'flag' ? integer !== 0 : integer
  }
  return { message: { name, time: Number(words[1]), values }, size }
}
