// node outdated-email.mjs URL DB_CONTAINER, against `docker compose up`: changes the primary address while one update fails, and retries.
import { withFailingWrite } from '../failing-write.mjs'

const [base, db] = process.argv.slice(2)
for (const [name, table] of [
  ['control', 'account_emailaddress'],
  ['bug', 'auth_user'],
]) {
  const headers = { 'content-type': 'application/json' }
  const call = (method, path, body) =>
    fetch(`${base}/_allauth/app/v1/${path}`, { method, headers, body: JSON.stringify(body) })
  const signUp = await call('POST', 'auth/signup', {
    email: `old@${name}.test`,
    password: 'not-a-secret-1',
  })
  headers['x-session-token'] = (await signUp.json()).meta.session_token
  const email = `new@${name}.test`
  await call('POST', 'account/email', { email })
  const change = async () => {
    const { status } = await call('PATCH', 'account/email', { email, primary: true })
    const users = await (await fetch(`${base}/users`)).json()
    const user = users.find((one) => one.email.includes(name) && one.emailaddress__primary)
    console.log(
      `${name}: ${status}; primary: ${user.emailaddress__email}; User.email: ${user.email}`,
    )
  }
  await withFailingWrite(db, table, 'true', change)
  await change()
}
