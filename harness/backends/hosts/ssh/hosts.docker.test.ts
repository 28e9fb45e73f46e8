/** Runs the built `schism` against three hosts with a real `sshd`, and looks at the hosts from behind its back. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { createTestFolder, writerIn } from '../../../../results/testing/folders.ts'
import { startTestHosts, type TestHosts } from '../testing/ssh-hosts.ts'

const root = join(import.meta.dirname, '../../../..')
const systemFile = join(root, 'examples/system/etcd.ts')
const cwd = createTestFolder()

let hosts: TestHosts
let untouched: readonly string[]

/** A firewall that needs connection tracking, a rule in the table that delays use, and another process called etcd. */
const BYSTANDERS = `nft 'table inet own { chain input { type filter hook input priority 0; policy drop; iif lo accept;
    ct state established accept; tcp dport { 22, 2379, 2380, 7000 } accept; }; }'
  iptables-nft -t security -A INPUT -p tcp --dport 7001 -j ACCEPT; iptables-nft -t security -P OUTPUT ACCEPT
  mkdir /own; cp /bin/sleep /own/etcd; setsid /own/etcd 100000 >/dev/null 2>&1 &`

/** All that schism may change on a host. */
const SURVEY = `nft -s list ruleset; ls -d /data /var/lib/schism /etc/schism 2>/dev/null
  ps -eo state,args | sed 's/^[RD]/S/' | grep -E '^. (schism-|etcd|/own|perl)' | cut -c1-20 | sort`

const onAll = (script: string) => Promise.all(hosts.names.map((name) => hosts.shell(name, script)))

/** schism does not wait for the end of its agents and their guards. */
const surveyAfterLogout = async () => {
  const isOver = async () => (await onAll(SURVEY)).every((text) => !/schism-(agent|guard)/.test(text))
  await vi.waitUntil(isOver, { timeout: 10_000, interval: 200 })
  return onAll(SURVEY)
}

beforeAll(async () => {
  hosts = await startTestHosts(cwd)
  await onAll(BYSTANDERS)
  await vi.waitUntil(async () => (await onAll(SURVEY)).every((text) => text.includes('S /own/etcd')), 60_000)
  untouched = await onAll(SURVEY)
})
afterAll(() => hosts?.remove())

const schism = (...args: readonly string[]) =>
  execa(process.execPath, [join(root, 'bin/schism.mjs'), ...args], {
    cwd,
    env: { NO_COLOR: '1', XDG_STATE_HOME: join(cwd, 'state') },
    reject: false,
    all: true,
  })

const run = async (...args: readonly string[]): Promise<string> => {
  const { exitCode, all } = await schism(...args)
  return `${exitCode} ${all}`.replaceAll(/\s+/g, ' ')
}

const viaSsh = (names = hosts.names.join()) => ['--hosts', names, '--ssh-config', hosts.sshConfig]
const onHosts = (ports = '2379,2380') => [...viaSsh(), '--ports', ports]

const planned = (seconds: number, ...episodes: readonly (readonly [fault: string, plan: object])[]) => {
  const plan = { episodes: episodes.map(([fault, plan]) => ({ at: 1, for: seconds - 2, fault, plan })) }
  return ['test', systemFile, '--time-limit', `${seconds}`, '--plan', writerIn(cwd)('plan.json', JSON.stringify(plan))]
}

/** Starts a run, and returns once all its faults are in effect. */
const startFaults = async (more: readonly string[], ...episodes: readonly (readonly [string, object])[]) => {
  const running = schism(...planned(300, ...episodes), ...onHosts(), ...more)
  let output = ''
  running.all!.on('data', (text) => {
    output += text
  })
  const isActive = () => episodes.every(([fault]) => output.includes(`${fault} on `))
  await expect.poll(() => isActive() || output, { timeout: 180_000 }).toBe(true)
  return { kill: () => running.kill('SIGKILL'), ended: running }
}

