/**
 * Benchmarks virtual time in the container engine against virtual time on this host: how many runs a hunt plays in the
 * same budget. The two places take turns, so that a change in the host's load affects both. Needs Linux and Docker.
 *
 *   npm run bench -- in-engine [SECONDS]
 */
import { join, resolve } from 'node:path'
import { execa } from 'execa'
import { withTempFolder } from '../harness/base/temp-folder.ts'
import { pathInPackage } from '../harness/base/version.ts'
import { formatTable } from './measure.ts'

const budgetS = Number(process.argv[3] ?? 120)
const program = resolve(pathInPackage('examples/program/node.mjs'))

const HUNTS = {
  'broadcast in Node': ['--program', program, ...'-w broadcast --nodes 3 --time-limit 10'.split(' ')],
  etcd: 'etcd -w register --nodes 3 --faults partition --time-limit 5'.split(' '),
}

await withTempFolder(async (folder) => {
  const countRuns = async (place: string, words: readonly string[]): Promise<number> => {
    const fixed = ['--backend', 'virtual-time', '--all', '--json', '--store', join(folder, 'runs')]
    const { stdout, stderr } = await execa('node', [pathInPackage('bin/schism.mjs'), 'hunt', ...words, ...fixed], {
      env: { SCHISM_VIRTUAL_TIME: place },
      reject: false,
    })
    if (stdout === '') throw new Error(stderr)
    const trials: readonly { readonly outcome: string }[] = JSON.parse(stdout).trials
    return trials.filter(({ outcome }) => !['error', 'interrupted'].includes(outcome)).length
  }
  const rows = []
  for (const [name, words] of Object.entries(HUNTS)) {
    const counts = []
    for (const place of ['host', 'engine']) {
      // The first run builds the images and fills the caches.
      await countRuns(place, [...words, '--runs', '1'])
      // Runs differ widely in their cost, so both places get the same seeds.
      const limits = ['--seeds', '1..10000', '--budget', `${budgetS}s`]
      counts.push(await countRuns(place, [...words, ...limits]))
    }
    rows.push([name, ...counts, counts[1]! / counts[0]!])
  }
  console.log(formatTable([`runs in ${budgetS} s`, 'on this host', 'in the engine', 'ratio'], rows))
})
