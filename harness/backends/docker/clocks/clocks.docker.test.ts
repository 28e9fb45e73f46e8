import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { monotonicMs, wallTime } from '../../../base/clock.ts'
import { random } from '../../../base/random.ts'
import type { RunningCluster } from '../../cluster.ts'
import {
  type ClockShift,
  encodeHeader,
  HEADER_BYTES,
  noShift,
  noShifts,
  shiftTime,
} from '../../shared/agent/clocks/header.ts'
import { arm64, type Shim, x64 } from '../../shared/agent/clocks/shims.ts'
import { assembleCommand, parseShim, shimSources } from '../../shared/agent/clocks/testing/assemble.ts'
import { dockerCluster } from '../docker.ts'
import { logDuration, toyRequest, toySystem } from '../testing/toy-cluster.ts'

const text = (path: string): string => readFileSync(join(import.meta.dirname, path), 'utf8')

const FIRST = 3_600_000
const OTHER = -86_400_000

/**
 * How often the stress test patches and restores the clocks. A patch that ignored the threads' positions would crash
 * the process about once in a thousand changes.
 */
const CYCLES = 80

const shims: Readonly<Record<'x64' | 'arm64', Shim>> = { x64, arm64 }

/** n1 has four spinning threads, n2 and n3 one thread that does nothing but measure. */
const start =
  '[ -e /data/spin ] || cc -O2 -pthread -o /data/spin /src/spin.c && ' +
  `exec /data/spin /data/state ${FIRST} ${OTHER} $([ $(hostname) = n1 ] && echo 4 || echo 0)`
const cases = randomCases()
const request = toyRequest({
  nodes: 3,
  system: toySystem({
    image: {
      packages: ['gcc', 'libc6-dev', 'binutils-aarch64-linux-gnu', 'binutils-x86-64-linux-gnu', 'qemu-user'],
    },
    spec: () => ({
      argv: ['sh', '-c', start],
      files: {
        '/src/spin.c': text('testing/spin.c'),
        '/src/cases': Buffer.concat(cases.map(({ bytes }) => bytes)).toString('hex'),
        ...Object.fromEntries(
          ['asm/x86-64.s', 'asm/arm64.s', 'testing/drive-x64.s', 'testing/drive-arm64.s'].map((path) => [
            `/src/${path.split('/')[1]}`,
            text(`../../shared/agent/clocks/${path}`),
          ]),
        ),
      },
      dataFolder: '/data',
    }),
    ready: async (toy) => {
      for (const { name } of toy.nodes) await toy.exec(name, ['test', '-s', '/data/state'])
    },
  }),
})

let cluster: RunningCluster
beforeAll(async () => {
  cluster = await dockerCluster.up(request)
  await cluster.awaitReady(60_000, new AbortController().signal)
})
afterAll(() => cluster.down())

const wait = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))
const isArm = () => cluster.facts.processor === 'arm64'
const clocks = () => cluster.clocks!
const sh = (node: string, command: string) => cluster.exec(node, ['sh', '-c', command])

/** Returns the clock offsets that a node's program has measured, all taken after this call began. */
const readMeasurements = async (node: string) => {
  const read = async (): Promise<readonly number[]> =>
    (await cluster.exec(node, ['cat', '/data/state'])).trim().split(' ').map(Number)
  const [turn] = await read()
  // Wait for two more iterations, because the current one may have read the clock before this call.
  await expect.poll(async () => (await read())[0]! > turn! + 1, { timeout: 30_000 }).toBe(true)
  const [, answers, wrong, wallUs, monotonicUs] = await read()
  return {
    answers: answers!,
    wrong: wrong!,
    wallMs: wallUs! / 1000,
    monotonicMs: monotonicUs! / 1000,
  }
}

