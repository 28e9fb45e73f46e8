// node repro.mjs URL, against a new `docker compose up`: the same creation twice, in turn and at once.
const base = process.argv[2],
  pwd = 'not-a-secret-1'
const form = (path, fields) =>
  fetch(base + path, { method: 'POST', body: new URLSearchParams(fields), redirect: 'manual' })
while (!(await fetch(`${base}/wp-admin/install.php`)).ok)
  await new Promise((done) => setTimeout(done, 1000))
await (
  await form('/wp-admin/install.php?step=2', {
    weblog_title: 'demo',
    user_name: 'tester',
    admin_password: pwd,
    admin_password2: pwd,
    admin_email: 'tester@example.test',
  })
).text()
const cookie = (await form('/wp-login.php', { log: 'tester', pwd })).headers
  .getSetCookie()
  .map((one) => one.split(';')[0])
  .join('; ')
const headers = {
  cookie,
  'x-wp-nonce': await (
    await fetch(`${base}/wp-admin/admin-ajax.php?action=rest-nonce`, { headers: { cookie } })
  ).text(),
}
const call = async (path, body) =>
  (
    await fetch(`${base}/?rest_route=/wp/v2/${path}`, {
      headers,
      ...(body && { method: 'POST', body: new URLSearchParams(body) }),
    })
  ).json()
for (const mode of ['serial', 'concurrent']) {
  let [users, posts] = [0, 0]
  const twice = async (f) => (mode === 'serial' ? [await f(), await f()] : Promise.all([f(), f()]))
  for (let i = 10; i < 30; i++) {
    const name = mode + i
    await twice(() =>
      call('users', { username: name, email: `${name}@example.test`, password: pwd }),
    )
    if ((await call(`users&context=edit&search=${name}`)).length > 1) users++
    await twice(() => call('posts', { title: name, status: 'publish' }))
    if ((await call(`posts&slug=${name}`)).length > 1) posts++
  }
  console.log(
    `${mode}: two users with one login ${users} of 20; two posts with one slug ${posts} of 20`,
  )
}
