/**
 * A machine like a hosted runner of GitHub: an empty, current Docker with the containerd store, and a user who is not
 * root but in the group `docker`. It is an isolated engine, and its jobs run in the engine's namespaces.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { Server } from 'node:http'
import { createServer } from 'node:net'
import { dirname, join } from 'node:path'
import { execa } from 'execa'
import type { ActionJob } from '../../../harness/testing/github-action.ts'
import type { Context } from '../part.ts'
import { ADDRESS, PORT } from './outside.ts'

const SCRIPT = ['bash', 'scripts/suite/isolated-engine.sh']
const USER = 'schism-runner'

/** Each machine has the same folder, as each hosted runner has the same paths. */
const folder = `/var/tmp/schism-engine-runner-${process.pid}`
const shared = join(folder, 'engine')

/** The user's home folder. It has this path both on the runner and on this machine. */
export const home = join(shared, 'home')

export interface Machine {
  /** The variables of a job. It gets no others. */
  readonly env: Readonly<Record<string, string>>
  readonly exec: NonNullable<ActionJob['exec']>
  /** The processor time of all the runner's processes so far, with the engine's; s. */
  measureTime(): Promise<number>
}

/** The machine's /etc is this one's, so the user goes into copies of its files. */
const SET_UP = `mkdir -p ${shared} && mount --bind /engine ${shared}
ln -s /engine/docker.sock /run/docker.sock
cp /etc/passwd /etc/group /run
echo '${USER}:x:61001:61001::${home}:/bin/bash' >> /run/passwd
echo '${USER}:x:61001:' >> /run/group
mount --bind /run/passwd /etc/passwd && mount --bind /run/group /etc/group
chown -R ${USER}: ${home}`

/** Passes the connections to a port of the runner's loopback on to a socket file. It ends with the runner. */
const RELAY = `const net = require('node:net')
net.createServer((one) => require('node:stream').pipeline(one, net.connect('/engine/outside.sock'), one, () => {}))
  .listen(${PORT}, '127.0.0.1', () => console.log('listening'))`

const env = {
  HOME: home,
  PATH: `${dirname(process.execPath)}:/usr/local/bin:/usr/bin:/bin`,
  NO_COLOR: '1',
  // Another compiler on the PATH may have its files in a folder that the runner does not see.
  CC: '/usr/bin/cc',
  http_proxy: `http://${ADDRESS}`,
  https_proxy: `http://${ADDRESS}`,
  no_proxy: 'localhost,127.0.0.1',
  NODE_EXTRA_CA_CERTS: '/etc/ssl/certs/ca-certificates.crt',
}

/** Adds the fields from `from` to the 17th of each line of /proc/PID/stat: 14 and 15 are the process's own time. */
const addTicks = (lines: string, from: 14 | 16): number =>
  lines
    .trim()
    .split('\n')
    .flatMap((line) =>
      line
        .replace(/.*\) /, '')
        .split(' ')
        .slice(from - 3, 15),
    )
    .reduce((sum, ticks) => sum + Number(ticks), 0)

/**
 * Starts a runner, and removes it after `use`.
 * @param files a folder that becomes the home folder
 */
export const withMachine = async <T>(
  context: Context,
  outside: Server,
  files: string,
  use: (machine: Machine) => Promise<T>,
): Promise<T> => {
  const must = async (argv: readonly string[], variables = {}): Promise<string> => {
    const { exitCode, stdout, stderr } = await context.exec(argv, variables)
    if (exitCode !== 0) throw new Error(`the runner does not start: ${stderr.trim().split('\n').at(-1)}`)
    return stdout
  }
  const inside = [...SCRIPT, 'run', folder]
  const asUser = ['setpriv', `--reuid=${USER}`, `--regid=${USER}`, '--groups=docker', '--no-new-privs']
  const exec: Machine['exec'] = async (argv, cwd, variables) => {
    const pairs = Object.entries(variables).map((pair) => pair.join('='))
    const { exitCode, stdout, stderr } = await context.exec([
      ...inside,
      ...asUser,
      'env',
      '-iC',
      cwd,
      ...pairs,
      ...argv,
    ])
    return { exitCode, all: `${stdout}\n${stderr}` }
  }
  // An ended process counts for its parent. That of a job's command is this process, and that of the others is inside.
  const measureTime = async (): Promise<number> => {
    const { stdout } = await execa(inside[0]!, [...inside.slice(1), 'sh', '-c', 'cat /proc/[0-9]*/stat || true'])
    return (addTicks(stdout, 14) + addTicks(readFileSync('/proc/self/stat', 'utf8'), 16)) / 100
  }
  const door = createServer((socket) => outside.emit('connection', socket))
  try {
    const settings = { CURRENT_DOCKER: '1', REGISTRY_MIRROR: `http://${ADDRESS}`, OWNER_PID: `${process.pid}` }
    await must([...SCRIPT, 'up', folder], settings)
    await must(['cp', '-a', files, home])
    await must([...inside, 'sh', '-ec', SET_UP])
    door.listen(join(shared, 'outside.sock'))
    const relay = execa(inside[0]!, [...inside.slice(1), process.execPath, '-e', RELAY], { reject: false })
    await Promise.race([once(relay.stdout, 'data'), relay])
    return await use({ env, exec, measureTime })
  } finally {
    door.close()
    await execa(SCRIPT[0]!, [SCRIPT[1]!, 'down', folder])
  }
}
