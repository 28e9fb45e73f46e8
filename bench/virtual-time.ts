/**
 * Benchmarks virtual time: virtual seconds per processor second, for a hunt of a Maelstrom program and for etcd. The
 * times are those of the whole command with all its processes. Needs Docker and Python.
 */
import { join } from 'node:path'
import { execa } from 'execa'
import { withTempFolder } from '../harness/base/temp-folder.ts'
import { pathInPackage } from '../harness/base/version.ts'
import { formatTable, readChildrenCpuS } from './measure.ts'

await withTempFolder(async (folder) => {
  const measure = async (words: readonly string[]) => {
    const before = readChildrenCpuS()
    const argv = [pathInPackage('bin/schism.mjs'), ...words, '--json', '--store', join(folder, 'runs')]
    const { stdout, stderr } = await execa('node', argv, { reject: false })
    if (stdout === '') throw new Error(stderr)
    return { cpuS: readChildrenCpuS() - before, result: JSON.parse(stdout) }
  }

  const [RUNS, HUNT_S] = [10, 30]
  const hunt = await measure([
    ...['hunt', '--program', pathInPackage('examples/program/node.py'), '--workload', 'broadcast'],
    ...`--backend virtual-time --nodes 3 --rate 20 --faults partition --time-limit ${HUNT_S} --seeds 1..${RUNS}`.split(
      ' ',
    ),
  ])
  const trials: readonly { readonly outcome: string }[] = hunt.result.trials
  const dropped = trials.filter(({ outcome }) => outcome !== 'valid').length

  const ETCD_S = 10
  const test = 'test etcd --backend virtual-time --nodes 3 -w register --rate 50 --seed 1'.split(' ')
  // The first run fills the cache of images.
  await measure([...test, '--time-limit', '1'])
  const etcd = await measure([...test, '--time-limit', `${ETCD_S}`])
  const [{ outcome }] = etcd.result.results
  if (outcome !== 'valid') throw new Error(`etcd: ${outcome}`)

  console.log(
    formatTable(
      ['measure', 'value'],
      [
        ['broadcast in Python, in a hunt: virtual seconds per processor second', (RUNS * HUNT_S) / hunt.cpuS],
        [`runs without a verdict, of ${trials.length}`, dropped],
        ['etcd: virtual seconds per processor second', ETCD_S / etcd.cpuS],
      ],
    ),
  )
})
