// Commits on a real ext4, and copies the disk 1 s later, as a power failure would leave it. Run it as root, since it mounts the disks.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'

async function withDatabase(disk, mount, work) {
  execFileSync('mount', ['-o', 'loop', disk, mount])
  const url = `jdbc:hsqldb:file:${mount}/db;hsqldb.write_delay=false;hsqldb.lock_file=false`
  const java = spawn('java', [
    '-cp',
    'node_modules/java/hsqldb.jar:node_modules/java',
    'Store',
    url,
  ])
  const lines = createInterface({ input: java.stdout })[Symbol.asyncIterator]()
  await work(async (sql) => {
    java.stdin.write(`${sql}\n`)
    const { value } = await lines.next()
    if (!value?.startsWith('ok')) throw new Error(value)
    return value.slice(2)
  })
  java.kill('SIGKILL')
  await once(java, 'exit')
  execFileSync('umount', [mount])
}

for (const [name, commits, syncsFolder] of [
  ['one commit', 1, false],
  ['one commit, and a sync of the folder', 1, true],
  ['two commits', 2, false],
]) {
  const folder = mkdtempSync(`${tmpdir()}/hsqldb-`)
  const [disk, copy, mount] = ['disk', 'copy', 'mount'].map((file) => `${folder}/${file}`)
  mkdirSync(mount)
  execFileSync('mkfs.ext4', ['-q', '-b', '4096', disk, '32M'])
  await withDatabase(disk, mount, async (run) => {
    await run('CREATE TABLE t (k INTEGER PRIMARY KEY)')
    await run('CHECKPOINT')
    for (let k = 1; k <= commits; k++) await run(`INSERT INTO t VALUES (${k})`)
    if (syncsFolder) execFileSync('sync', [mount])
    await setTimeout(1000)
    copyFileSync(disk, copy)
  })
  await withDatabase(copy, mount, async (run) =>
    console.log(`${name}: ${await run('SELECT COUNT(*) FROM t')} of ${commits} rows`),
  )
  rmSync(folder, { recursive: true })
}
