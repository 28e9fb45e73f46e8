/** Faults aimed at a leader that a program does not report, compared with what its nodes log. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { commandIn } from '../testing/command.ts'

const cwd = mkdtempSync(join(tmpdir(), 'schism-leaders-'))
afterAll(() => rmSync(cwd, { recursive: true }))

/** A node that misses heartbeats takes over, the first one soonest. With `gossip`, every node sends them. */
const NODE = `
  let [self, peers, term, leads, heard] = ['', [], 0, process.argv[2] === 'gossip', Date.now()]
  const send = (dest, body) => console.log(JSON.stringify({ src: self, dest, body }))
  setInterval(() => {
    if (!leads && Date.now() - heard > 500 + 300 * self[1]) console.error('term', ++term, leads = true)
    if (leads) for (const peer of peers) send(peer, { type: 'beat', term })
  }, 100)
  require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
    const { src, body } = JSON.parse(line)
    if (body.type === 'init') [self, peers] = [body.node_id, body.node_ids.filter((id) => id !== body.node_id)]
    if (body.msg_id !== undefined) send(src, { type: body.type + '_ok', in_reply_to: body.msg_id, echo: body.echo })
    if (body.type !== 'beat' || body.term < term || process.argv[2] === 'gossip') return
    ;[term, leads, heard] = [body.term, false, Date.now()]
    send(src, { type: 'ack' })
  })`

const read = (name: string): string => readFileSync(join(cwd, 'results/runs/latest', name), 'utf8')

const run = async (mode: string, schedule: object) => {
  writeFileSync(join(cwd, 'node.cjs'), NODE)
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify(schedule))
  const words = '-w echo --nodes 3 --concurrency 6 --rate 50 --time-limit 12 --seed 1 --plan plan.json'.split(' ')
  const { exitCode, stdout } = await commandIn({ cwd })('test', '--program', `./node.cjs ${mode}`, ...words)
  expect(exitCode, stdout).toBe(0)
  const events = read('history.jsonl')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  const targets = JSON.parse(read('executed.json')).executed.map((one: { targets: string[] }) => one.targets.join())
  return { events, targets, changes: events.filter(({ value }) => value?.kind === 'primaries') }
}

const isolate = (at: number) => ({
  at,
  for: 2,
  fault: 'partition',
  plan: { shape: 'isolate', targets: 'leader' },
})

test('each partition hits the node that has last taken over, and bursts follow the faults and the new leaders', async () => {
  const pause = { at: 10.6, for: 0.2, fault: 'pause', plan: { targets: '$last' } }
  const { events, targets, changes } = await run('lead', {
    load: 'bursts',
    episodes: [...[2.5, 5.5, 8.5].map(isolate), pause],
  })
  const logged = ['n0', 'n1', 'n2']
    .flatMap((node) =>
      [...read(`logs/${node}.log`).matchAll(/term (\d+)/g)].map(([, term]) => [Number(term), node] as const),
    )
    .toSorted(([a], [b]) => a - b)
    .map(([, node]) => node)
  expect(logged).toEqual(['n0', 'n1', 'n0', 'n1'])
  expect(changes.map(({ value }) => value.primaries[0])).toEqual(logged)
  expect(targets).toEqual(['n0', 'n1', 'n0', 'n0'])

  const calls = events.filter(({ type, f }) => type === 'invoke' && f === 'echo')
  const findCalls = (from: number, lengthS: number) =>
    calls.filter(({ time }) => time >= from && time < from + lengthS * 1e9)
  const cut = events.find(({ f }) => f === 'partition').time
  const [idle, before, after] = [
    findCalls(cut - 1.5e9, 1),
    findCalls(cut - 0.25e9, 0.25),
    findCalls(changes[1].time, 0.5),
  ]
  expect(idle.length).toBeLessThanOrEqual(3)
  expect(Math.min(before.length, after.length)).toBeGreaterThan(10)
  const listClients = (some: typeof calls) => [...new Set(some.map(({ process }) => process))].toSorted()
  expect([listClients(before), listClients(after)]).toEqual([
    [0, 1, 2],
    [0, 1, 2, 3, 4, 5],
  ])
})

test('a run says so if the traffic shows no leader', async () => {
  // After a second with only two nodes, the one whose messages come first would look like a leader.
  const { events, changes } = await run('gossip', { episodes: [{ ...isolate(1), for: 0.5 }] })
  expect(changes).toEqual([])
  expect(JSON.stringify(events)).toContain('the traffic shows no leader')
})
