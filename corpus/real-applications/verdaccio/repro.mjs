// node repro.mjs URL, against `docker compose up`: two versions are published at once, of an old and of a new package.
const url = process.argv[2]
const headers = { 'content-type': 'application/json' }
const put = (path, body) =>
  fetch(`${url}/${path}`, { method: 'PUT', headers, body: JSON.stringify(body) })
const user = `tester${Date.now()}`
const { token } = await (
  await put(`-/user/org.couchdb.user:${user}`, { name: user, password: 'not-a-secret-1' })
).json()
headers.authorization = `Bearer ${token}`

const publish = async (name, version) => {
  const file = `${name}-${version}.tgz`
  const { ok } = await put(name, {
    name,
    'dist-tags': { latest: version },
    versions: { [version]: { name, version, dist: { tarball: `${url}/${name}/-/${file}` } } },
    _attachments: { [file]: { data: btoa(version), length: 5 } },
  })
  return ok ? [version] : []
}

for (const age of ['old', 'new']) {
  let lost = 0
  for (let i = 0; i < 50; i++) {
    const name = `${user}-${age}${i}`
    if (age === 'old') await publish(name, '0.1.0')
    const published = await Promise.all([publish(name, '1.0.0'), publish(name, '2.0.0')])
    const { versions = {} } = await (await fetch(`${url}/${name}`)).json()
    if (published.flat().some((version) => !versions[version])) lost++
  }
  console.log(`${age} package: an acknowledged version is lost in ${lost} of 50`)
}
