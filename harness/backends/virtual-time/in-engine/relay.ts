/**
 * The main program of a job container. It forks runners for the controller, and ends when the controller's connection
 * closes.
 */
import { type ChildProcess, execFileSync } from 'node:child_process'
import { createServer } from 'node:net'
import { awaitEnd, forkHelper, killOwnTree, killTree } from '../../../base/platform.ts'
import { whyNoSupervisedServers, whyNoVirtualTime } from '../environment.ts'
import { SERVICES_SOCKET } from './controller.ts'
import {
  buildLdconfigCommand,
  type ControllerMethods,
  type ControllerServices,
  connectRpc,
  packMessage,
  type RelayMethods,
  unpackMessage,
} from './protocol.ts'

const runners = new Map<number, ChildProcess>()

const methods: RelayMethods = {
  tryVirtualTime: async () => ({
    whyNoPrograms: await whyNoVirtualTime(),
    whyNoServers: await whyNoSupervisedServers(),
  }),
  renewLoaderCache: async (folders) => {
    const [command, ...words] = buildLdconfigCommand(folders)
    execFileSync(command, words, { stdio: 'pipe' })
  },
  fork: ({ runner, module, cwd, env }, signal) => {
    const child = forkHelper(new URL(`../../../../${module}`, import.meta.url), {
      cwd,
      env: { ...env, ...process.env, HOME: env.HOME, PATH: [env.PATH, process.env.PATH].filter(Boolean).join(':') },
      stderr: 'inherit',
    })
    runners.set(runner, child)
    child.on('message', (message) => void controller.call('receive', packMessage(runner, message)))
    signal.addEventListener('abort', () => killTree(child))
    return awaitEnd(child).finally(() => {
      runners.delete(runner)
      killTree(child)
    })
  },
  // A runner that has died cannot take a message, which the result of `fork` reports.
  send: (message) => void runners.get(message.runner)?.send(unpackMessage(message), () => {}),
}

const controller = connectRpc<ControllerMethods>(methods, process.stdin, process.stdout)

const services: ControllerServices = {
  prepareImage: (request, signal) => controller.call('prepareImage', request, signal),
  copyImage: (id, signal) => controller.call('copyImage', id, signal),
  runShell: (shell, signal) => controller.call('runShell', shell, signal),
}

createServer((socket) => {
  socket.on('error', () => {})
  connectRpc(services, socket, socket)
}).listen(SERVICES_SOCKET)

// The container ends with this process, and the engine then removes it.
process.stdin.on('close', killOwnTree)
