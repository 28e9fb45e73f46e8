/**
 * Runs every disk fault against a real PostgreSQL server with fsync=on, and checks what clients see, the fault's
 * evidence and the data after healing. All tests share one server, so the most destructive ones come last.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { RunningCluster } from '../../harness/backends/cluster.ts'
import { dockerCluster } from '../../harness/backends/docker/docker.ts'
import { toyRequest } from '../../harness/backends/docker/testing/toy-cluster.ts'
import { monotonicMs } from '../../harness/base/clock.ts'
import type { Evidence, Fault, Injection, Json } from '../../harness/index.ts'
import { Connection } from '../../systems/sql/postgres/connection.ts'
import postgres from '../../systems/sql/postgres/index.ts'
import bitflip from './damage/bitflip.ts'
import copyChunk from './damage/copy-chunk.ts'
import snapshotRestore from './damage/snapshot-restore.ts'
import truncate from './damage/truncate.ts'
import diskError from './disk-error.ts'
import diskFull from './disk-full.ts'
import diskSlow from './disk-slow.ts'
import diskStall from './disk-stall.ts'
import loseUnsynced from './lose-unsynced.ts'

const neverAborted = new AbortController().signal
const targets = ['p1']
const wait = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))
let cluster: RunningCluster

beforeAll(async () => {
  cluster = await dockerCluster.up(
    toyRequest({
      systemName: 'postgres',
      system: postgres,
      nodes: 1,
      options: { fsync: 'on' },
      needs: { any: ['files', 'volume', 'disk-rate', 'processes', 'freezer'] },
    }),
  )
  await cluster.awaitReady(60_000, neverAborted)
  await sql('CREATE TABLE big (id serial, filling text)')
  await sql('CREATE TABLE element (value bigint PRIMARY KEY)')
})
afterAll(() => cluster?.down())

const sql = async (text: string): Promise<string> => {
  const connection = await Connection.open(cluster.nodes[0]!, { limitMs: 2000 })
  try {
    const [row] = await connection.run({ name: '', text })
    return String(row?.[0])
  } finally {
    connection.close()
  }
}

/** Runs a statement and returns its SQLSTATE or connection error, or undefined if it succeeds. */
const tryStatement = async (text: string): Promise<string | undefined> => {
  try {
    await sql(text)
    return undefined
  } catch (error) {
    return (error as { code?: string }).code ?? String(error)
  }
}

/** Runs `work`, polls for evidence as a real run does, and prints the evidence and the duration of `work`. */
const runAndPollEvidence = async (
  label: string,
  work: () => Promise<unknown>,
  ask: () => Promise<Evidence>,
): Promise<Evidence> => {
  const begun = monotonicMs()
  await work()
  const tookMs = Math.round(monotonicMs() - begun)
  let evidence = await ask()
  for (let tries = 0; !evidence.held && tries < 600; tries++) {
    await wait(50)
    evidence = await ask()
  }
  console.log(`  ${label}, ${tookMs} ms: ${evidence.summary}`)
  return evidence
}

/**
 * Injects a fault, calls `during` while the fault is active, and heals it. Asserts that the evidence confirms both
 * steps.
 */
const runEpisode = async <P extends Json, D extends Json>(
  name: string,
  fault: Fault<P, D>,
  plan: P,
  during: () => Promise<void> = async () => {},
): Promise<Injection<D>> => {
  let injection: Injection<D> | undefined
  try {
    const inject = async () => {
      injection = await fault.inject(cluster, plan)
    }
    const observed = await runAndPollEvidence(name, inject, () => fault.observe(cluster, injection!))
    expect(observed.held).toBe(true)
    await during()
  } finally {
    await fault.heal(cluster)
  }
  // Heal a second time, because healing must be idempotent.
  const healed = await runAndPollEvidence(
    `${name} healed`,
    () => fault.heal(cluster),
    () => fault.healed(cluster, injection!),
  )
  expect(healed.held).toBe(true)
  return injection!
}

const awaitReady = () => cluster.awaitReady(60_000, neverAborted)