const expectWithin30s = (look: () => Promise<unknown>) => expect.poll(look, { timeout: 30_000, interval: 500 })

const isolation = ['partition', { shape: 'isolate', targets: ['n1'] }] as const
const skew = ['clock-jump', { targets: ['n1'], ms: 3_600_000 }] as const
const pause = ['pause', { targets: ['n2'] }] as const

test('doctor passes root and a user with sudo, and names what another user and an unknown host key lack', async () => {
  expect(await run('doctor', ...viaSsh())).toMatch(/^0 (?!.*(limited|missing)).*ok h3 clock/)
  expect(await run('doctor', ...viaSsh('guest@h1'))).toMatch(/^253 .*missing guest@h1 .*"sudo -n"/)
  const config = writerIn(cwd)('other', readFileSync(hosts.sshConfig, 'utf8').replace('/known_hosts', '/none'))
  expect(await run('doctor', '--hosts', 'h1', '--ssh-config', config)).toMatch(/^253 .*Host key verification failed/)
})

test.each(['containers', 'hosts'])('one system file finds the stale serializable read of etcd on %s', async (place) => {
  const args = [...planned(14, isolation), '-o', 'reads=serializable', ...(place === 'hosts' ? onHosts() : [])]
  expect(await run(...args)).toMatch(/^1 .*dropped on 4 of 4 cut links.*VIOLATION.*stale/i)
  expect(await surveyAfterLogout()).toEqual(untouched)
})

test('a data folder with data and a port that is not named stop the run, and the hosts stay as they were', async () => {
  await hosts.shell('h2', 'mkdir /data; echo mine > /data/file')
  expect(await run(...planned(5, isolation), ...onHosts())).toMatch(/^253 .*h2: the data folder \/data is not empty/)
  expect(await hosts.shell('h2', 'cat /data/*; rm -r /data')).toBe('mine')
  expect(await run(...planned(5, isolation), ...onHosts('2379'))).toMatch(/^254 .*port 2380 of n\d; add it to --ports/)
  expect(await surveyAfterLogout()).toEqual(untouched)
})

test('after a SIGKILL of schism, its nodes, rules and data go; clean does it where the guard is dead too', async () => {
  const { kill } = await startFaults([], isolation, skew, pause)
  expect(await run('doctor', ...viaSsh('h1'))).toMatch(/^253 .*h1 is in use by the run/)
  await hosts.shell('h3', `kill -9 $(ps -eo pid,args | awk '$2 ~ /^schism-(guard|agent)$/ { print $1 }')`)
  kill()
  await expectWithin30s(async () => (await onAll(SURVEY)).slice(0, 2)).toEqual(untouched.slice(0, 2))
  expect(await hosts.shell('h3', SURVEY)).toContain('table inet schism')
  expect(await run('clean', ...viaSsh())).toMatch(/^0 h1: nothing was left .* h3: undid/)
  await expect.poll(() => onAll(SURVEY)).toEqual(untouched)
})

