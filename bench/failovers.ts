/**
 * Benchmarks what a hunt of a replicated system gets for its processor time: changes of leader, and operations on etcd.
 * The first argument is a `lin-kv` program. The second, if any, is another built checkout of schism, which is measured
 * beside this one. A checkout that cannot infer the leader reports no changes. Needs Docker.
 */
import { join, resolve } from 'node:path'
import { execa } from 'execa'
import { withTempFolder } from '../harness/base/temp-folder.ts'
import { pathInPackage } from '../harness/base/version.ts'
import { formatTable, readChildrenCpuS } from './measure.ts'

const RUNS = 8
const ETCD_S = 4
const ETCD = `test etcd --backend virtual-time --nodes 3 -w register --faults none --time-limit ${ETCD_S} --seed 1`
const RATES = { low: 10, high: 110 }

const [program, other] = process.argv.slice(3)
if (program === undefined) throw new Error('usage: npm run bench -- failovers PROGRAM [OTHER_CHECKOUT]')

const measure = (command: string) =>
  withTempFolder(async (store) => {
    const run = async (words: string, ...more: readonly string[]) => {
      const before = readChildrenCpuS()
      const argv = [command, ...words.split(' '), ...more, '--json', '--store', store]
      // A short run may have too few operations for a verdict.
      const { stdout, stderr } = await execa('node', argv, { reject: false })
      if (stdout === '') throw new Error(stderr)
      return { cpuS: readChildrenCpuS() - before, result: JSON.parse(stdout) }
    }
    // The first run builds the supervisor, and fills the cache of images.
    await run(`${ETCD} --rate 1`)
    const [low, high] = [await run(`${ETCD} --rate ${RATES.low}`), await run(`${ETCD} --rate ${RATES.high}`)]
    const hunt = await run(`hunt -w lin-kv --runs ${RUNS} --jobs 1 --program`, program)
    const trials: readonly { readonly leaderChanges?: number }[] = hunt.result.trials
    const changes = trials.flatMap(({ leaderChanges }) => leaderChanges ?? [])
    return [
      command,
      (60 * RUNS) / hunt.cpuS,
      changes.length === 0 ? 'unknown' : (60 * changes.reduce((sum, count) => sum + count)) / hunt.cpuS,
      (1000 * (high.cpuS - low.cpuS)) / (ETCD_S * (RATES.high - RATES.low)),
    ]
  })

const rows = [await measure(pathInPackage('bin/schism.mjs'))]
if (other !== undefined) rows.push(await measure(join(resolve(other), 'bin/schism.mjs')))
console.log(formatTable(['schism', 'runs per processor minute', 'changes of leader', 'ms per operation on etcd'], rows))
