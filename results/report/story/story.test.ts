/** The story of a double charge, among the traffic of a hundred other orders. */
import { expect, test } from 'vitest'
import { type EventInput, History } from '../../../checkers/core/history/history.ts'
import { buildReportInput } from '../findings.ts'
import { chunkMessageLog } from '../message-pieces.ts'
import { markdownReport } from '../render/markdown.ts'
import { sampleRun } from '../sample.test-helper.ts'
import { buildStory, type Evidence } from './story.ts'
import { describeRow } from './story-text.ts'
import { shortenAroundTerms } from './terms.ts'

type Line = readonly [atS: number, text: string]

const toPieces = (lines: readonly Line[]) => {
  const sorted = lines.toSorted((a, b) => a[0] - b[0])
  return chunkMessageLog(Buffer.from(sorted.map(([at, text]) => `${at.toFixed(6)} ${text}\n`).join('')))
}

/** Each message takes 0.1 ms, and causes the next. Only the first of them names the order. */
const listOrderLines = (order: number, atS: number, answerS = 0.0001): readonly Line[] =>
  [
    `clients -> api (0.100 ms, #1) POST /orders order-${order}`,
    `api -> db (0.100 ms, #2) INSERT row ${1000 + order}`,
    'db -> api (0.100 ms, #2 back) INSERT 0 1',
    'api -> payments (0.100 ms, #3) POST /charges',
  ]
    .map((text, nth): Line => [atS + (nth + 1) / 10_000, text])
    .concat([[atS + 0.0004 + answerS, `payments -> api (${1000 * answerS} ms, #3 back) 201 charge ${order}`]])

const others = Array.from({ length: 100 }, (_, nth) => listOrderLines(100 + nth, 1.01 + nth / 50)).flat()
const retry: readonly Line[] = [[2.005, 'api -> payments (0.100 ms, #4) POST /charges order-7']]
const failing = [
  ...others,
  ...listOrderLines(7, 1).slice(0, 4),
  [1.0005, 'payments -x api (dropped by a fault, #3 back) 201 charge 7'] as const,
  ...retry,
]
const passing = [[0, 'schism : without-episode 0'] as const, ...others, ...listOrderLines(7, 1)]

const toFaultEvents = (episode: number, atS: number, hit: object | null): readonly EventInput[] => {
  const evidence = { held: hit !== null, summary: hit ? 'lost the answer to "POST /charges"' : 'no such request came' }
  const event = { process: 'nemesis', f: 'request:lose-answer', time: atS * 1e9 } as const
  return [
    {
      ...event,
      type: 'invoke',
      time: 1e9,
      value: { phase: 'inject', episode, planned: { request: 'POST' }, effects: { atRequest: 'POST' } },
    },
    { ...event, type: hit ? 'ok' : 'fail', value: { phase: 'injected', episode, done: { hit }, evidence } },
  ]
}

const events: readonly EventInput[] = [
  { type: 'invoke', process: 0, f: 'add', value: 'order-7', time: 1e9 },
  ...toFaultEvents(0, 1.0005, { from: 'api', to: 'payments' }),
  { type: 'ok', process: 0, f: 'add', value: 'order-7', time: 1.001e9 },
  { type: 'invoke', process: 1, f: 'read', value: null, time: 3.1e9 },
  {
    type: 'ok',
    process: 1,
    f: 'read',
    value: ['order-100', 'order-7', 'a', 'b', 'order-7'],
    time: 3.2e9,
  },
]
const history = History.from(events)
const { run, verdict: sample } = sampleRun('set', { seconds: 20, rate: 1 })
const anomaly = {
  checker: 'set',
  type: 'duplicated',
  summary: '[@all](https://localhost) <b>',
  ops: [0, 4],
  elements: ['order-7'],
}
const verdict = { ...sample, anomalies: [anomaly] }

const tell = (evidence: Evidence) => buildStory(buildReportInput(run, verdict, history), history, evidence, 80)

