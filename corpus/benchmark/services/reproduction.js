// What the reproductions without schism share. Each prints the harm that it has seen, or nothing.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

/** Waits until `isDone` resolves to true, and returns false if that takes longer than `seconds`. */
export const waitUntil = async (isDone, seconds = 120) => {
  for (let polls = 0; polls < seconds * 10; polls++) {
    if (await isDone()) return true
    await sleep(100)
  }
  return false
}

/** Starts a server, and waits for its Unix socket. The server ends with this process. */
export const start = async (socket, [file, ...argv], env) => {
  const child = spawn(file, argv, { env: { ...process.env, ...env }, stdio: ['ignore', 2, 2] })
  process.on('exit', () => child.kill('SIGKILL'))
  if (!(await waitUntil(() => existsSync(socket)))) throw new Error(`${file} has not started`)
}

export const call = async (socketPath, method, path, body) => {
  const [response] = await once(request({ socketPath, method, path }).end(body), 'response')
  if (response.statusCode !== 200) throw new Error(`${method} ${path}: ${response.statusCode}`)
  return text(response)
}
