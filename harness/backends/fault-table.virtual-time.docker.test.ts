/**
 * Docker and Linux are the oracles of virtual time. For each fault that both have, this table says what a program sees
 * while the fault acts on its peer, and after the heal. `testing/probe.pl` has the senses.
 */
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { execa } from 'execa'
import { beforeAll, describe, expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { findPlugInFile, loadPlugIns } from '../base/catalog.ts'
import { pathInPackage } from '../base/version.ts'
import { backends } from './index.ts'
import type { Stop } from './testing/tour.ts'

const BACKENDS = ['docker', 'virtual-time'] as const
type Backend = (typeof BACKENDS)[number]
/** `listed` is the text with which docs/concepts/backends.md names it. */
type Difference = Readonly<Record<Backend | 'listed', string>>
type Sights = Readonly<Record<string, string | Difference>>
type Row = readonly [fault: string, plan: Stop['plan'], during: Sights, after: Sights]

const NO_ICMP: Difference = {
  docker: 'ECONNREFUSED',
  'virtual-time': 'silent',
  listed: 'A datagram to a closed port of another node causes no error on virtual time',
}

const ABORTED: Difference = {
  docker: 'ECONNABORTED',
  'virtual-time': 'ECONNRESET',
  listed: 'gives one end of a connection ECONNABORTED',
}

const NAMED = { lookup: '1', replicas: '2' }
const NAMELESS = { lookup: 'EAI_AGAIN', replicas: '1' }
const UNTOUCHED = { ...NAMED, connect: 'accepted', send: 'echo', idle: 'silent' }
const SAME_PROCESS = { ...UNTOUCHED, journal: 'none' }
const CUT_OFF = { ...NAMED, connect: 'silent', send: 'silent', idle: 'silent', datagram: 'silent' }
/** Linux resets a connection whose data the process has not read, and closes the others. */
const CLOSED = { idle: 'EOF', farewell: 'EOF', unread: 'ECONNRESET', send: 'EOF' }
const STOPPED = { ...CLOSED, farewell: 'bye,EOF' }
const DOWN = { ...NAMELESS, connect: 'ECONNREFUSED' }
const RESTARTED = { ...NAMED, connect: 'accepted', journal: 'start', file: 'kept' }
const REJOINED = { ...RESTARTED, journal: 'SIGTERM,start', file: 'gone' }

const victim = { targets: ['victim'] }
const links = [{ from: 'witness', to: 'victim' }]
const isolate = { shape: 'isolate', ...victim }
const rivals = [
  { via: ['witness'], remove: 'victim' },
  { via: ['n4'], remove: 'victim' },
]

const TABLE: readonly Row[] = [
  ['partition', isolate, { ...CUT_OFF, impatient: 'ETIMEDOUT' }, SAME_PROCESS],
  ['loss', { links, percent: 100 }, CUT_OFF, SAME_PROCESS],
  ['slow', { links, ms: 300 }, { delay: 'late', send: 'echo', datagram: 'echo' }, SAME_PROCESS],
  ['duplicate', { links, percent: 100 }, { ...UNTOUCHED, copies: 'echo,echo' }, SAME_PROCESS],
  ['reorder', { links, percent: 50, gapMs: 20 }, { ...UNTOUCHED, order: 'reordered' }, SAME_PROCESS],
  ['reset', { links }, { idle: ABORTED, send: ABORTED, connect: 'accepted' }, { journal: 'none' }],

  ['kill', victim, { ...DOWN, ...CLOSED, datagram: NO_ICMP }, RESTARTED],
  ['stop', victim, { ...DOWN, ...STOPPED }, { ...RESTARTED, journal: 'SIGTERM,start' }],
  ['restart', victim, { ...NAMED, ...STOPPED }, { ...RESTARTED, journal: 'SIGTERM,start' }],
  ['crash-loop', { ...victim, periodMs: 300 }, CLOSED, RESTARTED],
  ['pause', victim, { ...CUT_OFF, connect: 'accepted' }, SAME_PROCESS],

  ['clock-jump', { ...victim, ms: 1_000_000 }, { ...UNTOUCHED, clock: 'far-ahead' }, { clock: 'right' }],
  ['clock-drift', { ...victim, ppm: 500_000 }, { ...UNTOUCHED, clock: 'ahead' }, { clock: 'right' }],
  [
    'clock-strobe',
    { ...victim, ms: 1_000_000, periodMs: 100 },
    { ...UNTOUCHED, clock: 'far-ahead', 'clock-again': 'right' },
    { ...SAME_PROCESS, clock: 'right' },
  ],

  ['disk-error', victim, { ...UNTOUCHED, write: 'EIO' }, { ...RESTARTED, idle: 'EOF', write: 'written' }],
  ['disk-full', victim, { ...UNTOUCHED, write: 'ENOSPC' }, { ...SAME_PROCESS, write: 'written' }],
  ['disk-stall', victim, { ...UNTOUCHED, write: 'silent' }, { ...SAME_PROCESS, write: 'written' }],
  [
    'disk-slow',
    { ...victim, bytesPerSecond: 200_000 },
    { ...UNTOUCHED, 'large-write': 'late' },
    { ...SAME_PROCESS, write: 'written' },
  ],
  ['wipe', { ...victim, force: true }, { ...DOWN, ...CLOSED }, { ...RESTARTED, file: 'gone' }],

  ['membership:grow', { count: 1 }, UNTOUCHED, SAME_PROCESS],
  ['membership:shrink', victim, { ...DOWN, ...STOPPED }, REJOINED],
  ['membership:replace', victim, { ...NAMED, ...STOPPED }, REJOINED],
  ['membership:rival-changes', { changes: rivals, periodMs: 100 }, { ...DOWN, ...STOPPED }, REJOINED],

  // It comes last, so that the run ends with its half-open connections.
  [
    'lose-unsynced',
    victim,
    { ...CUT_OFF, ...NAMELESS, unread: 'silent', impatient: 'ETIMEDOUT' },
    { ...RESTARTED, send: 'ECONNRESET', keepalive: 'ECONNRESET', idle: 'silent', patient: 'silent', unread: 'silent' },
  ],
]

const listStops = (backend: Backend): readonly Stop[] => {
  const choose = (sights: Sights) =>
    Object.fromEntries(
      Object.entries(sights).map(([sense, seen]) => [sense, typeof seen === 'string' ? seen : seen[backend]]),
    )
  return TABLE.map(([fault, plan, during, after]) => ({ fault, plan, during: choose(during), after: choose(after) }))
}

test('each fault that both backends have has a row', async () => {
  const abilities = BACKENDS.map((name) => backends[name].listAbilities({}))
  const shared = [...(await loadPlugIns('faults'))].filter(([, { needs }]) =>
    abilities.every((some) => needs.every((ability) => some.includes(ability))),
  )
  expect(new Set(TABLE.map(([fault]) => fault))).toEqual(new Set(shared.map(([name]) => name)))
})

test('the documentation lists each difference', () => {
  const page = readFileSync(pathInPackage('docs/concepts/backends.md'), 'utf8').replaceAll(/\s+/g, ' ')
  for (const seen of TABLE.flatMap(([, , during, after]) => [during, after].flatMap(Object.values<Sights[string]>)))
    if (typeof seen !== 'string') expect(page).toContain(seen.listed)
})

const testing = join(import.meta.dirname, 'testing')
const families = [...new Set(TABLE.map(([fault]) => fault.replace(/:.*/, '')))]
/** schism bundles a plug-in, so it must import its faults by their files. */
const TOUR = `import { createTour } from '${join(testing, 'tour.ts')}'
  ${families.map((name, nth) => `import fault${nth} from '${findPlugInFile('faults', name)}'`).join('\n')}
  export default createTour({ ${families.map((name, nth) => `'${name}': fault${nth}`)} })`

describe.each(BACKENDS)('on %s', (backend) => {
  const stops = listStops(backend)
  const episodes = [{ at: 0.1, for: 0.1, fault: 'tour', plan: { stops } }]
  const cwd = createTestFolder({ 'plan.json': JSON.stringify({ episodes }), 'tour.ts': TOUR })
  let seen: readonly Stop[]

  beforeAll(async () => {
    const words = `--backend ${backend} --plan plan.json --time-limit 1 --rate 5 --seed 1 --store runs`.split(' ')
    const program = `program=${readFileSync(join(testing, 'probe.pl'), 'utf8')}`
    const files = [join(testing, 'probed-system.ts'), '--plug-in', './tour.ts']
    const argv = [resolve(pathInPackage('bin/schism.mjs')), 'test', ...files, ...words, '-o', program]
    const { all } = await execa('node', argv, { cwd, all: true, reject: false })
    expect(all).toContain('cluster ready')
    const history = readFileSync(join(cwd, 'runs/latest/history.jsonl'), 'utf8')
    seen = JSON.parse(/^.*"phase":"injected".*$/m.exec(history)?.[0] ?? '{}').value?.done?.seen
    expect(seen, all).toBeDefined()
  }, 900_000)

  test.each(stops.map((stop, nth) => [stop.fault, nth] as const))('a program sees %s as the table says', (_, nth) => {
    expect(seen[nth]).toEqual(stops[nth])
  })

  test('the run does not wait two hours for a keepalive, and says so', () => {
    const { excuses } = JSON.parse(readFileSync(join(cwd, 'runs/latest/verdict.json'), 'utf8'))
    const detail = expect.stringMatching(/^witness would have waited 7\d\d\d s$/)
    expect(excuses).toContainEqual({ name: 'skipped-keepalive', count: 1, detail })
  })
})
