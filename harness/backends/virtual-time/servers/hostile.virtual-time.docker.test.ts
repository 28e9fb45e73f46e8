/** The malicious node of the container tests, under every fault that virtual time has. */
import { spawn } from 'node:child_process'
import { lstatSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { loadPlugIns } from '../../../base/catalog.ts'
import { random } from '../../../base/random.ts'
import { pathInPackage } from '../../../base/version.ts'
import { buildTopology } from '../../../run/schedule/topology.ts'
import { listSupervisedAbilities } from '../support.ts'
import system from '../testing/hostile-system.ts'

const planEveryFault = async () => {
  // This node is a script without connections, so it offers no request, no native thread and no list of members.
  const abilities: readonly string[] = listSupervisedAbilities({}).filter(
    (ability) => !['requests', 'preemption', 'membership'].includes(ability),
  )
  const faults = [...(await loadPlugIns('faults'))].filter(([, { needs }]) =>
    needs.every((ability) => abilities.includes(ability)),
  )
  // What a power failure undoes is a matter of chance, so it comes several times.
  const repeated = faults.flatMap((one) => Array(one[0] === 'lose-unsynced' ? 6 : 1).fill(one))
  return (repeated as typeof faults).map(([name, fault], index) => {
    const plan = fault.plan(buildTopology(system as never, 2), random(index), 0)
    // Some faults refuse to hit half of the nodes unless they are forced.
    const forced = fault.schema.safeParse({ ...(plan as object), force: true })
    return { at: 0.5 + index, for: 0.3, fault: name, plan: forced.data ?? plan }
  })
}

test.each(['ext4', 'posix'])('no fault lets it change a file or a process of the host (%s)', async (rules) => {
  const folder = mkdtempSync(join(tmpdir(), 'schism-hostile-'))
  const victim = spawn('sleep', ['600'])
  onTestFinished(() => {
    victim.kill('SIGKILL')
    rmSync(folder, { recursive: true })
  })
  const markers = join(folder, 'markers')
  mkdirSync(markers)
  writeFileSync(join(markers, 'wal'), 'a file of the host\n')
  // ctime changes with the content, the mode and the owner, and no program can set it back.
  const readHost = () => ({
    files: ['.', ...readdirSync(markers)].map((name) => [name, lstatSync(join(markers, name)).ctimeMs]),
    status: readFileSync(`/proc/${victim.pid}/status`, 'utf8').match(/^(State|voluntary_ctxt).*/gm),
  })
  const episodes = await planEveryFault()
  writeFileSync(join(folder, 'plan.json'), JSON.stringify({ episodes }))
  // On a busy host, the marker process may still be starting.
  await expect.poll(() => readHost().status![0]).toContain('sleeping')
  const before = readHost()

  const attack = readFileSync(pathInPackage('harness/backends/docker/testing/hostile-node.pl'), 'utf8')
  const options = Object.entries({ attack, folder: markers, pid: victim.pid })
  const { all } = await execa(
    'node',
    [
      resolve(pathInPackage('bin/schism.mjs')),
      'test',
      join(import.meta.dirname, '../testing/hostile-system.ts'),
      ...`--backend virtual-time --plan plan.json --lenient-faults --rate 2 --seed 1 --disk-rules ${rules}`.split(' '),
      ...['--time-limit', `${episodes.length + 15}`, '--store', 'runs'],
      ...options.flatMap(([name, value]) => ['--option', `${name}=${value}`]),
    ],
    { cwd: folder, all: true, reject: false },
  )
  expect(readHost()).toEqual(before)
  expect(all).toContain('cluster ready')
  const history = readFileSync(join(folder, 'runs/latest/history.jsonl'), 'utf8')
  const injected = [...history.matchAll(/^.*"phase":"injected".*$/gm)].map(([line]) => JSON.parse(line).f)
  expect(new Set(injected), all).toEqual(new Set(episodes.map(({ fault }) => fault)))
  expect(injected).toEqual(expect.arrayContaining(['wipe', 'disk-error', 'syscall:crash', 'clock-jump']))
})
