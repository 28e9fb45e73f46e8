/** Exact replays of programs on virtual time, from the command line. */
import { cpSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { DEFAULT_CHECK_LIMITS } from '../judge/limits.ts'
import { createJobRunner, WITHOUT_ISOLATION } from '../testing/built.ts'
import { commandIn } from '../testing/command.ts'

const root = join(import.meta.dirname, '../..')
const cwd = mkdtempSync(join(tmpdir(), 'schism-virtual-time-'))
cpSync(join(root, 'corpus/programs'), cwd, { recursive: true })
/** What a program writes to its project is thrown away, so it reports here. */
const outside = mkdtempSync(join(tmpdir(), 'schism-outside-'))
const schism = commandIn({ cwd })
const finding = ['findings/once.mjs/divergence', '--program', './once.mjs']
const read = (file: string): string => readFileSync(join(cwd, file), 'utf8')

/**
 * Writes a shell script that runs `first`, and then answers every request with the same ID. It starts much faster than
 * Node.
 */
const writeScript = (first = ''): readonly string[] => {
  const answer = `{"src":"\\2","dest":"\\1","body":{"type":"\\4_ok","in_reply_to":\\3,"id":'$id'}}`
  const request = '.*"src":"(\\w+)".*"dest":"(\\w+)".*"msg_id":(\\w+).*"type":"(\\w+)".*'
  const script = `#!/bin/sh\nid=1\n${first}\nexec sed -uE 's/${request}/${answer}/'\n`
  writeFileSync(join(cwd, 'ids.sh'), script, { mode: 0o755 })
  return '--program ./ids.sh -w unique-ids --nodes 1 --time-limit 1 --rate 5 --seed 1'.split(' ')
}

test('the stored finding of a program runs only if the user names the program, and replays exactly', async () => {
  expect((await schism('replay', finding[0]!)).stderr).toMatch(/names code that you have not run/)
  const { stdout } = await schism('replay', ...finding, '--runs', '2')
  expect(stdout).toMatch(/^VIOLATION .*3 nodes on virtual time.*divergence/s)
  expect(stdout).toContain('2 of 2 replays gave the same history')
})

test("CI replays a finding on virtual time, and runs entries on the configuration's backend", async () => {
  const system = { program: './once.mjs', workload: 'broadcast' }
  const entry = { system, nodes: 1, timeLimit: 1, options: { settle: '1ms' } }
  const config = { backend: 'programs', findings: 'findings', again: 0, jobs: 1, runs: [entry] }
  writeFileSync(join(cwd, 'schism.config.json'), JSON.stringify(config))
  const { stdout, stderr } = await schism('ci', '--json')
  expect(JSON.parse(stdout).cases, stderr).toMatchObject([
    { backend: 'virtual-time', result: 'violation' },
    { backend: 'programs', result: 'passed' },
  ])
})

test('a hunt calls its finding exact only if the replays agree', async () => {
  const hunt = async (first: string) =>
    (await schism('hunt', ...writeScript(first), '-f', 'none', '--shrink-runs', '1', '--jobs', '1')).stdout
  expect(await hunt('')).toMatch(/^replays +exact in 2 of 2 replays; confirmed in real time: run 1 /m)
  // A folder outside the project keeps its files from one run to the next.
  expect(await hunt(`echo >> ${outside}/starts; id=$(wc -l < ${outside}/starts)`)).toMatch(
    /^replays +not exact: the nodes' output first differs at system call \d+: write by\s+thread/m,
  )
  expect((await schism('replay', 'latest', '--runs', '2', '--jobs', '1')).stderr).toMatch(
    /the replays differ from each other: .* system call \d+/,
  )
})

test('a violation does not hide that another run has failed', async () => {
  const words = writeScript(`[ -e ${outside}/started ] && exit 3; touch ${outside}/started`)
  const { exitCode, stderr } = await schism('test', ...words, '--runs', '2', '--jobs', '1')
  expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/a run with seed 2 failed: .*n0/)])
})

