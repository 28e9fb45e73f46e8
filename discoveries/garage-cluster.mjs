// Starts three Garage nodes on loopback, with the bucket `test`, for the two scripts beside this one.
// Needs `garage` in PATH, and `npm install aws4`.
import { execFileSync, spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import aws4 from 'aws4'

const login = { accessKeyId: `GK${'0'.repeat(24)}`, secretAccessKey: '1'.repeat(64) }
const folder = mkdtempSync(join(tmpdir(), 'garage-'))
const configOf = (node) => join(folder, `${node}.toml`)
const servers = new Map()
process.on('exit', () => {
  for (const node of servers.keys()) kill(node)
  rmSync(folder, { recursive: true, maxRetries: 5 })
})

const garage = (words, node = 1) =>
  String(execFileSync('garage', ['-c', configOf(node), ...words.split(' ')], { stdio: 'pipe' }))

export const kill = (node) => servers.get(node).kill('SIGKILL')

/** Starts a node, and connects it to the others. */
export const start = async (node) => {
  writeFileSync(
    configOf(node),
    `metadata_dir = "${folder}/meta${node}"
data_dir = "${folder}/data${node}"
replication_factor = 3
rpc_bind_addr = "127.0.0.1:1391${node}"
rpc_public_addr = "127.0.0.1:1391${node}"
rpc_secret = "${'2'.repeat(64)}"
[s3_api]
s3_region = "us-east-1"
api_bind_addr = "127.0.0.1:1392${node}"`,
  )
  servers.set(node, spawn('garage', ['-c', configOf(node), 'server'], { stdio: 'ignore' }))
  servers.get(node).unref()
  await sleep(2500)
  for (const other of servers.keys())
    if (other !== node) garage(`node connect ${garage('node id -q', other).trim()}`, node)
}

/** Sends one request. The status is 0 if the client has closed the connection first. */
export const send = (node, method, path, body = '', closeAfterMs = undefined) =>
  new Promise((resolve) => {
    const options = { hostname: '127.0.0.1', port: 13920 + node, service: 's3', method, path, body }
    const sent = request(aws4.sign(options, login), (answer) => {
      const chunks = []
      answer.on('data', (chunk) => chunks.push(chunk))
      answer.on('close', () => resolve({ status: answer.statusCode, text: chunks.join('') }))
    })
    sent.on('error', () => resolve({ status: 0 })).end(body)
    if (closeAfterMs !== undefined) setTimeout(() => sent.destroy(), closeAfterMs)
  })

for (const node of [1, 2, 3]) await start(node)
await sleep(2000)
const ids = [1, 2, 3].map((node) => garage('node id -q', node).slice(0, 16))
garage(`layout assign -z one -c 1G ${ids.join(' ')}`)
garage('layout apply --version 1')
await sleep(3000)
garage(`key import --yes ${login.accessKeyId} ${login.secretAccessKey}`)
garage('bucket create test')
garage(`bucket allow --read --write test --key ${login.accessKeyId}`)
