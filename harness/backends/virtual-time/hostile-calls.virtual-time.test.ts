import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { runSupervised, SANITIZERS } from './testing/supervised.ts'

const WANTED_CALLS = Number(process.env.SCHISM_HOSTILE_CALLS ?? 100_000)
const ARGV = ['/hostile-calls', '40']

/** Builds an image that has only the program, so that no call can reach a file of the host. */
const buildImage = async (): Promise<string> => {
  const image = mkdtempSync(join(tmpdir(), 'schism-hostile-'))
  onTestFinished(() => rmSync(image, { recursive: true }))
  for (const folder of ['tmp', 'data/folder']) mkdirSync(join(image, folder), { recursive: true })
  const table = ['calls/calls.c', 'tracee/differences.def'].map((path) =>
    readFileSync(join(import.meta.dirname, 'supervisor', path), 'utf8'),
  )
  const names = table.join('').match(/(?<=^( +|REFUSED_)CALL\()\w+/gm)!
  const { stdout: known } = await execa('cc', ['-dM', '-E', '-include', 'sys/syscall.h', '-'], {
    input: '',
  })
  const calls = names.map((name) => `SYS_${name}`).filter((name) => known.includes(`#define ${name} `))
  expect(calls.length).toBeGreaterThan(130)
  const source = join(import.meta.dirname, 'testing/hostile-calls.c')
  await execa('cc', ['-w', '-static', '-pthread', `-DCALLS=${calls}`, '-o', join(image, ARGV[0]!), source, '-lrt'])
  return image
}

test('system calls with hostile arguments give no report of a sanitizer, no hang and no crash', async () => {
  const jail = { image: await buildImage(), user: 0, group: 0, hasInit: false }
  let calls = 0
  const count = (text: string): void => {
    for (const line of text.match(/^\d{1,3}$/gm) ?? []) calls += Number(line)
  }
  for (let seed = Math.abs(fc.readConfigureGlobal().seed!); calls < WANTED_CALLS; seed++) {
    const reasons: string[] = []
    const before = calls
    const { stuck } = await runSupervised(ARGV, {
      flags: SANITIZERS,
      seed,
      jail,
      onOutput: count,
      // The second node is a peer, and has a disk that can lose its unsynced changes.
      onStart: (_, supervisor) => {
        supervisor.createJail(1, 'peer', jail)
        supervisor.send('add_disk', { node: 1, folder: '/data', rules: seed % 2 })
        supervisor.send('capture_disk', { node: 1 })
        const handlers = {
          onOutput: (_: unknown, bytes: Buffer) => count(`${bytes}`),
          onStuck: (why: string) => reasons.push(why),
          onExit: () => {},
        }
        supervisor.startTree({ node: 1, env: {}, folder: '/', argv: ARGV }, handlers)
      },
    })
    // The supervisor may give a program up for what it does, such as a signal that it has forged. It must never let it
    // sleep in the kernel.
    for (const reason of stuck ? [stuck, ...reasons] : reasons)
      expect(reason, `seed ${seed}`).toMatch(/job control|memory that holds the virtual clock|from outside the run/)
    if (stuck === undefined) expect(calls).toBeGreaterThan(before)
  }
})
