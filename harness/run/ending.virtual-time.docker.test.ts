/** A follower notices the power failure of its feed only by a long timeout or by the default keepalive, or never. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'

const root = join(import.meta.dirname, '../..')

const FEED = `use IO::Socket::INET; $s = IO::Socket::INET->new(LocalPort => 80, Listen => 99, ReuseAddr => 1);
while ($c = $s->accept) { if (<$c> =~ /^follow/) { $follower = $c; next } 1 while <$c> =~ /\\S/;
  print $c "HTTP/1.1 200 OK\\r\\n\\r\\n", $follower ? 1 : 0; close $c }`

const toFollower = (wait: string) => `use IO::Socket::INET; use IO::Select;
while (sleep 1) { $c = IO::Socket::INET->new("feed:80") or next; print $c "follow\\n"; ${wait} }`
const KEEPALIVE = '$c->sockopt(SO_KEEPALIVE, 1); <$c>'
const toTimeout = (s: number) => `IO::Select->new($c)->can_read(${s})`

const toService = (script: string) => ({
  image: 'schism/base:bookworm',
  command: ['perl', '-e', script.replaceAll('$', '$$$$')],
})

test.each([
  ['without a deadline, the wait for a keepalive is skipped', KEEPALIVE, '', 0, 'follower would have waited 71'],
  ['a deadline is not met by a skipped keepalive', KEEPALIVE, "deadline: '20s',", 1, 'VIOLATION'],
  ['a timeout of 25 minutes is as good as a keepalive', toTimeout(1500), '', 0, 'with 30 min more, this passes'],
  ['a timeout of three hours is not', toTimeout(10_800), '', 1, 'follower waits on a connection whose peer'],
  ['nor is one after which the follower stops', `${toTimeout(1500)} or sleep`, '', 1, 'VIOLATION'],
])('%s', async (_, wait, field, exitCode, text) => {
  const cwd = mkdtempSync(join(tmpdir(), 'schism-keepalive-'))
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }))
  const feed = { ...toService(FEED), ports: ['80'], volumes: ['data:/data'] }
  const compose = { services: { feed, follower: toService(toFollower(wait)) }, volumes: { data: {} } }
  const episodes = [{ at: 2, for: 1, fault: 'lose-unsynced', plan: { targets: ['feed'] } }]
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify(compose))
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes }))
  writeFileSync(
    join(cwd, 'test.mjs'),
    `import { defineTest, eventually } from 'schism/test'
    export default defineTest({
      compose: 'compose.yaml', services: ['feed', 'follower'], clientServices: ['feed'], settle: 3, ${field}
      actions: { look: (app) => app.get('/') },
      invariants: { 'the feed is followed': eventually((app) => app.get('/'), (count) => Number(count) === 1) },
    })`,
  )
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(root, join(cwd, 'node_modules/schism'))
  const words = 'test test.mjs --backend virtual-time --plan plan.json --time-limit 4 --rate 5 --seed 1'.split(' ')
  const ended = await execa('node', [join(root, 'bin/schism.mjs'), ...words], { cwd, all: true, reject: false })
  expect(ended.exitCode, ended.all).toBe(exitCode)
  expect(ended.all.replaceAll(/\s+/g, ' ')).toContain(text)
})
