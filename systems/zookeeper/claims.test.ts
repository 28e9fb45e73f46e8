import { expect, test } from 'vitest'
import system from './index.ts'

test.each(['plain', 'sync'])('ZooKeeper promises no fresh reads with reads=%s', (reads) => {
  const { register, set } = system.claims({ reads })
  expect([register.model, set.model]).toEqual(['ordered-sequential', 'ordered-sequential'])
})
