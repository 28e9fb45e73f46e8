// node repro.mjs URL DB_CONTAINER, against `docker compose up`: creates an admin while one write fails, and retries.
import { withFailingWrite } from '../failing-write.mjs'

const [base, db] = process.argv.slice(2)
const headers = { authorization: 'token not-a-secret-token' }
// The control fails the insert of the user, and the other case only the update that sets `admin`.
for (const [name, condition] of [
  ['control', 'true'],
  ['bug', 'NEW.admin'],
]) {
  const url = `${base}/hub/api/users/${name}`
  const create = async () =>
    (await fetch(url, { method: 'POST', headers, body: '{"admin":true}' })).status
  const statuses = [await withFailingWrite(db, 'users', condition, create), await create()]
  const { admin } = await (await fetch(url, { headers })).json()
  console.log(`${name}: ${statuses.join(', then ')}; admin: ${admin}`)
}
