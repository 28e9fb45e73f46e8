/**
 * The capture of a program's disk. `harness/library/test/guides.virtual-time.docker.test.ts` covers that of packets.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withTempFolder } from '../../../base/temp-folder.ts'
import { commandIn } from '../../../testing/command.ts'
import { locatePython } from '../../../testing/toolchains.ts'

const STORE = join(import.meta.dirname, '../testing/compacting-kv.py')

test('the message log has each write, sync and rename of a program, between its messages', () =>
  withTempFolder(async (cwd) => {
    const words = '--workload lin-kv --nodes 3 --time-limit 4 --rate 50 --seed 1 --backend virtual-time'
    const result = await commandIn({ cwd })('test', '--program', `${locatePython()} -S '${STORE}'`, ...words.split(' '))
    expect(result).toMatchObject({ exitCode: 0 })
    const log = readFileSync(join(cwd, 'results/runs/latest/logs/messages.log'), 'utf8')
    expect(log).toMatch(/ -> n\d .* write .*: disk write log, \d+ bytes at \d+: .*: disk fsync log\n.* write_ok /s)
    expect(log).toMatch(/: disk fsync snapshot\.tmp\n.*: disk rename snapshot\.tmp to snapshot\n/s)
    const times = log.trimEnd().split('\n').map(Number.parseFloat)
    expect(times).toEqual(times.toSorted((a, b) => a - b))
  }))
