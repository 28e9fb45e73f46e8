/** The life of a project that uses the GitHub action, with the packed package and no configuration. */
import { copyFileSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { execa } from 'execa'
import { beforeAll, expect, test } from 'vitest'
import { readCiRecord } from '../../results/ci/record.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { pathInPackage } from '../base/version.ts'
import { playAction } from '../testing/github-action.ts'
import { SHOP_EXAMPLE } from '../testing/shop.ts'

const [cwd, outside] = [createTestFolder(), createTestFolder()]
const installed = join(cwd, 'node_modules/schism')

/** Each order books a charge and a fee at the ledger. Without a key, a retry books twice. */
const APP = `
import json, socketserver, sys, urllib.request
from http.server import BaseHTTPRequestHandler
from steps import STEPS
booked = {}

def call(path, body=None):
    return json.load(urllib.request.urlopen('http://ledger:8000' + path, body and json.dumps(body).encode(), 1))

def api(path, order):
    if order is None: return call('/')
    for route, has_key in STEPS:
        booking = {'order': order, 'key': has_key and route + order}
        try: call(route, booking)
        except OSError: call(route, booking)

def ledger(path, booking):
    if booking: booked[booking['key'] or len(booked)] = (booking['order'], path)
    rows = list(booked.values())
    return None if booking else [row[0] for nth, row in enumerate(rows) if row[1] == STEPS[0][0] or row in rows[:nth]]

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        body = json.loads(self.rfile.read(int(self.headers.get('content-length', 0))) or 'null')
        text = json.dumps(globals()[sys.argv[1]](self.path, body))
        self.wfile.write(f'HTTP/1.0 200 OK\\r\\ncontent-length: {len(text)}\\r\\n\\r\\n{text}'.encode())
    do_POST = do_GET

socketserver.TCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(('0.0.0.0', 8000), Handler).serve_forever()
`

const service = (name: string) => ({
  build: 'image',
  command: `python3 /src/app.py ${name}`,
  volumes: ['./src:/src:ro'],
})

const FILES = {
  'src/app.py': APP,
  // The shop's image has Python, and other tests have built and unpacked it.
  'image/Dockerfile': readFileSync(join(SHOP_EXAMPLE, 'Dockerfile'), 'utf8'),
  'compose.yaml': JSON.stringify({
    services: {
      api: { ...service('api'), ports: ['8000'], depends_on: ['ledger'] },
      ledger: { ...service('ledger'), expose: ['8000'] },
    },
  }),
  'orders.schism.mjs': `import { defineTest, exactlyOnce } from 'schism/test'
export default defineTest({
  compose: 'compose.yaml',
  services: ['api'],
  settle: '2s',
  actions: { order: { input: ({ id }) => 'order-' + id, run: (app, order) => app.post('/orders', order) } },
  invariants: { 'each order is booked once': exactlyOnce('order', (app) => app.get('/booked')) },
})`,
}

beforeAll(async () => {
  for (const folder of ['src', 'image', 'node_modules/schism']) mkdirSync(join(cwd, folder), { recursive: true })
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(cwd, name), text)
  const pack = ['pack', '--ignore-scripts', '--json', '--pack-destination', outside]
  const [{ filename }] = JSON.parse((await execa('npm', pack, { cwd: pathInPackage('.') })).stdout)
  await execa('tar', ['-xf', join(outside, filename), '--strip-components=1', '-C', installed])
  copyFileSync(pathInPackage('action.yml'), join(installed, 'action.yml'))
  symlinkSync(resolve(pathInPackage('node_modules')), join(installed, 'node_modules'))
})

/** Commits the steps of an order, and executes the action in a workspace that has no results but those of its cache. */
const push = async (steps: Readonly<Record<string, 'key' | 'no key'>>) => {
  const pairs = Object.entries(steps).map(([route, key]) => [route, Number(key === 'key')])
  writeFileSync(join(cwd, 'src/steps.py'), `STEPS = ${JSON.stringify(pairs)}`)
  rmSync(join(cwd, 'results'), { recursive: true, force: true })
  const ended = await playAction({
    action: installed,
    workspace: cwd,
    runner: outside,
    isPlayed: ({ id, name }) => id === 'run' || name.includes('hunts'),
  })
  expect(ended.exitCode, ended.log).toBeLessThan(2)
  const findings = readCiRecord(join(cwd, 'results/runs/ci/ci.json')).cases.flatMap((one) => one.findings ?? [])
  const result = `${ended.exitCode}: ${findings
    .map(({ state }) => state)
    .toSorted()
    .join(', ')}`
  return { result, log: ended.log, file: findings.at(-1)?.file ?? '', summary: ended.summary }
}

/** Puts a finding into the project, and returns its new path. */
const commit = (file: string, known?: string): string => {
  const plan = JSON.parse(readFileSync(join(cwd, file), 'utf8'))
  const path = join('findings', plan.system, basename(file))
  mkdirSync(join(cwd, path, '..'), { recursive: true })
  writeFileSync(join(cwd, path), JSON.stringify({ ...plan, known }))
  return path
}

test('a project adopts schism with a bug, gets a second one, fixes both, and cannot bring one back', async () => {
  const first = await push({ '/charges': 'no key', '/fees': 'key' })
  expect(first.result, first.log).toBe('1: new')
  expect(readFileSync(join(cwd, first.file), 'utf8')).not.toMatch(/\/(tmp|usr|root)\//)
  const charges = commit(first.file, 'ticket 7')

  const marked = await push({ '/charges': 'no key', '/fees': 'key' })
  expect(marked.result, marked.log).toBe('0: known')
  expect(marked.summary).toMatch(/\*\*known\*\*.*ticket 7.*level 1 \(basic faults\): complete/s)
  const unchanged = await push({ '/charges': 'no key', '/fees': 'key' })
  expect(unchanged.log).toMatch(/passed .* no runs .* more in earlier hunts of this build/)

  const second = await push({ '/charges': 'no key', '/fees': 'no key' })
  expect(second.result, second.log).toBe('1: known, new')
  commit(second.file)

  const fixed = await push({ '/payments': 'key', '/fees': 'key' })
  expect(fixed.result, fixed.log).toBe('0: fixed, fixed')
  expect(fixed.log).toContain('remove "known"')
  commit(charges)

  const returned = await push({ '/bills': 'no key', '/fees': 'key' })
  expect(returned.result, returned.log).toMatch(/^1: moved/)
}, 1_500_000)
