// node repro.mjs URL, against `docker compose up`: enables a new flag twice, and creates a segment twice, in turn and at once.
const headers = { authorization: '*:*.test-admin-token', 'content-type': 'application/json' }
const call = (path, body) =>
  fetch(`${process.argv[2]}/api/admin/${path}`, {
    headers,
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
  })
for (const mode of ['serial', 'concurrent']) {
  let [strategies, segments] = [0, 0]
  const twice = async (f) => (mode === 'serial' ? [await f(), await f()] : Promise.all([f(), f()]))
  for (let i = 0; i < 20; i++) {
    const name = mode + i,
      environment = `projects/default/features/${name}/environments/development`
    await call('projects/default/features', { name })
    await twice(() => call(`${environment}/on`, {}))
    if ((await (await call(`${environment}/strategies`)).json()).length > 1) strategies++
    await twice(() => call('segments', { name, constraints: [] }))
    if (
      (await (await call('segments')).json()).segments.filter((one) => one.name === name).length > 1
    )
      segments++
  }
  console.log(
    `${mode}: two default strategies ${strategies} of 20; two segments with one name ${segments} of 20`,
  )
}
