/**
 * Real runtimes and servers repeat byte for byte, and go on exactly from a snapshot. `main.ts` runs this on arm64.
 */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { describe, expect, test } from 'vitest'
import { FIXED_VARIABLES } from '../../../harness/backends/virtual-time/program-sandbox.ts'
import { openJournal, runBranch, SHARED } from '../../../harness/backends/virtual-time/testing/branches.ts'
import { seconds } from '../../../harness/base/clock.ts'

const folder = mkdtempSync(join(tmpdir(), 'programs-'))

/** Each program races, prints times and random numbers, reads a line, and does the same again. */
const GO = `package main
import ("crypto/rand"; "fmt"; "sync"; "time")
func race() {
  var group sync.WaitGroup
  for name := range map[int]bool{1: true, 2: true, 3: true, 4: true} {
    group.Add(1)
    go func(name int) {
      defer group.Done()
      for bytes, i := make([]byte, 4), 0; i < 5; i++ {
        rand.Read(bytes)
        time.Sleep(time.Millisecond)
        fmt.Println(name, time.Now().UnixNano(), bytes)
      }
    }(name)
  }
  group.Wait()
}
func main() { race(); fmt.Scanln(new(string)); race(); fmt.Println("done") }`

const NODE = `
const race = () => Promise.all([1, 2, 3, 4].map(async (name) => {
  for (let i = 0; i < 5; i++) {
    const bytes = await require('util').promisify(require('crypto').randomBytes)(4)
    console.log(name, process.hrtime.bigint(), Math.random(), bytes.toString('hex'))
  }
}))
race().then(() => process.stdin.once('data', () => race().then(() => { console.log('done'); process.exit() })))`

const PYTHON = `
import os, threading, time
def work(name):
    for _ in range(5):
        time.sleep(0.001)
        print(name, time.time_ns(), os.urandom(4).hex(), hash("text"), id(object()))
def race():
    threads = [threading.Thread(target=work, args=[name]) for name in range(4)]
    for thread in threads: thread.start()
    for thread in threads: thread.join()
race(); input(); race(); print("done")`

const REDIS = `
redis-server --appendonly yes & sleep 1
redis-cli sadd set a b c d e f; redis-cli set brief 1 px 5000; redis-cli set lasting done
read line
redis-cli spop set 3; redis-cli time; sleep 5; redis-cli exists brief; redis-cli get lasting`

const ETCD = `
ETCD_UNSUPPORTED_ARCH=arm64 etcd 2>&1 & sleep 2
etcdctl put key done; etcdctl lease grant 100
read line
etcdctl lease grant 100; etcdctl get key`

const buildGo = async (): Promise<readonly string[]> => {
  writeFileSync(join(folder, 'main.go'), GO)
  await execa('go', ['build', '-o', 'main', 'main.go'], { cwd: folder, env: { CGO_ENABLED: '0' } })
  return ['/programs/main']
}

describe.each([
  ['Go', buildGo],
  ['Node', async () => ['node', '-e', NODE]],
  ['Python', async () => ['python3', '-S', '-c', PYTHON]],
  ['Redis', async () => ['sh', '-c', REDIS]],
  ['etcd', async () => ['sh', '-c', ETCD]],
])('%s', (_, prepare) => {
  test('repeats byte for byte, also from a snapshot, and differs for another seed', async () => {
    const argv = await prepare()
    const options = {
      hasJail: true,
      env: { ...FIXED_VARIABLES, PATH: '/usr/bin' },
      mounts: [[folder, '/programs']],
      checkpointNs: seconds(3),
      spinLimitMs: 120_000,
    } as const
    const first = await runBranch(argv, 'a', options)
    expect(first).toMatchObject({
      exit: 0,
      stuck: undefined,
      output: expect.stringMatching(/^done$/m),
    })
    expect((await runBranch(argv, 'a', { ...options, seed: 2 })).output).not.toBe(first.output)

    // The first two of these start from the beginning, and the others from a snapshot.
    const journal = openJournal()
    for (const line of 'abcd') expect(await runBranch(argv, line, { ...options, journal })).toEqual(first)
    expect(journal.counts).toMatchObject(SHARED)
  })
})
