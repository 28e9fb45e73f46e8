/** The failures that applications meet, on a small API with one mistake for each, and on the shop's real driver. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { listSeriousViolations } from '../../../results/report/testing/axe.ts'
import { launchChromium } from '../../../results/report/testing/chromium.ts'
import { files, listRuns } from '../../../results/store.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { installShop, runInShop, SCHISM } from '../../testing/shop.ts'

const folder = createTestFolder()

/** The API passes each request on to the store, one at a time. */
const SERVER = `
import json, os, signal, socket, sys, threading
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, HTTPServer
BUG = os.environ.get('BUGS')
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
host = socket.gethostbyname('store') if BUG == 'one-lookup' else 'store'

def store(method, path):
    with open('/tmp/events', 'a+') as file:
        if method == 'POST': print(path[1:], file=file)
        file.seek(0)
        return 200, json.dumps(file.read().split()).encode()

outbox = []

def api(method, path):
    if BUG == 'late-repeat' and method == 'POST':
        try: return forward(method, path)
        except OSError:
            threading.Timer(0.9, forward, [method, path]).start()
            raise
    if BUG != 'lazy-outbox' or method != 'POST': return forward(method, path)
    # Only the next call sends an event again.
    outbox.append(path)
    try:
        while outbox:
            forward(method, outbox[0])
            outbox.pop(0)
    except OSError: pass
    return 200, json.dumps([path[1:]]).encode()

def forward(method, path):
    if BUG == 'no-write' and method == 'POST': return 200, b'[]'
    connection = HTTPConnection(host, 80, timeout=None if BUG == 'no-timeout' else 60)
    connection.request(method, path)
    answer = connection.getresponse()
    if BUG == 'no-status' and method == 'POST': return 200, json.dumps([path[1:]]).encode()
    return answer.status, answer.read()

class Handler(BaseHTTPRequestHandler):
    wbufsize = -1
    def do_GET(self):
        try: status, body = globals()[sys.argv[1]](self.command, self.path)
        except Exception: status, body = 503, b'null'
        self.send_response_only(status)
        self.send_header('content-type', 'application/json')
        self.send_header('content-length', len(body))
        self.end_headers()
        self.wfile.write(body)
    do_POST = do_GET

HTTPServer.request_queue_size = 128
HTTPServer(('', 80), Handler).serve_forever()
`

const COMPOSE = `
services:
  store: { build: .., volumes: ["./server.py:/server.py:ro"], command: python3 /server.py store, expose: ["80"] }
  api:
    { extends: store, command: python3 /server.py api, ports: ["80"], environment: [BUGS], depends_on: [store] }
`

const TEST = `
import assert from 'node:assert'
import { defineTest, exactlyOnce } from 'schism/test'
const run = async (app, id) => assert((await app.post('/' + id)).includes(id))
export default defineTest({
  compose: 'compose.yaml',
  services: ['api', 'store'],
  settle: '1s',
  actions: { send: { input: ({ id }) => 'event-' + id, run } },
  invariants: { 'each event is stored': exactlyOnce('send', (app) => app.get('/')) },
})
`

beforeAll(async () => {
  await installShop(folder)
  mkdirSync(join(folder, 'small'))
  for (const [name, text] of Object.entries({ 'server.py': SERVER, 'compose.yaml': COMPOSE, 'small.schism.js': TEST }))
    writeFileSync(join(folder, 'small', name), text)
})

const hunt = async (bug: string, more: string) => {
  const words = `${SCHISM} hunt --backend virtual-time --jobs 1 --shrink-runs 0 --recovery-timeout 12s --json ${more}`
  const { stdout, all } = await runInShop(join(folder, 'small'), bug, words.split(' '))
  expect(stdout, all).not.toBe('')
  const hunted = JSON.parse(stdout)
  expect(hunted.outcome, JSON.stringify(hunted.reasons)).not.toBe('error')
  return hunted
}

const MISTAKES = [
  ['one-lookup', 'new-address'],
  ['no-timeout', 'request:silence'],
  ['no-status', 'request:error'],
]

/** Opens a hunt's page, and follows the broken cell of its map of requests to the finding. */
const followRequestMap = async (path: string): Promise<void> => {
  const browser = await launchChromium()
  onTestFinished(() => browser.close())
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } })
  page.setDefaultTimeout(120_000)
  await page.goto(pathToFileURL(resolve(folder, 'small', path)).href)
  const map = page.getByRole('group', { name: 'Requests', exact: true })
  const row = map.locator('tbody tr').first()
  expect(await row.locator('th').innerText()).toMatch(/api → store.*POST \//)
  const cells = await row.locator('td').allInnerTexts()
  const columns = await map.locator('thead th').allInnerTexts()
  expect(columns[cells.findIndex((text) => /^✗\d* F1/.test(text))]).toBe('lost')
  expect(await listSeriousViolations(page)).toEqual([])
  await row.getByRole('link', { name: 'F1' }).first().click()
  await expect.poll(() => page.innerText('body'), { timeout: 120_000 }).toMatch(/^VIOLATION.*each event is stored/s)
}