describe('the clocks of a docker cluster', () => {
  it('jump for a running program, and show the true time again once cleared', async () => {
    await logDuration('install', () => clocks().set(['n2'], { kind: 'jump', ms: FIRST }))
    const during = await readMeasurements('n2')
    expect(during.wallMs).toBeCloseTo(FIRST, 0)
    expect(during.monotonicMs).toBeCloseTo(0, 0)
    expect((await readMeasurements('n3')).wallMs).toBeCloseTo(0, 0)
    const { n2, n3 } = await clocks().read(['n2', 'n3'])
    expect(n2).toMatchObject([{ process: 'spin', offsetMs: FIRST, wantedMs: FIRST }])
    expect(n3).toMatchObject([{ process: 'spin', offsetMs: 0, wantedMs: 0 }])
    await logDuration('clear', () => clocks().clear('jump'))
    expect((await readMeasurements('n2')).wallMs).toBeCloseTo(0, 0)
  })

  it('drift and strobe on top of a jump, and each skew can be cleared separately', async () => {
    await clocks().set(['n2'], { kind: 'jump', ms: 1000 })
    const asked = monotonicMs()
    await clocks().set(['n2'], { kind: 'drift', ppm: 100_000 })
    const set = monotonicMs()
    await wait(1000)
    const before = monotonicMs()
    const drifted = (await readMeasurements('n2')).wallMs - 1000
    // The drift must be a tenth of the elapsed time. The timestamps around the two calls bound that time.
    expect(drifted).toBeGreaterThan(0.099 * (before - set))
    expect(drifted).toBeLessThan(0.101 * (monotonicMs() - asked))
    await clocks().clear('drift')
    expect((await readMeasurements('n2')).wallMs).toBeCloseTo(1000, 0)
    await clocks().set(['n2'], { kind: 'strobe', ms: 500, periodMs: 100 })
    const seen = new Set<number>()
    const both = async () => seen.add(Math.round((await readMeasurements('n2')).wallMs)).size
    await expect.poll(both, { timeout: 30_000 }).toBe(2)
    expect([...seen].toSorted((a, b) => a - b)).toEqual([1000, 1500])
    await clocks().clear('jump')
    await clocks().clear('strobe')
    expect((await readMeasurements('n2')).wallMs).toBeCloseTo(0, 0)
  })

  it('are shifted only in the named processes, and monotonic clocks are shifted on request', async () => {
    await clocks().set(['n2', 'n3'], { kind: 'jump', ms: 5000 }, { process: 'another' })
    expect((await readMeasurements('n2')).wallMs).toBeCloseTo(0, 0)
    await clocks().set(['n2'], { kind: 'jump', ms: 5000 }, { process: 'spin', monotonic: true })
    const { wallMs, monotonicMs } = await readMeasurements('n2')
    expect([wallMs, monotonicMs].map(Math.round)).toEqual([5000, 5000])
    await clocks().clear('jump')
    const after = await readMeasurements('n2')
    expect([after.wallMs, after.monotonicMs].map((ms) => Math.round(ms) + 0)).toEqual([0, 0])
  })

  it('are shifted in processes that start later, and after a restart', async () => {
    await clocks().set(['n3'], { kind: 'jump', ms: FIRST })
    // A new process that polls the time until it jumps.
    const looks = 'my $t = time; for (1 .. 3000) { last if time > $t + 1000; select(undef, undef, undef, 0.01) }'
    const asked = wallTime().getTime()
    const aheadS = Number(await cluster.exec('n3', ['perl', '-e', `${looks} print time`])) - FIRST / 1000
    expect(aheadS).toBeGreaterThanOrEqual(Math.floor(asked / 1000))
    expect(aheadS).toBeLessThanOrEqual(Math.ceil(wallTime().getTime() / 1000))
    await cluster.processes!.kill(['n3'])
    await cluster.processes!.start(['n3'])
    await expect
      .poll(async () => (await clocks().read(['n3'])).n3, { timeout: 30_000 })
      .toMatchObject([{ process: 'spin', offsetMs: FIRST }])
    expect((await readMeasurements('n3')).wallMs).toBeCloseTo(FIRST, 0)
    await clocks().clear('jump')
  })

  it('jump in a paused node without resuming it', async () => {
    // The thread of n2 sleeps. A spinning one may be paused in the few bytes that the patch replaces, and schism then
    // rightly refuses.
    await cluster.processes!.pause(['n2'])
    await logDuration('install, paused', () => clocks().set(['n2'], { kind: 'jump', ms: FIRST }))
    expect((await cluster.processes!.state('n2')).state).toBe('paused')
    const { n2 } = await clocks().read(['n2'])
    expect(n2).toMatchObject([{ process: 'spin', offsetMs: FIRST }])
    await logDuration('clear, paused', () => clocks().clear('jump'))
    expect((await cluster.processes!.state('n2')).state).toBe('paused')
    await cluster.processes!.resume(['n2'])
    expect(await readMeasurements('n2')).toMatchObject({ wrong: 0 })
  })

  it('jump in a process stopped by SIGSTOP without continuing it', async () => {
    const stateOf = () => sh('n2', 'sed "s/.*) //; s/ .*//" /proc/1/stat')
    // The signal must come from the host: PID 1 of a container ignores SIGSTOP from inside it.
    const { pid } = await cluster.processes!.state('n2')
    process.kill(pid!, 'SIGSTOP')
    await clocks().set(['n2'], { kind: 'jump', ms: FIRST })
    expect((await stateOf()).trim()).toBe('T')
    await clocks().clear('jump')
    expect((await stateOf()).trim()).toBe('T')
    await clocks().set(['n2'], { kind: 'jump', ms: OTHER })
    process.kill(pid!, 'SIGCONT')
    expect((await readMeasurements('n2')).wallMs).toBeCloseTo(OTHER, 0)
    await clocks().clear('jump')
  })

  it('can be shifted while processes constantly start and exit', async () => {
    const storm = 'for n in 1 2 3 4; do (while [ -e /tmp/storm ]; do /bin/true; done) & done; wait'
    const running = sh('n2', `touch /tmp/storm; ${storm}`)
    try {
      for (let change = 0; change < 40; change++) {
        await clocks().set(['n2'], { kind: 'jump', ms: FIRST + change })
        await clocks().clear('jump')
      }
    } finally {
      await sh('n2', 'rm /tmp/storm')
      await running
    }
    expect((await readMeasurements('n2')).wallMs).toBeCloseTo(0, 0)
  })

  it('cannot be shifted in a process that already has a tracer, and the error says why', async () => {
    // This program makes itself traced, creates /tmp/traced to say so, and runs until that file is removed.
    const traced = [
      // Fork, so that our own parent process becomes the tracer. Otherwise the parent could be runc, whose exit ends
      // the tracing.
      'if (my $child = fork) { 1 while waitpid($child, 0) > 0; exit }',
      `syscall(${isArm() ? 117 : 101}, 0, 0, 0, 0) >= 0 or die; open(my $file, ">", "/tmp/traced") or die; close $file`,
      'select(undef, undef, undef, 0.05) while -e "/tmp/traced"',
    ].join('; ')
    const running = cluster.exec('n2', ['perl', '-e', traced])
    await expect.poll(() => sh('n2', 'ls /tmp'), { timeout: 30_000 }).toContain('traced')
    const refusal = /^n2: the clock of process \d+ \(perl\) cannot be shifted: it cannot be traced/
    try {
      await expect(clocks().set(['n2'], { kind: 'jump', ms: FIRST })).rejects.toThrow(refusal)
    } finally {
      await sh('n2', 'rm /tmp/traced')
      await running
    }
    await clocks().clear('jump')
    expect((await readMeasurements('n2')).wallMs).toBeCloseTo(0, 0)
  })

  it('cannot be shifted in a node that runs a program in an emulator', async () => {
    // The program waits for ever, in pause or in ppoll.
    const [other, code] = isArm()
      ? ['x86_64', 'mov $34, %eax; syscall']
      : ['aarch64', 'mov x0, 0; mov x1, 0; mov x2, 0; mov x3, 0; mov x8, 73; svc 0']
    const assemble = `echo '.global _start; _start: ${code}' | ${other}-linux-gnu-as -o idle.o`
    const build = `${assemble} && ${other}-linux-gnu-ld -o idle idle.o`
    const mapped = 'until grep -q /idle /proc/$!/maps; do sleep 0.01; done'
    const run = `qemu-${other} idle >/dev/null 2>&1 & ${mapped}; echo $!`
    const pid = await sh('n3', `cd /tmp && ${build} || exit; ${run}`)
    try {
      await expect(clocks().set(['n3'], { kind: 'jump', ms: FIRST })).rejects.toThrow(
        /^n3: the clock of process \d+ \(qemu-\w+\) cannot be shifted: it runs a program for another processor/,
      )
    } finally {
      await sh('n3', `kill -9 ${pid}`)
    }
  })

  it('survive hundreds of changes while four threads read the time in a loop', async () => {
    const { pid } = await cluster.processes!.state('n1')
    const before = await readMeasurements('n1')
    for (let cycle = 0; cycle < CYCLES; cycle++) {
      await clocks().set(['n1'], { kind: 'jump', ms: FIRST })
      await clocks().set(['n1'], { kind: 'jump', ms: OTHER })
      await clocks().clear('jump')
    }
    const after = await readMeasurements('n1')
    expect(after.answers).toBeGreaterThan(before.answers)
    expect(after.wrong).toBe(0)
    expect(await cluster.processes!.state('n1')).toMatchObject({ state: 'running', pid })
  })
})