describe('disk faults', () => {
  it('disk-stall: a commit waits until the stall is over', async () => {
    let committed = false
    let waiting: Promise<void> | undefined
    await runEpisode('disk-stall', diskStall, { targets }, async () => {
      waiting = sql(`INSERT INTO big (filling) VALUES ('stalled')`).then(() => {
        committed = true
      })
      await wait(500)
      expect(committed).toBe(false)
    })
    await waiting
    expect(committed).toBe(true)
  })

  it('disk-slow: a commit of 512 KiB takes over a second at 256 KiB/s', async () => {
    const commit = async (): Promise<number> => {
      const begun = monotonicMs()
      const random = "(SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 16384))"
      await sql(`INSERT INTO big (filling) SELECT ${random}`)
      return monotonicMs() - begun
    }
    const before = await commit()
    let slow = 0
    await runEpisode('disk-slow', diskSlow, { targets, bytesPerSecond: 262_144 }, async () => {
      slow = await commit()
    })
    console.log(`  commits: ${[before, slow].map(Math.round).join(', ')} ms`)
    expect(slow).toBeGreaterThan(1000)
    // A busy host can slow a commit down, but only the heal can speed it up.
    await expect.poll(commit, { timeout: 60_000, interval: 1000 }).toBeLessThan(slow / 3)
  })

  it('disk-full: writes fail with a disk-full error, and succeed after healing', async () => {
    const filling = `INSERT INTO big (filling) SELECT repeat(md5(n::text), 100) FROM generate_series(1, 20000) n`
    await runEpisode('disk-full', diskFull, { targets }, async () => {
      expect(await tryStatement(filling)).toBe('53100')
    })
    await awaitReady()
    expect(await tryStatement(filling)).toBeUndefined()
  })

  it('disk-error: commits fail, and earlier commits survive', async () => {
    await sql(`INSERT INTO element VALUES (1)`)
    await runEpisode('disk-error', diskError, { targets }, async () => {
      expect(await tryStatement('INSERT INTO element VALUES (2)')).toBeDefined()
    })
    await awaitReady()
    expect(await sql('SELECT count(*) FROM element WHERE value = 1')).toBe('1')
    expect(await tryStatement('INSERT INTO element VALUES (3)')).toBeUndefined()
  })

  it('lose-unsynced: a server that syncs its commits keeps them', async () => {
    for (let value = 100; value < 120; value++) await sql(`INSERT INTO element VALUES (${value})`)
    const { done } = await runEpisode('lose-unsynced', loseUnsynced, { targets })
    await awaitReady()
    expect(done.losses[0]!.filesBack).toBeGreaterThan(0)
    expect(await sql('SELECT count(*) FROM element WHERE value >= 100')).toBe('20')
  })

  it('damage:snapshot-restore: commits after the snapshot are lost, and earlier ones survive', async () => {
    await sql('INSERT INTO element VALUES (200)')
    // Keep writing until the server is killed, because a busy host may take the snapshot late.
    let last = 200
    let isKilled = false
    const writing = (async () => {
      for (let value = 201; !isKilled; value++) {
        if ((await tryStatement(`INSERT INTO element VALUES (${value})`)) === undefined) last = value
        await wait(20)
      }
    })()
    await runEpisode('damage:snapshot-restore', snapshotRestore, { targets, ageMs: 1000 }, async () => {
      isKilled = true
      await writing
    })
    await awaitReady()
    expect(last).toBeGreaterThan(200)
    expect(await sql('SELECT count(*) FROM element WHERE value = 200')).toBe('1')
    expect(await sql(`SELECT count(*) FROM element WHERE value = ${last}`)).toBe('0')
  })
})

describe('damage to files', () => {
  const common = { targets, seed: 1, killFirst: true } as const
  /** Creates a table of 100 rows on 100 pages, flushes it to disk, and returns the path of its file. */
  const createTable = async (name: string): Promise<string> => {
    await sql(`CREATE TABLE ${name} (id int, filling text)`)
    await sql(`ALTER TABLE ${name} ALTER filling SET STORAGE PLAIN`)
    await sql(`INSERT INTO ${name} SELECT n, repeat(md5(n::text), 200) FROM generate_series(1, 100) n`)
    await sql('CHECKPOINT')
    return `postgres/${await sql(`SELECT pg_relation_filepath('${name}')`)}`
  }

  it('truncate: rows at the end of a table are gone', async () => {
    const glob = await createTable('cut')
    const plan = { ...common, glob, files: 1, bytes: 65_536 }
    const { done } = await runEpisode('damage:truncate', truncate, plan)
    await awaitReady()
    const lost = Math.ceil(done.damage[0]!.bytes / 8192)
    expect(lost).toBeGreaterThan(0)
    expect(await sql('SELECT count(*) FROM cut')).toBe(String(100 - lost))
  })

  it('damage:copy-chunk: some rows of a table are corrupted or unreadable', async () => {
    const glob = await createTable('copied')
    await runEpisode('damage:copy-chunk', copyChunk, { ...common, glob, chunks: 3, bytes: 16_384 })
    await awaitReady()
    const countIntactRows = 'SELECT count(*) FROM copied WHERE filling = repeat(md5(id::text), 200)'
    const found = (await tryStatement(countIntactRows)) ?? (await sql(countIntactRows))
    expect(found).not.toBe('100')
  })

  it('damage:bitflip: the server finds its control file damaged and does not start', async () => {
    const plan = { ...common, glob: 'postgres/global/pg_control', flips: 400 }
    const { done } = await runEpisode('damage:bitflip', bitflip, plan)
    expect(done.damage.length).toBeGreaterThan(300)
    await expect(awaitReady()).rejects.toThrow(/incorrect checksum in control file|p1 .*ended/)
  })

  it('a glob that matches nothing fails with an error that lists existing files', async () => {
    const plan = { targets, seed: 1, glob: 'no/such/*.file', flips: 1 }
    await expect(bitflip.inject(cluster, plan)).rejects.toThrow(
      /^no file with content matches "no\/such\/\*\.file" in the data folder of p1: it has \d+ files, such as postgres\//,
    )
  })
})
