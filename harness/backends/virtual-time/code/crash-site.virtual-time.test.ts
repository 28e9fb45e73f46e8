import { execFileSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { describeEnding } from '../../../../checkers/run/processes.ts'
import { Journal } from '../journal.ts'
import { MOUNTS } from '../supervisor.ts'
import { mountHostPrograms, runSupervised, type SupervisedOptions } from '../testing/supervised.ts'

const folder = mkdtempSync(join(tmpdir(), 'schism-crash-'))

beforeAll(() => {
  chmodSync(folder, 0o755)
  execFileSync('cc', ['-O2', '-o', 'store', join(import.meta.dirname, '../testing/crashes.c')], { cwd: folder })
  execFileSync('strip', ['-o', 'stripped', 'store'], { cwd: folder })
})
afterAll(() => rmSync(folder, { recursive: true }))

const run = async (script: string, options: SupervisedOptions = {}): Promise<string> => {
  const { exit, site } = await runSupervised(['sh', '-c', script], { mounts: [[folder, '/app']], ...options })
  return describeEnding({
    ...(typeof exit === 'number' ? { exitCode: exit } : { signal: exit! }),
    ...(site && { site }),
  })
}

test.each([
  ['exec /app/store', 'SIGSEGV in replay_log (store)'],
  ['exec /app/store memcpy', 'SIGSEGV in copy_page (store)'],
  ['exec /app/store abort', 'SIGABRT in give_up (store)'],
  ['exec /app/store raise-in-handler', 'SIGSEGV in replay_log (store)'],
  ['exec /app/store raise-after-handler', 'SIGSEGV in replay_log (store)'],
  ['exec /app/store survive', 'SIGSEGV in main (store)'],
  ['/app/store; exit $?', 'exit code 139 after SIGSEGV in replay_log (store)'],
  ['/app/store; kill -SEGV $$', 'SIGSEGV in replay_log (store)'],
  ['/app/store; exit 1', 'exit code 1'],
  ['/app/store; /app/store wait & sleep 1; kill -SEGV $!; wait $!', 'exit code 139'],
])('"%s" ends with %s', async (script, ending) => {
  expect(await run(script)).toBe(ending)
})

test('a program without symbols gets an offset that addr2line can look up', async () => {
  const [, offset] = /^SIGSEGV in stripped\+(0x\w+)$/.exec(await run('exec /app/stripped'))!
  expect(`${execFileSync('addr2line', ['-fe', join(folder, 'store'), offset!])}`).toMatch(/^replay_log\n/)
})

test("a crash under Python's faulthandler names the library that has failed", async () => {
  const ending = await run('exec python3 -S -X faulthandler -c "import ctypes; ctypes.string_at(1)"')
  expect(ending).toMatch(/^SIGSEGV in .*_ctypes/)
})

test('a static function of C++ is named with its namespace', async () => {
  const input = 'namespace store { static int get(int *key) { return *key; } } int main() { return store::get(0); }'
  execFileSync('c++', ['-o', 'cache', '-x', 'c++', '-'], { cwd: folder, input })
  expect(await run('exec /app/cache')).toBe('SIGSEGV in store::get (cache)')
})

test('a crash of process 1 in a jail names its function', async () => {
  const onJail: SupervisedOptions['onJail'] = (supervisor) => {
    mountHostPrograms(supervisor)
    supervisor.bind(folder, `${MOUNTS}/app`)
    supervisor.send('mount', { node: 0, source: 'app', target: '/app' })
  }
  const ending = await run('exec /app/store abort', { jail: { image: folder }, folder: '/', onJail })
  expect(ending).toBe('SIGABRT in give_up (store)')
})

test('a run names the function if it gets its replies from the journal, or continues from a snapshot', async () => {
  const journal = new Journal()
  onTestFinished(() => journal.close())
  for (const input of ['a\n', 'a\n', 'b\n']) {
    const onStart: SupervisedOptions['onStart'] = (tree, supervisor, clock) => {
      clock.after(1e9, () => void clock.standStill(supervisor.markBranchPoint()))
      clock.after(2e9, () => tree.write(Buffer.from(input)))
    }
    const ending = await run('exec /app/store read', { journal, onStart })
    expect(ending).toBe('SIGABRT in give_up (store)')
  }
  expect(journal.counts).toMatchObject({ restores: 1, failures: 0 })
})