test('a story has the call, the fault, the retry and the wrong read, and no other order', () => {
  expect(tell({ messages: toPieces(failing), passing: toPieces(passing) })!.rows.map(describeRow)).toEqual([
    'process 0: add "order-7"; ok after 1.00 ms',
    'api → db #2: INSERT row 1007 ⇒ INSERT 0 1',
    'api → payments #3: POST /charges',
    'request:lose-answer #1: lost the answer to "POST /charges"',
    'payments → api #3 (lost: dropped by a fault): 201 charge 7',
    'api → payments #4: POST /charges order-7',
    'process 1: read "order-7" twice (5 items); ok after 100 ms ← wrong',
  ])
})

test('the story of a late assertion ends with it, and shows no result for a read that only asserts', () => {
  const small = History.from([
    { type: 'invoke', process: 0, f: 'read', value: null, time: 1e9 },
    { type: 'ok', process: 0, f: 'read', value: null, time: 1.001e9 },
    { type: 'info', process: 'nemesis', f: 'observe', value: { kind: 'no-result', f: 'read' }, time: 2e9 },
  ])
  const schedule = { episodes: [], calls: [{ at: 1, thread: 0, f: 'read', value: null }] }
  const planned = { ...run, schedule, claim: { ...run.claim, model: 'invariants' } } as typeof run
  const late = { checker: 'actions', type: 'action-assertion', summary: 'read: 1 == 2', ops: [], time: 2e9 }
  const story = buildStory(buildReportInput(planned, { ...verdict, anomalies: [late] }, small), small, {}, 80)
  expect(story!.rows.map(describeRow)).toEqual(['process 0: read; ok after 1.00 ms', 'read: 1 == 2 ← wrong'])
})

test('a story counts the operations of its proof that have no row', () => {
  const evidence = { messages: toPieces(failing) }
  const adds = Array.from({ length: 8 }, (_, nth) =>
    (['invoke', 'ok'] as const).map((type) => ({ type, process: 2, f: 'add', value: nth, time: 3.3e9 })),
  )
  const longer = History.from([...events, ...adds.flat()])
  const ops = [...longer.operations()].map(({ invoke }) => invoke.index)
  const input = buildReportInput(run, { ...verdict, anomalies: [{ ...anomaly, ops }] }, longer)
  expect([tell(evidence)!.cut, buildStory(input, longer, evidence, 80)!.cut]).toEqual(['', '7 more operations'])
})

test('the runs part at the fault that the passing run lacks, and the story names what that run does next', () => {
  const next = [1.0006, 'api -> db (0.100 ms, #2) UPDATE paid'] as const
  const { rows } = tell({ messages: toPieces(failing), passing: toPieces([...passing, next]) })!
  expect(rows.filter(({ parting }) => parting)).toMatchObject([
    { kind: 'fault', parting: 'without this fault, the run passes, and goes on with UPDATE paid' },
  ])
})

test('a duplicate is told with its original, and a new connection without its set-up', () => {
  const ask = (atS: number, to: string, connection: number, request: string, answer: string): readonly Line[] => [
    [atS, `api -> ${to} (0.100 ms, #${connection}) ${request}`],
    [atS + 0.0001, `${to} -> api (0.100 ms, #${connection} back) ${answer}`],
  ]
  const mail = (atS: number) => ask(atS, 'mailer', 6, 'POST /mails', '202')
  const setUp = [
    ...ask(1.3, 'redis', 5, 'client SETINFO LIB-NAME x', 'OK'),
    ...ask(1.301, 'redis', 5, 'info', '# Server'),
  ]
  const later = ['one', 'two', 'three'].flatMap((name, nth) => ask(2.1 + nth / 100, 'db', 2, `UPDATE ${name}`, 'OK'))
  const evidence = {
    messages: toPieces([...failing, ...setUp, ...later, ...mail(2.5), ...mail(2.6)]),
    passing: toPieces([...passing, ...mail(2.5)]),
  }
  const texts = tell(evidence)!.rows.map(({ text }) => text)
  expect(texts.filter((text) => /mails|SETINFO|^info/.test(text))).toEqual(['POST /mails', 'POST /mails'])
})

