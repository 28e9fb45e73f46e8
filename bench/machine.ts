/**
 * Benchmarks the deterministic virtual machine with three etcd nodes: the time to the first operation, the CPU time per busy
 * virtual second, and the speed of minimization. Starts with its own empty cache, and takes three to ten minutes.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { execa } from 'execa'
import { monotonicMs } from '../harness/base/clock.ts'
import { withTempFolder } from '../harness/base/temp-folder.ts'
import { pathInPackage } from '../harness/base/version.ts'
import { readRun } from '../results/read-run.ts'
import { formatTable, median } from './measure.ts'

const ETCD =
  'test etcd --cluster vm --nodes 3 -w register -o reads=serializable --promise linearizable --seed 1'

await withTempFolder(async (folder) => {
  const store = join(folder, 'runs')
  const schism = (command: string) =>
    execa('node', [pathInPackage('bin/schism.mjs'), ...command.split(' '), '--store', store], {
      reject: false,
      env: { XDG_CACHE_HOME: folder, NO_COLOR: '1' },
    })
  /** Starts a run and returns the seconds until its history contains the first invocation. */
  const measureStartS = async (): Promise<number> => {
    rmSync(store, { recursive: true, force: true })
    const begun = monotonicMs()
    const running = schism(ETCD)
    const history = join(store, 'latest/history.jsonl')
    while (!(existsSync(history) && readFileSync(history, 'utf8').includes('"invoke"'))) {
      if (running.exitCode !== null) throw new Error((await running).stderr)
      await setTimeout(20)
    }
    const tookS = (monotonicMs() - begun) / 1000
    running.kill('SIGINT')
    await running
    return tookS
  }
  const coldS = await measureStartS()
  const warmS = median([await measureStartS(), await measureStartS(), await measureStartS()])
  await schism(
    `${ETCD} --time-limit 4 --rate 100 --template isolate-leader-then-heal:for=3,quiet=0.5,times=1`,
  )
  const { environment } = readRun(join(store, 'latest'))
  const shrunk = await schism('shrink latest --shrink 1m --json')
  const { candidates, hunt } = JSON.parse(shrunk.stdout)
  console.log(
    formatTable(
      ['measure', 'value'],
      [
        ['seconds to the first operation, with images and an empty cache', coldS],
        ['seconds to the first operation, with a snapshot (median of 3)', warmS],
        [
          'processor seconds per busy virtual second',
          Number(environment['processor seconds']) / Number(environment['busy virtual seconds']),
        ],
        ['candidates per minute while minimizing, on all cores', (60 * candidates) / hunt.shrinkS],
      ],
    ),
  )
})
