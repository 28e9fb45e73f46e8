// Run as root, after "npm install". The disk is an ext4 image with default options, and a copy of that image is what a power failure leaves.
import { execSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

const folder = mkdtempSync('/tmp/antietcd-')
const shell = (command) => execSync(command, { cwd: folder })
const ask = (path, value) =>
  fetch(`http://127.0.0.1:12379/v3/kv/${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ key: btoa('/k'), value }),
  })

const withServer = async (image, work) => {
  shell(`mkdir -p data && mount -o loop ${image} data`)
  const server = spawn(
    'node_modules/.bin/antietcd',
    `--ip 127.0.0.1 --port 12379 --data ${folder}/data/data.gz`.split(' '),
  )
  try {
    while (!(await ask('range').catch(() => false))) await sleep(100)
    await work()
  } finally {
    server.kill('SIGKILL')
    await once(server, 'exit')
    shell('umount data')
  }
}

for (const isControl of [false, true]) {
  shell('rm -f disk crashed && truncate -s 16M disk && mkfs.ext4 -qF disk')
  await withServer('disk', async () => {
    for (const value of ['1', '2', '3'])
      if (!(await ask('put', btoa(value))).ok) throw new Error('the write failed')
    if (isControl) shell('sync data')
    await sleep(1000)
    shell('cp disk crashed')
  })
  await withServer('crashed', async () => {
    const { kvs } = await (await ask('range')).json()
    console.log(
      `${isControl ? 'with an fsync of the folder' : 'as released'}: wrote 3, read ${atob(kvs[0].value)}`,
    )
  })
}
rmSync(folder, { recursive: true })
