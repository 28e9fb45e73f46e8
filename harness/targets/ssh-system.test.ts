/** What `--hosts` with a system refuses before it connects anywhere. */
import { expect, test } from 'vitest'
import { splitCommand } from '../../results/command-line.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

// Without a PATH, a run that is not refused finds no ssh.
const schism = commandIn({ cwd: createTestFolder(), env: { PATH: '' } })
const three = '--hosts a,b,c --ports 2379,2380'

test.each([
  ['--hosts a,b,c', 'expected --ports'],
  ['--ports 1', '--ports: only works with a system and --hosts'],
  ['--hosts a,b,c --ports 9-1', '--ports 9-1: expected a port or a range'],
  ['--hosts a,b,c --ports 65536', '--ports 65536: expected a port or a range'],
  ['--hosts a:22 --ports 1', 'without ports or passwords'],
  ['--hosts=-oProxyCommand=x --ports 1', 'expected [NODE=][USER@]HOST'],
  ["--hosts 'a;b' --ports 1", 'expected [NODE=][USER@]HOST'],
  ['--hosts a/b --ports 1', 'expected [NODE=][USER@]HOST'],
  ['--hosts a,a,b --ports 1', 'a is there twice'],
  ['--hosts x=a --ports 1', 'no node is called x'],
  ['--hosts a,b --ports 1 --attach', 'found 2, but etcd needs 1 or 3 or 5'],
  [`${three} --nodes 5`, 'etcd runs with 1, 3 nodes'],
  [`${three} --client etcd`, '--client: cannot be combined with the system etcd'],
  [`${three} --ssh-config none`, 'no such file'],
  [`${three} --start-command x`, 'only works with --attach'],
  [`${three} --image etcd:3`, 'cannot be combined with --hosts'],
  [`${three} --backend docker`, 'leave --backend out'],
  [`${three} --tls-cert none`, 'both --tls-cert and --tls-key'],
  [`${three} -f disk-full`, 'cannot inject the fault disk-full: over ssh'],
  [`${three} -f membership:grow`, 'needs one more host'],
  [`${three} --attach -f kill`, 'needs --start-command'],
  [`${three} --attach --start-command x -f wipe`, 'deletes no data'],
  [`${three} --attach -w set`, 'would see old data'],
])('test etcd %s is refused: %s', async (line, reason) => {
  const { exitCode, stderr } = await schism('test', 'etcd', ...splitCommand(line))
  expect([exitCode, stderr]).toEqual([254, expect.stringContaining(reason)])
})