test('the requests to an outside host are told, although the process of the clients answers them', () => {
  const messages = toPieces(failing.map(([at, text]) => [at, text.replace('payments', 'clients')]))
  expect(tell({ messages })!.rows.map(describeRow)).toContain('api → outside #4: POST /charges order-7')
})

test('a fault comes before the message that it has lost, although the history records it later', () => {
  const late = History.from(events.toSpliced(1, 2, ...toFaultEvents(0, 1.0009, { from: 'api', to: 'payments' })))
  const { rows } = buildStory(buildReportInput(run, verdict, late), late, { messages: toPieces(failing) }, 80)!
  expect(rows[rows.findIndex(({ harm }) => harm) - 1]).toMatchObject({ kind: 'fault' })
})

test('a fault that has missed its request is not told', () => {
  const missed = History.from([...toFaultEvents(1, 1, null), ...events])
  const input = buildReportInput(run, { ...verdict, anomalies: [{ ...anomaly, ops: [2, 6] }] }, missed)
  const { rows } = buildStory(input, missed, { messages: toPieces(failing) }, 80)!
  expect(rows.flatMap(({ kind, text }) => (kind === 'fault' ? text.split(': ')[0] : []))).toEqual([
    'request:lose-answer #1',
  ])
})

/** Returns what the story says of each disk call before a power failure with these fates of the pages of `log`. */
const listDiskRows = (
  calls: readonly string[],
  fates: readonly (readonly [page: number, fate: string, file?: string])[],
  summary = anomaly.summary,
) => {
  const changes = fates.map(([page, fate, file = 'log']) => ({ action: 'write', file, detail: `${page}`, fate }))
  const done = { losses: [{ node: 'n0', changes }] }
  const fault = { process: 'nemesis', f: 'lose-unsynced', time: 2e9 } as const
  const failed = History.from([
    events[0]!,
    events[3]!,
    { ...fault, type: 'invoke', value: { phase: 'inject', episode: 0, planned: {}, harm: 'tears-data' } },
    { ...fault, type: 'ok', value: { phase: 'injected', episode: 0, targets: ['n0'], done } },
    ...events.slice(4),
  ])
  const messages = toPieces(calls.map((text, nth) => [1.9 + Math.floor(nth / 3) / 100, `n0 : disk ${text}`]))
  const input = buildReportInput(run, { ...verdict, anomalies: [{ ...anomaly, summary }] }, failed)
  const { rows } = buildStory(input, failed, { messages }, 80)!
  return rows.filter(({ kind }) => kind === 'event')
}

const listHarms = (...inputs: Parameters<typeof listDiskRows>) => listDiskRows(...inputs).map(({ harm }) => harm)

test('a power failure marks the writes that it has lost, and no earlier write to the same page', () => {
  const calls = ['1 bytes at 0: order-7', '5000 bytes at 0: b', '1 bytes at 9: c'].map((text) => `write log, ${text}`)
  expect(
    listHarms(calls, [
      [0, 'kept'],
      [1, 'lost'],
      [0, 'lost'],
    ]),
  ).toEqual([undefined, 'later partly lost', 'later lost'])
})

test('a lost write belongs to the file that was renamed, not to the one that it replaced', () => {
  const calls = ['write new, 1 bytes at 0: order-7', 'write log, 1 bytes at 0: order-7', 'rename new to log']
  expect(listHarms(calls, [[0, 'lost']]).slice(0, 2)).toEqual(['later lost', undefined])
})

test('of many lost files, the story has the one that is named after what is missing', () => {
  const files = ['pages/cat.txt', ...[...'ghijklmnopqrstuvwxyz'].map((name) => `size/${name}x`)]
  const calls = files.map((file) => `write ${file}, 1 bytes at 0`)
  const fates = files.map((file) => [0, 'lost', file] as const)
  const rows = listDiskRows(calls, fates, 'pages has 0 items instead of 1, without {"id":"cat","size":10}')
  expect(rows[0]!.text).toContain('pages/cat.txt')
})