describe('the shims', () => {
  for (const name of ['x64', 'arm64'] as const)
    it(`match their assembly source on ${name}`, async () => {
      const { file, tools } = shimSources[name]
      const printed = await sh('n2', assembleCommand(`/src/${file}`, tools))
      expect(parseShim(printed)).toEqual(shims[name])
    })

  it('compute the same times as shiftTime on x64', () => drive('x64', isArm() ? 'qemu-x86_64 ' : ''))
  it('compute the same times as shiftTime on arm64', () => drive('arm64', isArm() ? '' : 'qemu-aarch64 '))
})

interface Case {
  readonly clock: number
  readonly t: bigint
  readonly wall: ClockShift
  readonly monotonic: ClockShift
  readonly bytes: Buffer
}

/** Cases for every clock ID, with shifts of all sizes. The seed is fixed, so that a failure reproduces. */
function randomCases(): readonly Case[] {
  const generator = random(4)
  const big = (limit: number): bigint => BigInt(Math.round((generator.float() * 2 - 1) * limit))
  const t0 = 1_800_000_000_000_000_000n
  const shift = (): ClockShift =>
    generator.int(0, 4) === 0
      ? noShift
      : {
          t0: t0 + big(1e12),
          offset: generator.pick([0n, big(1e9), big(1e15), -t0 * 2n]),
          rate: generator.pick([0n, big(2 ** 32 / 10), big(2 ** 20)]),
          half: generator.pick([0n, 1_000_000n + BigInt(generator.int(0, 1e9))]),
          amplitude: generator.pick([0n, big(1e12)]),
        }
  return Array.from({ length: 3000 }, () => {
    const clock = generator.pick([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 64, -6])
    const t = t0 + big(1e13)
    const [wall, monotonic] = [shift(), shift()]
    const start = Buffer.alloc(24)
    start.writeBigInt64LE(BigInt(clock), 0)
    start.writeBigInt64LE(t / 1_000_000_000n, 8)
    start.writeBigInt64LE(t % 1_000_000_000n, 16)
    const header = encodeHeader(generator.int(0, 255), { wall, monotonic }, noShifts)
    return { clock, t, wall, monotonic, bytes: Buffer.concat([start, header]) }
  })
}

