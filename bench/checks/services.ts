/** More correct services for `simulateClients`. */
import type { Random, SimulatedService } from '../histories.ts'
import stockModel, { ARTICLES } from './stock-model.ts'

export const createStockService = (random: Random): SimulatedService => {
  const stock = { ...stockModel.init }
  return {
    nextCall: () => {
      const [article, other, amount] = [random(ARTICLES), random(ARTICLES), 1 + random(3)]
      const f = ['count', 'restock', 'take', 'move'][random(4)]!
      return { f, value: f === 'count' ? article : f === 'move' ? [article, other, amount] : [article, amount] }
    },
    perform: ({ f, value }) => {
      const call = { f, value: value as number | number[], result: undefined, hasResult: false }
      return { type: 'ok', value: stockModel.step(stock, call).result }
    },
  }
}

export const createCounterService = (random: Random): SimulatedService => {
  let sum = 0
  return {
    nextCall: () => (random(2) === 0 ? { f: 'read', value: null } : { f: 'add', value: 1 + random(5) }),
    perform: ({ f, value }) => {
      if (f === 'add') sum += value as number
      return { type: 'ok', value: value ?? sum }
    },
  }
}

/** A growing set. It is read whenever it has grown by a tenth, so the history's size is linear. */
export const createSetService = (): SimulatedService => {
  const elements: unknown[] = []
  let [added, readAt] = [0, 1]
  return {
    nextCall: () => {
      if (added < readAt) return { f: 'add', value: added++ }
      readAt = added * 1.1
      return { f: 'read', value: null }
    },
    perform: ({ f, value }) => {
      if (f === 'add') elements.push(value)
      return { type: 'ok', value: value ?? [...elements] }
    },
  }
}

export const createBankService = (random: Random): SimulatedService => {
  const balances = Array.from({ length: 8 }, () => 10)
  return {
    nextCall: () => {
      const from = random(8)
      const transfer = { from, to: (from + 1 + random(7)) % 8, amount: 1 + random(5) }
      return random(2) === 0 ? { f: 'read', value: null } : { f: 'transfer', value: transfer }
    },
    perform: ({ f, value }) => {
      if (f === 'read') return { type: 'ok', value: { ...balances } }
      const { from, to, amount } = value as Record<'from' | 'to' | 'amount', number>
      if (balances[from]! < amount) return { type: 'fail', value }
      balances[from]! -= amount
      balances[to]! += amount
      return { type: 'ok', value }
    },
  }
}

/** Registers whose failed compare-and-sets do not say what they saw, as in most histories of other tools. */
export const withSilentFailures =
  (create: (random: Random) => SimulatedService) =>
  (random: Random): SimulatedService => {
    const service = create(random)
    return {
      nextCall: service.nextCall,
      perform: (call, client) => {
        const answer = service.perform(call, client)
        return answer.type === 'fail' ? { type: 'fail', value: call.value } : answer
      },
    }
  }
