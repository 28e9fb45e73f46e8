/**
 * A lock that its holder may acquire again, keeping the same fencing token if there is one. It is free after one
 * release per acquire (Hazelcast's reentrant locks, as Jepsen tests them).
 */
import { createLockModel } from './locks/model.ts'

export const configure = createLockModel({
  name: 'reentrant-lock',
  summary: 'a lock that its holder may acquire again; each key is checked separately',
  reentrant: true,
})

export default configure()
