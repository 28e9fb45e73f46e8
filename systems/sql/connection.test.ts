/** Checks the outcome of a transaction for each step at which it can fail. */
import { describe, expect, it } from 'vitest'
import { DefiniteError } from '../../harness/index.ts'
import { type Connection, runAutocommit, runTransaction } from './connection.ts'

const statement = { name: 'any', text: 'SELECT 1' }
const lost = new Error('Connection terminated unexpectedly')
const refused = new Error('refused')

/** A fake connection on which one step throws `error`. It classifies only `refused` as definite. */
const failing = (step: 'run' | 'begin' | 'commit' | 'never', error?: unknown) => {
  const steps: string[] = []
  const take = async (name: string): Promise<void> => {
    steps.push(name)
    if (name === step) throw error
  }
  const connection: Connection = {
    run: () => take('run').then(() => []),
    begin: () => take('begin'),
    commit: () => take('commit'),
    classifyError: (thrown) => (thrown === refused ? new DefiniteError('refused') : thrown),
    close: () => steps.push('close'),
  }
  return { connection, steps }
}

const outcomeOf = (connection: Connection): Promise<unknown> =>
  runTransaction(connection, () => connection.run(statement)).catch((thrown: unknown) => thrown)

describe('a transaction', () => {
  it.each(['begin', 'run'] as const)('fails definitely when its connection breaks at %s', async (step) => {
    const { connection, steps } = failing(step, lost)
    expect(await outcomeOf(connection)).toEqual(new DefiniteError(lost.message))
    expect(steps).not.toContain('commit')
    expect(steps).toContain('close')
  })

  it('is indefinite when its connection breaks at COMMIT', async () => {
    const { connection, steps } = failing('commit', lost)
    expect(await outcomeOf(connection)).toBe(lost)
    expect(steps).toEqual(['begin', 'run', 'commit'])
  })

  it('fails definitely when the server rejects its COMMIT', async () => {
    expect(await outcomeOf(failing('commit', refused).connection)).toBeInstanceOf(DefiniteError)
  })

  it('fails definitely when the client aborts it', async () => {
    const { connection, steps } = failing('never')
    const poor = new DefiniteError('a1 has 3, less than 5')
    await expect(runTransaction(connection, () => Promise.reject(poor))).rejects.toBe(poor)
    expect(steps).toEqual(['begin', 'close'])
  })
})

describe('a statement outside a transaction', () => {
  it('is indefinite when its connection breaks, and fails definitely when the server rejects it', async () => {
    await expect(runAutocommit(failing('run', lost).connection, statement)).rejects.toBe(lost)
    await expect(runAutocommit(failing('run', refused).connection, statement)).rejects.toBeInstanceOf(DefiniteError)
  })
})
