/** Records a suite against a small application in Perl, and hunts the visits. */
import { once } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { SCHISM } from '../testing/shop.ts'

/** A line that is no HTTP creates a team, as a statement to a database would. */
const SERVER = String.raw`
use strict; use IO::Socket::INET;
my $server = IO::Socket::INET->new(LocalPort => 3000, Listen => 50, ReuseAddr => 1) or die $!;
my (%passwords, %users, @teams);
my $show = sub { qq({"id":$_[0]{id},"state":"$_[0]{state}"}) };
while (my $client = $server->accept) {
  my ($method, $path) = split ' ', (scalar <$client> // '');
  push @teams, { id => @teams + 1, state => 'old' } if $method eq 'fill';
  next unless $path;
  my %header;
  while (<$client>) { last if /^\r?$/; $header{lc $1} = $2 if /^([^:]+): *(.*?)\r?$/ }
  read $client, my $body, $header{'content-length'} // 0;
  my %field = $body =~ /"(\w+)":"(.*?)"/g;
  my $team = $path =~ s{/(\d+)}{/ID} ? $teams[$1 - 1] : undef;
  my $move = sub { $team && $team->{state} eq $_[0] ? do { $team->{state} = $_[1]; (200, '{}') } : (409, '{}') };
  my %routes = (
    'POST /users' => sub { $passwords{$field{name}} = $field{password}; (201, '{}') },
    'POST /login' => sub {
      return (401, '{}') if $passwords{$field{name}} ne $field{password};
      my $token = 'token' . int rand 1e12;
      $users{"Bearer $token"} = 1;
      (200, qq({"token":"$token"}));
    },
    'POST /teams' => sub { push @teams, { id => @teams + 1, state => 'new' }; (201, $show->($teams[-1])) },
    'POST /teams/ID/pay' => sub { $move->('new', 'paid') },
    'POST /teams/ID/ship' => sub { $move->('paid', 'shipped') },
    'POST /teams/ID/archive' => sub { $move->('old', 'archived') },
    'POST /teams/ID/close' => sub { $header{'x-api-key'} eq 'hidden4711key' ? $move->('new', 'closed') : (403, '{}') },
    'GET /teams' => sub { (200, '[' . join(',', map { $show->($_) } @teams) . ']') },
    'GET /version' => sub { (200, '1') },
  );
  my $isAllowed = $path !~ /teams/ || $users{$header{authorization}};
  my ($status, $answer) = $isAllowed ? ($routes{"$method $path"} // sub { (404, '{}') })->() : (401, '{}');
  print $client "HTTP/1.1 $status X\r\ncontent-type: application/json\r\nconnection: close\r\n",
    "content-length: ", length $answer, "\r\n\r\n$answer";
}
`

const SUITE = String.raw`
import { once } from 'node:events'
import { connect } from 'node:net'
const base = process.env.API_URL ?? 'http://localhost:' + process.env.PORT
const headers = {}
const call = async (method, path, body, more) =>
  (await fetch(base + path, { method, headers: { ...headers, ...more }, body: JSON.stringify(body) })).json()
await once(connect(new URL(base).port, '127.0.0.1').end('fill\n').resume(), 'close')
const user = { name: 'ada', password: 'hidden-password' }
await call('POST', '/users', user)
headers.authorization = 'Bearer ' + (await call('POST', '/login', user)).token
await call('POST', '/teams/1/archive')
for (let n = 0; n < 20; n++) {
  const { id } = await call('POST', '/teams', {})
  if (process.argv.includes('--more') && n === 0) await call('POST', '/teams/' + id + '/close', {}, { 'x-api-key': 'hidden4711key' })
  for (const action of ['pay', 'ship']) await call('POST', '/teams/' + id + '/' + action)
  for (const path of ['/teams', '/version']) await call('GET', path)
}
process.exitCode = 3
`

/** Its step sends two writes with the global `fetch`. */
const OWN_CLIENT = `import { atomic, defineTest } from 'schism/test'
const call = async (method, path, token, body) => {
  const response = await fetch('http://api:3000' + path, { method, headers: { authorization: 'Bearer ' + token }, body })
  if (!response.ok) throw new Error('failed')
  return response.json()
}
export default defineTest({
  compose: 'compose.yaml',
  settle: '1s',
  setup: async () => (await call('POST', '/login', '', '{}')).token,
  visit: { buy: async ({ setup }) => call('POST', '/teams/' + (await call('POST', '/teams', setup)).id + '/pay', setup) },
  reads: { teams: ({ setup }) => call('GET', '/teams', setup) },
  invariants: { 'calls are atomic': atomic() },
})`