test('if its seed misses the bug, a replay tries others, and does not call a long run fixed', async () => {
  // With about half of the seeds, each answer has its own ID.
  const distinct = `id='"\\1-\\3"'`
  const sometimes = `[ $(($(od -An -N1 -tu1 /dev/urandom) % 2)) = 0 ] || ${distinct}`
  const words = writeScript(sometimes).slice(0, -2)
  const hunt = '-f none --seeds 1..12 --shrink-runs 0 --jobs 1 --keep near --json'.split(' ')
  const { finding } = JSON.parse((await schism('hunt', ...words, ...hunt)).stdout)
  const text = readFileSync(finding, 'utf8')
  expect(text).not.toContain(cwd)
  const { results } = JSON.parse((await schism('replay', finding, '--seeds', '1..4', '--jobs', '1', '--json')).stdout)
  const seed = 1 + results.findIndex(({ outcome }: { outcome: string }) => outcome === 'valid')
  writeFileSync(finding, JSON.stringify({ ...JSON.parse(text), seed }))
  const living = await schism('replay', finding, '--jobs', '1')
  expect(living.stdout).toMatch(/the bug is still there.*\nto update the finding: npx schism shrink/)
  expect(living.exitCode).toBe(1)
  writeScript(distinct)
  const fixed = await schism('replay', finding, '--jobs', '1')
  expect(fixed.stdout).toMatch(/not seen in \d+ variants .* That is no proof, because it is not minimized/)
  expect(fixed.exitCode).toBe(0)
})

test('a hunt says why it could not try its finding in real time', async () => {
  const program = writeScript('[ $(date +%Y) = 2030 ] || exit')
  const { stdout } = await schism('hunt', ...program, '-f', 'none', '--shrink-runs=1', '--jobs=1', '--verbose')
  expect(stdout).toMatch(/^not tried in real time: .*n0/m)
})

const REFUSED = "perl -e 'exit(syscall(278, 0, 0, 0, 0) < 0)'"

test('a program that gives up after a refused call is unknown', async () => {
  const first = `${REFUSED} || exit 9`
  const { stdout, exitCode } = await schism('test', ...writeScript(first))
  expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(/n0 met vmsplice\(0, 0, 0, 0\).* use --backend programs/)
  expect(exitCode).toBe(2)
})

test('--stop-at shows the files, the logs and the untraced process of a node at that instant', async () => {
  const ticks = 'for n in 1 2 3; do echo $n | tee $SCHISM_DATA/tick >&2; sleep 0.3; done &'
  await schism('test', ...writeScript(ticks))
  const status = '/proc/$(sed -n "s/attach //p" n0/gdb)/status'
  const look = `cat n0/files/tick logs/n0.log ${status} > $SCHISM_CWD/seen; exit 3`
  const { exitCode, stderr } = await schism('replay', 'latest', '--stop-at=0.5s', '--exec', look)
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('the command ended with exit code 3')])
  expect(read('seen')).toMatch(/^2\n\S+ 1\n\S+ 2\nName:.*State:\tT.*TracerPid:\t0/s)
})

test('--stop-at goes on and back, and a visit does not change the run', async () => {
  const ticks = 'for n in 1 2 3; do echo $n >> $SCHISM_DATA/ticks; sleep 0.3; done &'
  await schism('test', ...writeScript(ticks))
  const goBackOnce = '[ $(wc -l < n0/files/ticks) = 3 ] && echo 0.2s > next'
  const look = `paste -s n0/files/ticks >> $SCHISM_CWD/tour; ${goBackOnce}; echo x >> n0/files/ticks`
  const stops = ['0.5s', '0.8s', '0.4s'].map((when) => `--stop-at=${when}`)
  expect(await schism('replay', 'latest', ...stops, '--exec', look)).toMatchObject({ exitCode: 0 })
  expect(read('tour')).toBe('1\t2\n1\t2\t3\n1\n1\t2\n')
})

test('--stop-at masks secrets in the logs and in the list of processes', async () => {
  const withSecret = commandIn({ cwd, env: { DB_PASSWORD: 'hunter2-horse' } })
  await withSecret('test', ...writeScript('echo login hunter2-horse >&2; sh -c "sleep 5; true" hunter2-horse &'))
  await withSecret('replay', 'latest', '--stop-at=0.5s', '--exec', 'cat logs/n0.log processes > $SCHISM_CWD/seen')
  expect(read('seen')).toMatch(/login .*sleep 5; true/s)
  expect(read('seen')).not.toContain('hunter2-horse')
})

test('a run of a search starts again by itself if its remembered beginning does not repeat', async () => {
  const words = writeScript('xargs -n1 sleep < $(dirname $0)/pauses')
  writeFileSync(join(cwd, 'pauses'), '0')
  await schism('test', ...words.with(1, join(cwd, 'ids.sh')))
  const runner = await createJobRunner()
  onTestFinished(() => runner.close())
  const spec = JSON.parse(read('results/runs/latest/run.json'))
  const { signal } = new AbortController()
  const context = { store: join(cwd, 'misled'), limits: DEFAULT_CHECK_LIMITS, signal }
  const run = async (pauses: string, timeLimitS: number, isSearch: boolean) => {
    writeFileSync(join(cwd, 'pauses'), pauses)
    const job = { spec: { ...spec, timeLimitS }, keep: 'always', kind: isSearch ? 'search' : 'test' } as const
    return readFileSync(join((await runner.run(job, context)).folder!, 'history.jsonl'), 'utf8')
  }
  await run('0.1', 1, true)
  expect(await run('0.1 0.2', 2, true)).toBe(await run('0.1 0.2', 2, false))
})

