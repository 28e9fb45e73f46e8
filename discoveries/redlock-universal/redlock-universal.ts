import { join } from 'node:path'
import { lockSystem } from 'schism/systems'

export default await lockSystem({
  summary: 'redlock-universal on three servers',
  packages: { 'redlock-universal': '0.8.5', ioredis: '5.11.1' },
  adapter: join(import.meta.dirname, 'adapter.ts'),
  database: { name: 'redis', nodes: 3 },
  claim: { model: 'linearizable', says: '"Locks are safe even if nodes crash"' },
})
