/**
 * For tests only: hosts with a real `sshd` and etcd, in containers on a private network. Keys, known hosts and the ssh
 * configuration are in a folder of the caller. The last host lets in only an ordinary user with `sudo`.
 */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { runCommand } from '../../docker/channel.ts'
import { removeLabelled } from '../../docker/remove.ts'
import { createSubnet } from '../../docker/subnet.ts'
import { agentPackages } from '../../shared/engine/dockerfile.ts'
import { openEngine } from '../../shared/engine/engine.ts'
import { ensureDebianImage } from '../../shared/engine/images.ts'
import { createRunLabels, labelKeys } from '../../shared/engine/labels.ts'

export interface TestHosts {
  /** The names for `ssh`: h1, h2 and so on. */
  readonly names: readonly string[]
  readonly addresses: readonly string[]
  /** The address of this machine in their network. */
  readonly gateway: string
  readonly sshConfig: string
  /** Runs a script as root, past `ssh` and schism. Returns its output, whatever its exit code is. */
  shell(host: string, script: string): Promise<string>
  remove(): Promise<unknown>
}

const BOOT = `set -e; umask 077; mkdir -p /run/sshd
printf '%s\\n' "$HOST_KEY" > /etc/ssh/test_key; printf '%s\\n' "$USER_KEY" > /etc/ssh/test_users; chmod 644 /etc/ssh/test_users
for user in admin guest; do useradd -m -p '*' $user; done; echo 'admin ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/admin
echo "127.0.1.1 $(hostname)" >> /etc/hosts; umask 022
exec /usr/sbin/sshd -D -h /etc/ssh/test_key -o AuthorizedKeysFile=/etc/ssh/test_users -o UsePAM=no`

export const startTestHosts = async (folder: string, count = 3): Promise<TestHosts> => {
  const engine = openEngine()
  const packages = [...agentPackages, 'openssh-server', 'sudo', 'etcd-server']
  const request = { progress: () => {}, signal: new AbortController().signal }
  const image = await ensureDebianImage(engine, 'ssh-host', { packages }, request)
  const [hostKey, userKey] = ['host', 'user'].map((name) => {
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(folder, name)])
    return (end = ''): string => readFileSync(join(folder, name + end), 'utf8').trim()
  })
  const runId = `test-${randomBytes(4).toString('hex')}`
  const labels = createRunLabels(runId)
  const subnet = await createSubnet(engine, { name: `schism-${runId}`, labels, members: count, ipv4Only: true })
  const names = Array.from({ length: count }, (_, nth) => `h${nth + 1}`)
  const addresses = names.map((_, nth) => subnet.addresses(nth).ipv4)
  const shell: TestHosts['shell'] = async (host, script) => {
    const { output, errors } = await runCommand(engine, `schism-${runId}-${host}`, ['sh', '-c', script])
    return (output + errors).trim()
  }
  const start = async (name: string, nth: number): Promise<void> => {
    const container = await engine.createContainer({
      name: `schism-${runId}-${name}`,
      Hostname: name,
      Image: image.name,
      Cmd: ['sh', '-c', BOOT],
      Env: [`HOST_KEY=${hostKey!()}`, `USER_KEY=${userKey!('.pub')}`],
      Labels: { ...labels },
      HostConfig: {
        Init: true,
        NetworkMode: subnet.name,
        CapAdd: ['SYS_ADMIN', 'NET_ADMIN', 'SYS_PTRACE'],
        SecurityOpt: ['apparmor=unconfined'],
      },
      NetworkingConfig: { EndpointsConfig: { [subnet.name]: { IPAMConfig: { IPv4Address: addresses[nth]! } } } },
    })
    await container.start()
    while ((await shell(name, 'ss -Hltn sport = :22')) === '') await wait(100)
  }
  await Promise.all(names.map(start))
  writeFileSync(join(folder, 'known_hosts'), `${addresses.join()} ${hostKey!('.pub')}\n`)
  const entries = names.map(
    (name, nth) => `Host ${name}\n HostName ${addresses[nth]}\n User ${nth === count - 1 ? 'admin' : 'root'}\n`,
  )
  const keys = `IdentityFile ${folder}/user\n IdentitiesOnly yes\n IdentityAgent none`
  const common = `Host *\n ${keys}\n UserKnownHostsFile ${folder}/known_hosts\n`
  const sshConfig = join(folder, 'ssh_config')
  writeFileSync(sshConfig, entries.join('') + common)
  const remove = () => removeLabelled(engine, (found) => found[labelKeys.run] === runId)
  return { names, addresses, gateway: subnet.host.ipv4, sshConfig, shell, remove }
}