describe('with nodes that already run', () => {
  const attach = ['--attach', '--start-command', 'sh "/own/start etcd"', '--log-command', 'tail -Fn0 /own/log']
  let attached: readonly string[]

  /** Whether each member answers a linearizable read, with a clock that is right. */
  const readHealth = () =>
    Promise.all(
      hosts.addresses.map(async (address) => {
        const request = { method: 'POST', body: '{"key":"YQ=="}', signal: AbortSignal.timeout(3000) }
        const answer = await fetch(`http://${address}:2379/v3/kv/range`, request).catch(() => undefined)
        return answer?.ok && Math.abs(Date.parse(answer.headers.get('date')!) - Date.now()) < 60_000
      }),
    )

  beforeAll(async () => {
    const cluster = hosts.addresses.map((address, nth) => `m${nth}=http://${address}:2380`).join()
    for (const [nth, address] of hosts.addresses.entries()) {
      const urls = (port: number) => `http://${address}:${port}`
      const command = `exec etcd --name m${nth} --data-dir /own/data --initial-cluster ${cluster} --listen-peer-urls ${urls(2380)} \
        --initial-advertise-peer-urls ${urls(2380)} --listen-client-urls ${urls(2379)} --advertise-client-urls ${urls(2379)}`
      const script = `echo '${command} >>/own/log 2>&1' > '/own/start etcd'; setsid sh '/own/start etcd' >/dev/null 2>&1 &`
      await hosts.shell(hosts.names[nth]!, script)
    }
    await vi.waitUntil(async () => (await readHealth()).every(Boolean), 120_000)
    attached = await onAll(SURVEY)
  })

  test('schism starts no second node on their ports', async () => {
    expect(await run(...planned(5, isolation), ...onHosts())).toMatch(/^253 .*port 23\d\d is in use by etcd/)
  })

  test('the hosts are healthy within 30 s of a SIGKILL during faults, even one that has gone silent', async () => {
    const slow = ['slow', { links: { of: ['n2'], with: 'clients' }, ms: 200 }] as const
    const { kill } = await startFaults(attach, isolation, skew, pause, slow, ['kill', { targets: ['n3'] }])
    const during = await onAll(SURVEY)
    expect(during[1]).toMatch(/schism-in.*S \/own\/etcd.*T etcd/s)
    expect(during[2]).not.toContain('S etcd')
    // The partition leaves the other ports of a peer open.
    const knock = `timeout 20 bash -c 'exec 3<>/dev/tcp/${hosts.addresses[0]}/7000'`
    expect(await hosts.shell('h2', knock)).toContain('Connection refused')
    await hosts.shell(
      'h1',
      `nft 'table inet silence { chain c { type filter hook input priority 0; tcp dport 22 drop; }; }'`,
    )
    kill()
    await expectWithin30s(readHealth).toEqual([true, true, true])
    await hosts.shell('h1', 'nft delete table inet silence')
    await expect.poll(() => onAll(SURVEY)).toEqual(attached)
  })

  test.each([
    ['appended', 'echo ALARM today >> /own/log'],
    ['written over the old ones', '{ echo ALARM today; seq 100; } > /own/log'],
  ])("a log file's old lines do not fail a run, and new ones do if they are %s", async (how, write) => {
    const logs = "{ files: ['/own/log'], failOn: [/ALARM/] }"
    const ready = `async (cluster) => { await cluster.exec('n2', ['sh', '-c', '${write}']) }`
    const source = `import etcd from ${JSON.stringify(systemFile)}; export default { ...etcd, logs: ${logs}, ready: ${ready} }`
    await onAll('echo ALARM yesterday >> /own/log')
    const output = await run(
      'test',
      writerIn(cwd)(`${how[0]}-logs.mts`, source),
      '--time-limit',
      '2',
      ...onHosts(),
      '--attach',
    )
    expect(output).toMatch(/^1 (?!.*yesterday).*VIOLATION.*ALARM today/)
  })

  test('options name log files too, and a log that schism does not get leaves the run unknown', async () => {
    const args = ['test', systemFile, '--time-limit', '2', ...onHosts(), '--attach', '--fail-on-log', 'ALARM']
    expect(await run(...args, '--log-files', '/own/log')).toMatch(/^0 .*VALID/)
    expect(await run(...args)).toMatch(/^2 .*does not get the output/)
    expect(await run(...args, '--log-command', 'tail -f /own/typo')).toMatch(/^2 .*UNKNOWN.*--log-command ended/)
  })

  test('a later run is not misled by the old data, and a node that it kills comes back', async () => {
    const output = await run(...planned(6, ['kill', { targets: ['n1'] }]), ...onHosts(), ...attach)
    expect(output).toMatch(/^0 .*1 of 1 processes run again.*VALID/)
  })
})