test('a branch repeats the run up to its moment, and then gives messages other delays', async () => {
  const words = '-w broadcast --nodes 2 --time-limit 1 -o settle=99ms --latency 9 --latency-dist uniform'
  await schism('test', '--program', join(cwd, 'once.mjs'), '--backend=virtual-time', ...words.split(' '))
  const spec = JSON.parse(read('results/runs/latest/run.json'))
  const job = { spec, keep: 'always', kind: 'retimed', from: { atNs: 6e8, seed: 2 } } as const
  const context = { store: join(cwd, 'branches'), limits: DEFAULT_CHECK_LIMITS }
  await (await createJobRunner()).run(job, { ...context, signal: new AbortController().signal })
  const [whole, branched] = ['results/runs', 'branches'].map((store) =>
    read(`${store}/latest/logs/messages.log`).split('\n'),
  )
  const firstOther = whole!.find((line, nth) => line !== branched![nth])
  expect(Number.parseFloat(firstOther!)).toBeGreaterThanOrEqual(0.6)
})

test('a program that does not start gets a hint about the sandbox', async () => {
  const { exitCode, stdout } = await schism('test', ...writeScript('exit 3'), '--json')
  expect([exitCode, stdout]).toEqual([253, expect.stringMatching(/no network.*--backend programs/)])
})

test('a hunt of a program that does not start ends with its output and its report', async () => {
  const { exitCode, stdout } = await schism('hunt', ...writeScript('echo no such module >&2; exit 3'), '--runs', '1')
  expect([exitCode, stdout]).toEqual([
    253,
    expect.stringMatching(/SET-UP ERROR .*no such module.*\nreport +\S+report\.html$/s),
  ])
  expect(stdout).not.toContain('never tested')
})

test('a crash after the start is a violation without a hint about the sandbox, whatever the log says', async () => {
  const command = 'cat ../lib; echo SSH_KEY_FILE is not set >&2'
  const { stdout, exitCode } = await commandIn({ cwd, env: { SSH_KEY_FILE: 'key' } })(
    'test',
    ...writeScript(`(sleep 0.1; ${command}; kill $$) &`),
  )
  expect(stdout).toMatch(/^VIOLATION +ids.sh crashed/)
  expect(stdout).not.toContain('--backend programs')
  expect(exitCode).toBe(1)
})

test('more nodes than the supervisor has are refused', async () => {
  const words = ['--program=./once.mjs', '-w', 'echo', '--nodes=300', '--backend=virtual-time']
  expect((await schism('test', ...words)).stderr).toContain('at most 200 nodes; use --backend programs')
})

test('a program can be a relative link out of its project', async () => {
  const project = mkdtempSync(join(tmpdir(), 'schism-virtual-time-'))
  const words = writeScript()
  symlinkSync(join('..', cwd.split('/').at(-1)!, 'ids.sh'), join(project, 'ids.sh'))
  expect((await commandIn({ cwd: project })('test', ...words)).stdout).toMatch(/^VIOLATION/)
})

test('Ctrl-C ends a run whose program spins', async () => {
  const words = writeScript(`touch ${outside}/spins; while :; do :; done`)
  const running = execa('node', [join(root, 'bin/schism.mjs'), 'test', ...words], {
    cwd,
    reject: false,
  })
  await expect.poll(() => readFileSync(join(outside, 'spins'), 'utf8')).toBe('')
  running.kill('SIGINT')
  const { stdout } = await running
  expect(stdout).toMatch(/^INTERRUPTED/)
  expect(stdout).not.toContain('computed for')
  expect(read('results/runs/latest/verdict.json').match(/"code": ?"interrupted"/g)).toHaveLength(1)
})

test('without the supervisor, a test and a replay say that they use real time', async () => {
  const darwin = `--import=data:text/javascript,Object.defineProperty(process,'platform',{value:'darwin'})`
  const onMac = (...words: readonly string[]) =>
    execa('node', [darwin, join(root, 'bin/schism.mjs'), ...words], {
      cwd,
      env: WITHOUT_ISOLATION,
      reject: false,
    })
  await schism('test', ...writeScript())
  expect((await onMac('replay', 'latest')).stderr).toMatch(/needs Linux.*; using --backend programs/)
  expect((await onMac('test', ...writeScript())).stderr).toMatch(/running in real time: .*Linux/)
})
