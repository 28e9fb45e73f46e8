// node repro.mjs URL DB_CONTAINER, against `docker compose up`: creates a role with a member while one insert fails, and retries.
import { withFailingWrite } from '../failing-write.mjs'

const [base, db] = process.argv.slice(2)
const headers = {
  'x-parse-application-id': 'demo',
  'x-parse-master-key': 'not-a-secret-1',
  'content-type': 'application/json',
}
const call = (path, body) =>
  fetch(`${base}/parse/${path}`, {
    headers,
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
  })
const { objectId } = await (
  await call('users', { username: 'bob', password: 'not-a-secret-2' })
).json()
const bob = { __type: 'Pointer', className: '_User', objectId }
for (const [name, table] of [
  ['control', '_Role'],
  ['bug', '_Join:users:_Role'],
]) {
  const create = async () =>
    (await call('roles', { name, ACL: {}, users: { __op: 'AddRelation', objects: [bob] } })).status
  const statuses = [await withFailingWrite(db, table, 'true', create), await create()]
  const { results } = await (
    await call(`roles?where=${JSON.stringify({ name, users: bob })}`)
  ).json()
  console.log(`${name}: ${statuses.join(', then ')}; member: ${results.length > 0}`)
}