test.each(MISTAKES)('a hunt finds the mistake %s with %s', async (bug, fault) => {
  const { trials } = await hunt(bug, `--faults ${fault} --runs 15`)
  expect(trials.at(-1)).toMatchObject({ outcome: 'violation', faults: { [fault]: expect.any(Number) } })
})

test('in a packed run, no later call repairs the damage of a fault, and the finding has that fault alone', async () => {
  const { trials, page } = await hunt('lazy-outbox', '--faults request:lose --runs 15')
  expect(trials.at(-1)).toMatchObject({ outcome: 'violation', faults: { 'request:lose': 1 } })
  await followRequestMap(page)
})

const KILL = { fault: 'kill', plan: { targets: ['api'] } }
const LOSSES = { fault: 'request:lose', plan: { from: 'api', to: 'store', request: 'POST', times: 5 } }

test.each([
  ['late-repeat', KILL, /^VIOLATION/],
  ['late-repeat', LOSSES, /^VIOLATION/],
  ['none', KILL, /^VALID/],
])(
  'in a packed run with the mistake %s, %j waits for the late work of an earlier fault',
  async (bug, next, verdict) => {
    const plan = {
      start: 'warm',
      checkpoints: [0.3],
      calls: [0.05, 0.4].map((at, nth) => ({ at, thread: 0, f: 'send', value: null, choices: { id: nth + 1 } })),
      episodes: [
        { at: 0, for: 0.1, fault: 'request:lose-answer', plan: { from: 'api', to: 'store', request: 'POST' } },
        { at: 0.35, for: 0.1, ...next },
      ],
    }
    writeFileSync(join(folder, 'small/plan.json'), JSON.stringify(plan))
    const words = `${SCHISM} test --backend virtual-time --seed 1 --plan plan.json --time-limit 2`
    const { stdout, all } = await runInShop(join(folder, 'small'), bug, words.split(' '))
    expect(stdout, all).toMatch(verdict)
  },
)

test('the correct API survives these faults, and each branch starts from a snapshot', async () => {
  const faults = [...MISTAKES.map(([, fault]) => fault), 'request:stop', 'request:cut-answer']
  const { outcome, coverage, trials } = await hunt('none', `--faults ${faults} --level 1`)
  expect([outcome, Object.keys(coverage.faults).sort()]).toEqual(['valid', faults.sort()])
  expect(trials.some((one: { faults: object }) => Object.keys(one.faults).length > 2)).toBe(true)
  for (const { strategy, cost } of trials) if (strategy === 'systematic') expect(cost.boots).toBe(0)
})

test.each([
  ['none', 'unknown'],
  ['no-write', 'violation'],
])('a run with the mistake %s ends at its limit of work as %s', async (bug, expected) => {
  writeFileSync(join(folder, 'small/plan.json'), JSON.stringify({ maxSystemCalls: 1, episodes: [] }))
  const words = `${SCHISM} test --backend virtual-time --seed 1 --plan plan.json --time-limit 3600 --json`
  const { stdout, all } = await runInShop(join(folder, 'small'), bug, words.split(' '))
  expect(JSON.parse(stdout).results[0].outcome, all).toBe(expected)
  expect(stdout).toMatch(/its limit of \d+ system calls/)
})

test('the shop gets real serialization failures at a write and at a commit, and survives them', async () => {
  const episodes = ['UPDATE', 'COMMIT'].map((request, nth) => ({
    at: nth,
    for: 0.9,
    fault: 'request:error',
    plan: { from: 'api', to: 'db', request, times: 2 },
  }))
  writeFileSync(join(folder, 'plan.json'), JSON.stringify({ episodes }))
  const words = `${SCHISM} test shop.schism.js --backend virtual-time --seed 1 --time-limit 3 --plan plan.json -o settle=3s`
  const { stdout, all } = await runInShop(folder, 'none', words.split(' '))
  expect(stdout, all).toMatch(/^VALID/)
  const history = readFileSync(join(listRuns(join(folder, 'results/runs'))[0]!.folder, files.history), 'utf8')
  expect(history.match(/could not serialize access/g)).toHaveLength(4)
})