test('the story has the renaming that has put a lost write in place', () => {
  const others = [...'ghijklm'].map((name) => `write log-${name}x, 1 bytes at 0: order-7`)
  const rows = listDiskRows(['write new, 1 bytes at 0: order-7', 'rename new to log', ...others], [[0, 'lost']])
  expect(JSON.stringify(rows)).toContain('rename new to log')
})

test('disk calls with the same time keep the order of the log', () => {
  const calls = ['create new', 'fsync new', 'write new, 1 bytes at 0: order-7']
  expect(listDiskRows(calls, [[0, 'lost']]).map(({ text }) => text)).toEqual(calls.map((call) => `disk ${call}`))
})

test('a long statement loses its columns before its table and its condition', () => {
  const columns = Array.from({ length: 30 }, (_, nth) => `"t"."column_${nth}"`).join(', ')
  expect(shortenAroundTerms(`SELECT ${columns} FROM "teams" WHERE name = $1 [red]`, [], 80)).toBe(
    'SELECT … FROM teams WHERE name = $1 [red]',
  )
})

test('it chooses a log line by its value, whatever its words and however many others there are', () => {
  const lines = Array.from({ length: 1000 }, (_, number) => ({
    node: 'worker',
    number,
    at: 1e9 + number * 2e6,
    text: number === 700 ? 'skipping order-7' : `leader discards error order-${1000 + number}`,
  }))
  const { rows } = tell({ logs: [{ node: 'worker', total: 1000, unreadBytes: 0, lines }] })!
  expect(rows.filter(({ kind }) => kind === 'print').map(({ text }) => text)).toEqual(['skipping order-7'])
})

test('a line that several nodes print at once is told once, and without its own time', () => {
  const logs = [
    '1:X 31 Dec 2026 01:31:08.012 # peer 13 is down',
    '2026-12-31T01:31:08.034Z # peer 13 is down',
    '[2026-12-31 01:31:08,061] # peer 13 is down',
  ].map((text, nth) => {
    const line = { node: `s${nth}`, number: 1, at: 1.1e9 + nth * 2e7, text }
    return { node: line.node, total: 1, unreadBytes: 0, lines: [line] }
  })
  const printed = tell({ logs })!.rows.filter(({ kind }) => kind === 'print')
  expect(printed.map(describeRow)).toEqual(['s0 prints: # peer 13 is down'])
})

test.each([(name: string) => `new leader for '${name}'`, (name: string) => `new leader for ${name}7x${name}`])(
  'log lines that differ only in a random name are routine (%#)',
  (describe) => {
    const lines = 'apDLCz eqhybn cknRPX UeAlTq VVUdpx BVbOTk PJsvAX kkQzuw'
      .split(' ')
      .map((name, number) => ({ node: 'worker', number, at: 1.1e9 + number * 1e8, text: describe(name) }))
    const { rows = [] } = tell({ logs: [{ node: 'worker', total: 8, unreadBytes: 0, lines }] }) ?? {}
    expect(rows.filter(({ kind }) => kind === 'print').length).toBeLessThan(3)
  },
)

test('an answer after pipelined requests is not given to the last of them', () => {
  const messages = toPieces([
    [1.1, 'api -> redis (0.100 ms, #1) GET order-7'],
    [1.1001, 'api -> redis (0.100 ms, #1) GET order-7 again'],
    [1.1002, 'redis -> api (0.100 ms, #1 back) first'],
  ])
  expect(tell({ messages })!.rows.filter(({ answer }) => answer)).toEqual([])
})

test('the wrong element is found in the middle of a long log, which is not compared', () => {
  const filler = `n1 -> n2 (0.100 ms, #1) ${'x'.repeat(1900)}`
  const lines = Array.from({ length: 8000 }, (_, nth): Line => [1.01 + nth / 4000, filler])
  const messages = toPieces([...lines, ...retry])
  const story = tell({ messages, passing: toPieces([passing[0]!, ...lines, ...retry]) })!
  expect(story.rows.map(({ text }) => text)).toContain('POST /charges order-7')
  expect(story.rows.filter(({ parting }) => parting)).toEqual([])
})

