/**
 * Compares generated SQL on real servers with a map in memory, and checks that each part of a grammar is accepted. A
 * part with a syntax error would otherwise be replaced in silence.
 */
import { describe, expect, it } from 'vitest'
import { type Call, type OpenClient, random, type System } from '../../../harness/index.ts'
import { sharedCluster } from '../../../harness/testing/cluster.ts'
import { isSelected } from '../../testing/selection.ts'
import { grammar as mariadbGrammar } from '../mariadb/grammar.ts'
import mariadb from '../mariadb/index.ts'
import { grammar as postgresGrammar } from '../postgres/grammar.ts'
import postgres from '../postgres/index.ts'
import type { SetupState } from './setup.ts'

const SEEDS = 24
const CALLS = 40

const databases = [
  { name: 'postgres', system: postgres as System, grammar: postgresGrammar },
  { name: 'mariadb', system: mariadb as System, grammar: mariadbGrammar },
].filter(({ name }) => isSelected(name))

describe.each(databases)('generated SQL on $name', ({ name, system, grammar }) => {
  const shared = sharedCluster({
    name,
    system,
    nodes: 1,
    options: { sql: 'generated', isolation: 'serializable' },
  })

  /** Runs random transactions one after the other, and compares each answer with the map. */
  const compare = async (dataType: 'list-append' | 'rw-register', seed: number): Promise<SetupState> => {
    const { cluster, options } = shared
    const context = { cluster, node: cluster.nodes[0]!, options }
    const { signal } = new AbortController()
    const request = { contexts: [context], dataType, seed }
    const { state, definitions } = (await system.setUp!(request, signal))!
    expect(definitions['rejected by the server']).toBeUndefined()
    const client = await (system.clients[dataType] as OpenClient)({ ...context, setup: state })
    const chance = random(seed)
    const written = new Map<number, readonly number[]>()
    for (let value = 1; value <= CALLS; value++) {
      const [changed, read] = [chance.int(0, 5), chance.int(0, 5)]
      written.set(changed, [...(written.get(changed) ?? []), value])
      const list = written.get(read) ?? []
      const write = [dataType === 'list-append' ? 'append' : 'w', changed, value]
      const call: Call = { f: 'txn', value: [write, ['r', read, null]] }
      const expected = dataType === 'list-append' ? list : (list.at(-1) ?? null)
      expect(await client.invoke(call, signal), client.sent!().join('; ')).toEqual([write, ['r', read, expected]])
    }
    await client.close()
    return state as SetupState
  }

  it('behaves like a map, and uses every statement, lookup, encoding and index', async () => {
    const states: SetupState[] = []
    for (let seed = 0; seed < SEEDS; seed++)
      states.push(await compare(seed % 2 === 0 ? 'list-append' : 'rw-register', seed))
    const used = JSON.stringify(states)
    const { reads, writes, lookups, encodings, secondaryKeys } = grammar
    const names = [...reads, ...writes, ...lookups, ...encodings, ...secondaryKeys].map((part) => part.name)
    expect(names.filter((one) => !used.includes(`"${one}"`))).toEqual([])
  })
})
