// node repro.mjs URL, against `docker compose up`: two appends to a page, in turn and at once.
const headers = {
  authorization: `Basic ${btoa('admin:not-a-secret-1')}`,
  'content-type': 'application/json',
}
const call = async (method, fields) =>
  (
    await (
      await fetch(`${process.argv[2]}/lib/exe/jsonrpc.php/core.${method}`, {
        method: 'POST',
        headers,
        body: JSON.stringify(fields),
      })
    ).json()
  ).result
for (const mode of ['serial', 'concurrent']) {
  let lost = 0
  for (let i = 0; i < 10; i++) {
    const page = mode + i,
      append = () => call('appendPage', { page, text: 'x' })
    await call('savePage', { page, text: 'a' })
    const answers =
      mode === 'serial' ? [await append(), await append()] : await Promise.all([append(), append()])
    if (answers.every((one) => one === true) && (await call('getPage', { page })) !== 'axx') lost++
  }
  console.log(`${mode}: an acknowledged append is lost in ${lost} of 10`)
}
