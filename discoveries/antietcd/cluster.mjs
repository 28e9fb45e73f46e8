// Starts Antietcd servers on the loopback interface, for the scripts in this folder. Run "npm install" first.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

const folder = mkdtempSync('/tmp/antietcd-')
process.on('exit', () => rmSync(folder, { recursive: true }))

/** Server n listens on port 12380 + n, and reaches its peer m on `peerPorts` + m. */
export const start = (n, peerPorts = 12380) => {
  const cluster = [1, 2, 3].map((m) => `${m}=http://127.0.0.1:${peerPorts + m}`).join()
  const options = `--ip 127.0.0.1 --port 1238${n} --data ${folder}/${n}.gz --stale_read 0 --node_id ${n} --cluster_key k --cluster ${cluster}`
  const child = spawn('node_modules/.bin/antietcd', options.split(' '), {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const closed = once(child, 'close')
  const server = {
    child,
    log: '',
    stop: () => {
      child.kill('SIGKILL')
      return closed
    },
  }
  child.stderr.on('data', (text) => {
    server.log += text
  })
  return server
}

/** Returns the answer of server n, or undefined after an error. */
export const ask = (n, path, body) =>
  fetch(`http://127.0.0.1:1238${n}/v3/${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(5000),
  })
    .then((answer) => (answer.ok ? answer.json() : undefined))
    .catch(() => undefined)

/** Repeats a write until it succeeds. */
export const put = async (n, key, value) => {
  while (!(await ask(n, 'kv/put', { key: btoa(key), value: btoa(value) }))) await sleep(50)
}
