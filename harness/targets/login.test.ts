import { expect, test } from 'vitest'
import { expandArgv, findPortInCommand } from './login.ts'

test.each([
  [
    ['redis-server', '--requirepass', 'a b'],
    ['redis-server', '--requirepass', 'a', 'b'],
  ],
  [
    ['sh', '-c', `exec redis-server --requirepass "$PASSWORD" --port \${PORT:-1}`],
    ['sh', '-c', 'exec', 'redis-server', '--requirepass', 'secret', '--port', '1'],
  ],
  [
    ['sh', '-c', `echo "it's`],
    ['sh', '-c', 'echo', `"it's`],
  ],
])('the command %j expands to %j', (argv, words) => {
  expect(expandArgv(argv, { PASSWORD: 'secret' })).toEqual(words)
})

test.each([
  [['redis-server', '--port', '7000'], 7000],
  [['postgres', '-c', 'port=5433', '-c', 'fsync=off'], 5433],
  [['postgres', '-p', '5433'], 5433],
  [['mysqld', '--port=3307'], 3307],
  [['server', '--portable', '1', '--peer-port', '2'], undefined],
])('the port in the command %j is %s', (argv, port) => {
  expect(findPortInCommand(argv)).toBe(port)
})
