// Fills a real disk, lets one commit fail, frees the space and restarts. Run it with `unshare -rm`, since it mounts a tmpfs.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { setTimeout } from 'node:timers/promises'
import { createNodeEngines } from '@surrealdb/node'
import { Surreal } from 'surrealdb'

const [script, step, folder] = process.argv.slice(1)
if (step) {
  const db = new Surreal({ engines: createNodeEngines() })
  await db.connect(`surrealkv://${folder}/db?sync=every`, { namespace: 'test', database: 'test' })
  const query = (text) =>
    Promise.race([
      db.query(text).then(
        () => 'ok',
        () => 'error',
      ),
      setTimeout(2000, 'no answer'),
    ])
  const transfer = (to) =>
    query(
      `BEGIN; UPDATE t:a SET n -= 10, note = '${'x'.repeat(5000)}'; UPDATE t:${to} SET n += 10; COMMIT`,
    )
  if (step !== 'restart') {
    await query('CREATE t:a SET n = 100; CREATE t:b SET n = 0; CREATE t:c SET n = 0')
    await setTimeout(1000)
    const { bavail, bsize } = statfsSync(folder)
    writeFileSync(`${folder}/filler`, Buffer.alloc(step === 'full' ? bavail * bsize : 0))
    const first = await transfer('b')
    rmSync(`${folder}/filler`)
    process.stdout.write(`transfers: ${first}, ${await transfer('c')}; `)
  } else process.stdout.write('after a restart: ')
  console.log(...(await db.query('SELECT VALUE n FROM t')))
  process.kill(process.pid, 'SIGKILL')
}

for (const first of ['full', 'control']) {
  const disk = mkdtempSync(`${tmpdir()}/surrealkv-`)
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', disk])
  for (const name of [first, 'restart'])
    spawnSync(process.execPath, [script, name, disk], { stdio: 'inherit' })
}
