// node repro.mjs POSTGRES_URL, after `npm install better-auth pg`: shows three bugs, each with a control. Needs an empty database.
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { betterAuth } from 'better-auth'
import { getMigrations } from 'better-auth/db/migration'
import { organization } from 'better-auth/plugins/organization'
import pg from 'pg'

const url = new URL(process.argv[2])
const { hostname, port } = url
let cutAt
let isDelivered = false
const proxy = createServer((client) => {
  const server = connect(port || 5432, hostname)
  client.on('data', (bytes) => {
    if (!cutAt || !bytes.includes(cutAt)) return server.write(bytes)
    server.end(isDelivered ? bytes : '')
    client.destroy()
  })
  server.pipe(client)
}).listen(0, '127.0.0.1')
await once(proxy, 'listening')
url.host = `127.0.0.1:${proxy.address().port}`

const database = new pg.Pool({ connectionString: url.href })
database.on('error', () => {}).on('connect', (client) => client.on('error', () => {}))
const baseURL = 'http://localhost'
const options = {
  database,
  baseURL,
  secret: 'only-for-this-test-0123456789-abcdefghij',
  telemetry: { enabled: false },
  emailAndPassword: { enabled: true },
  plugins: [organization()],
}
await (await getMigrations(options)).runMigrations()
const auth = betterAuth(options)

const headers = { 'content-type': 'application/json', origin: baseURL }
const call = async (path, body) => {
  const response = await auth.handler(
    new Request(`${baseURL}/api/auth/${path}`, {
      method: body ? 'POST' : 'GET',
      headers,
      body: JSON.stringify(body),
    }),
  )
  headers.cookie ??= response.headers.get('set-cookie').split(';')[0]
  return `${response.status} ${(await response.json().catch(() => null))?.code ?? ''}`.trim()
}
const create = (slug) => call('organization/create', { name: slug, slug })
await call('sign-up/email', {
  name: 'owner',
  email: 'owner@example.test',
  password: 'not-a-secret-1',
})
await create('club')

for (const mode of ['serial', 'concurrent']) {
  let both = 0
  for (let i = 0; i < 20; i++) {
    const invite = () =>
      call('organization/invite-member', { email: `${mode}${i}@example.test`, role: 'member' })
    const answers =
      mode === 'serial' ? [await invite(), await invite()] : await Promise.all([invite(), invite()])
    if (answers.every((one) => one === '200')) both++
  }
  console.log(`${mode}: both invitations succeed in ${both} of 20`)
}
for (const table of ['organization', 'member']) {
  cutAt = `insert into "${table}"`
  const first = await create(table)
  cutAt = undefined
  const retry = await create(table)
  const read = await call(`organization/get-full-organization?organizationSlug=${table}`)
  console.log(`lost insert into ${table}: ${first}; retry: ${retry}; read: ${read}`)
}
const owner = headers.cookie
for (const lost of ['request', 'answer']) {
  const email = `${lost}@example.test`
  await create(lost)
  await call('organization/invite-member', { email, role: 'member' })
  delete headers.cookie
  await call('sign-up/email', { name: lost, email, password: 'not-a-secret-2' })
  await database.query('UPDATE "user" SET "emailVerified" = true')
  const [invitation] = (await database.query('SELECT * FROM invitation WHERE email = $1', [email]))
    .rows
  const accept = () => call('organization/accept-invitation', { invitationId: invitation.id })
  cutAt = 'commit'
  isDelivered = lost === 'answer'
  const first = await accept()
  cutAt = undefined
  const retry = await accept()
  const { rowCount } = await database.query(
    `SELECT FROM member WHERE role = 'member' AND "organizationId" = $1`,
    [invitation.organizationId],
  )
  console.log(`lost ${lost} of the commit: ${first}; retry: ${retry}; memberships: ${rowCount}`)
  headers.cookie = owner
}
process.exit()
