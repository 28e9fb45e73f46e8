import { expect, test } from 'vitest'
import { replaceMaelstromOptions } from './maelstrom-options.ts'

const replace = (command: string): string => replaceMaelstromOptions(command.split(' ')).join(' ')

test("a test with --bin gets Maelstrom's defaults, but a test with --program or a hunt does not", () => {
  expect(replace('test --bin x')).toBe(
    'test --program=x --workload=lin-kv --concurrency=5 --node-names=n1,n2,n3,n4,n5 --rate=5 --time-limit=60 --operation-timeout=1',
  )
  expect(replace('test --program x -w echo')).toBe('test --program=x --workload=echo')
  expect(replace('hunt --bin x -w echo')).toBe('hunt --program=x --workload=echo')
})

test.each([
  ['--nodes a,b --concurrency 2n', /--concurrency=4 --node-names=a,b /],
  ['--node a -n b', /--concurrency=2 --node-names=a,b /],
  ['--nodes a --node-count 3', /--nodes=3 --concurrency=3 --rate/],
  ['--rate 9 first --log-stderr second -- --rate=7', /^test --rate 9 --program=x first second --rate=7 /],
  ['--latency 300 --nemesis partition', /--operation-timeout=3 --fault-interval=10$/],
  ['--topology tree4 --key-count 3 --consistency-models serializable', /n5 --rate=5/],
  ['-w txn-list-append', /writes-per-key=16$/],
  ['-w txn-list-append --consistency-models read-committed,serializable', /=serializable --rate/],
  ['-w txn-list-append --consistency-models cursor-stability', /=read-committed --option=also=cursor-stability /],
])('the Maelstrom options "%s" are translated to match %s', (words, expected) => {
  expect(replace(`test --bin x ${words}`)).toMatch(expected)
})