const COMPOSE = `services:
  api:
    image: schism/base:bookworm
    command: perl /server.pl
    volumes: ['./server.pl:/server.pl:ro']
    ports: ['\${PORT:-0}:3000']
`

const createProject = () => {
  const cwd = createTestFolder({ 'server.pl': SERVER, 'suite.mjs': SUITE, 'compose.yaml': COMPOSE })
  const schism = async (words: string, env = {}): Promise<string> => {
    const [file = '', ...argv] = `${SCHISM} ${words}`.split(' ')
    const { exitCode, stdout, stderr } = await execa(file, argv, { cwd, env: { NO_COLOR: '1', ...env }, reject: false })
    return `${exitCode} ${stdout} ${stderr}`.replaceAll(/\s+/g, ' ')
  }
  const read = (name: string): string => readFileSync(join(cwd, 'schism-visits', name), 'utf8')
  return { cwd, schism, read }
}

const options = { timeout: 20 * 60_000 }

test('a suite becomes a few visits, a second recording adds to them, and one hunt searches all', options, async () => {
  const { cwd, schism, read } = createProject()
  const first = await schism('init --url-variable API_URL -- node suite.mjs')
  expect(first).toMatch(/^0 wrote app.schism.js and 1 visit in schism-visits\/ covered 3 of 6 routes that write/)
  expect(first).toMatch(
    /archive: it does not repeat in a new system: postTeamsArchive gets 409.*also used api:3000 without/,
  )
  expect(first).toContain('node has ended with exit code 3')
  expect(first).not.toContain('export ')
  const edited = `${read('postTeamsShip.js')}// An edit.\n`
  expect(edited).toMatch(
    /setup.*\/users.*\/login.*visit: .*postTeams: .*postTeamsPay: .*postTeamsShip: .*reads: \{\s+getTeams: .*\n {2}\},\n\}/s,
  )
  expect(edited).not.toContain('/version')
  writeFileSync(join(cwd, 'schism-visits/postTeamsShip.js'), edited)

  const second = await schism('init --url-variable API_URL -- node suite.mjs --more')
  expect(second).toMatch(
    /^0 wrote 1 visit in schism-visits\/ covered 4 of 7 .* export VISIT_KEY_SECRET=… npx schism hunt /,
  )
  expect(read('postTeamsShip.js')).toBe(edited)
  expect(readdirSync(cwd).toSorted().join()).toBe('app.schism.js,compose.yaml,schism-visits,server.pl,suite.mjs')
  expect(first + second + readdirSync(join(cwd, 'schism-visits')).map(read)).not.toMatch(/hidden|token\d/)

  const env = { VISIT_KEY_SECRET: 'hidden4711key' }
  expect(await schism('test')).toMatch(/^2\d* .*set the variable VISIT_KEY_SECRET.*valid: postTeamsShip/)
  const hunt = await schism('hunt --level 1 --jobs 1 --faults request:lose-answer', env)
  // Both visits begin with POST /teams, so four of their five steps are searched, with three cases each.
  // Each visit also has a run without calls.
  expect(hunt).toMatch(/^0 no violation; the search is complete up to level 1.* tested 14 cases/)
})

test('a suite is not run if the port of the application is in use, or if it cannot be found', options, async () => {
  const { cwd, schism } = createProject()
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const PORT = `${(server.address() as AddressInfo).port}`
  expect(await schism('init -- node suite.mjs', { PORT })).toMatch(/^254 .*port \d+ of api is in use/)
  server.close()
  expect(await schism('init -- node suite.mjs')).toMatch(/^254 .*no service publishes a fixed port/)
  expect(await schism('init --url-variable URL -- no-such-runner')).toMatch(/^254 .*no-such-runner: command not found/)
  expect(readdirSync(cwd)).toHaveLength(3)
})

test('a step that sends two writes with its own client may leave the first one', options, async () => {
  const { cwd, schism } = createProject()
  writeFileSync(join(cwd, 'app.schism.js'), OWN_CLIENT)
  const hunt = await schism('hunt --level 2 --jobs 1 --faults request:lose-answer,request:lose')
  expect(hunt).toMatch(/^0 no violation; the search is complete up to level [23]/)
})