test('there is no story if it would only repeat the proof', () => {
  expect(tell({})).toBeUndefined()
})

test('a shortened text keeps the wrong element', () => {
  const text = `[${Array.from({ length: 500 }, (_, nth) => `order-${nth}`)}]`
  const short = shortenAroundTerms(text, ['order-333'], 120)
  expect(short).toMatch(/^\[order-0,.* … .*,order-333,.*…$/)
  expect(short.length).toBeLessThan(130)
})

test('on the Markdown page, nothing that the system says becomes markup', () => {
  const messages = toPieces([[1.5, 'api -> db (0.100 ms, #1) order-7 ```` ![x](y)']])
  const page = markdownReport({ run, verdict, history, folder: '', messages })
  expect(page).toContain(String.raw`\[@&#8203;all\](https:&#8203;//localhost) \<b\>`)
  expect(page).toMatch(/^`````text\n.*order-7 ```` !\[x\]\(y\)\n.*^`````$/ms)
})

test('the story of a race has both statements, and nothing of the final reads', () => {
  const lines: readonly Line[] = [
    ...others,
    [1.3, 'api -> payments (299.6 ms, held, #8) INSERT INTO teams 1'],
    [1.2, 'api -> payments (0.100 ms, #9) INSERT INTO teams 2'],
    [3.15, 'api -> db (0.100 ms, #9) SELECT order-7'],
  ]
  const final = { type: 'info', process: 'nemesis', f: 'observe', value: { kind: 'phase', phase: 'final' } } as const
  const ended = History.from(events.toSpliced(4, 0, { ...final, time: 3.1e9 }))
  const input = buildReportInput(run, { ...verdict, anomalies: [{ ...anomaly, ops: [0, 5] }] }, ended)
  const texts = buildStory(input, ended, { messages: toPieces(lines) }, 80)!.rows.map(describeRow)
  expect(texts.join().match(/INTO teams \d|SELECT/g)).toEqual(['INTO teams 2', 'INTO teams 1'])
})

test('the story of a whole run has its planned calls, and not those of its warm start', () => {
  const call = (f: string, time: number) =>
    (['invoke', 'ok'] as const).map((type) => ({ type, process: 2, f, time, value: null }))
  const main = {
    type: 'info',
    process: 'nemesis',
    f: 'observe',
    time: 2,
    value: { kind: 'phase', phase: 'main' },
  } as const
  const warmed = History.from([...call('warm', 1), main, ...call('planned', 3), ...events])
  const schedule = { episodes: [], calls: ['planned', 'add'].map((f) => ({ at: 0, thread: 0, f, value: null })) }
  const input = buildReportInput({ ...run, schedule }, { ...verdict, anomalies: [{ ...anomaly, ops: [5, 9] }] }, warmed)
  const { rows } = buildStory(input, warmed, {}, 80)!
  expect(rows.filter(({ kind }) => kind !== 'fault').map(({ text }) => text.match(/: (\w+)/)![1])).toEqual([
    'planned',
    'add',
    'read',
  ])
})

test('a failure without operations is the wrong row of its story, and a story without rows is not told', () => {
  const minimized = { ...run, schedule: { ...run.schedule, calls: [] } }
  const quiet = History.from([{ type: 'info', process: 'nemesis', f: 'observe', value: {}, time: 9e9 }])
  const failure = { checker: 'run-assertions', type: 'assertion', summary: 'n1 failed an assertion', ops: [] }
  const [timed, untimed] = [{ ...failure, time: 8e9 }, failure].map((one) =>
    buildStory(buildReportInput(minimized, { ...verdict, anomalies: [one] }, quiet), quiet, {}, 80),
  )
  expect([timed!.rows.map(describeRow), untimed]).toEqual([['n1 failed an assertion ← wrong'], undefined])
})