/** Links the shim against a stub for the real clock, and compares every result with `shiftTime`. */
const drive = async (name: 'x64' | 'arm64', run: string): Promise<void> => {
  const { tools } = shimSources[name]
  const { labels } = shims[name]
  const folder = `/tmp/${randomBytes(4).toString('hex')}`
  const places = Object.entries({
    REAL: labels.real,
    HEADER: HEADER_BYTES,
    CLOCK_GETTIME: labels.clock_gettime,
    GETTIMEOFDAY: labels.gettimeofday,
    TIME: labels.time ?? 0,
  }).map(([key, value]) => `--defsym ${key}=${value}`)
  const printed = await sh(
    'n2',
    [
      `set -e; mkdir ${folder}; cd ${folder}`,
      `perl -e 'print pack("H*", shift)' ${shims[name].code} >shim`,
      `${tools}as ${places.join(' ')} -o o /src/drive-${name}.s`,
      `${tools}ld -N -o drive o`,
      `perl -ne 'print pack("H*", $_)' /src/cases >cases; ${run}./drive <cases | perl -0777 -ne 'print unpack("H*", $_)'`,
      `rm -r ${folder}`,
    ].join('; '),
  )
  const answers = Buffer.from(printed, 'hex')
  expect(answers.length).toBe(cases.length * 40)
  cases.forEach(({ clock, t, wall, monotonic }, n) => {
    const readField = (field: number) => answers.readBigInt64LE(n * 40 + field * 8)
    const kind = [0, 5, 8, 11].includes(clock) ? wall : monotonic
    const expected = [0, 1, 4, 5, 6, 7, 8, 9, 11].includes(clock) ? shiftTime(t, kind) : t
    const day = shiftTime(t, wall)
    const seconds = (ns: bigint) => ns / 1_000_000_000n
    expect({ n, clock: readField(0) * 1_000_000_000n + readField(1) }).toEqual({
      n,
      clock: expected,
    })
    expect(readField(2)).toBe(seconds(day))
    expect(readField(3)).toBe((day % 1_000_000_000n) / 1000n)
    if (name === 'x64') expect(readField(4)).toBe(seconds(day))
  })
}
