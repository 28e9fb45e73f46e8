// node repro.mjs URL, against `docker compose up`: two sign-ups with one address, in turn and overlapping.
const base = process.argv[2]
const signUp = async (email) =>
  (
    await fetch(`${base}/_allauth/app/v1/auth/signup`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ email, password: 'not-a-secret-1' }),
    })
  ).status
// Few rounds, because allauth allows 20 sign-ups a minute for each worker.
for (const [mode, rounds] of [
  ['serial', 4],
  ['concurrent', 14],
]) {
  const seen = []
  for (let i = 0; i < rounds; i++) {
    const email = `${mode}${i}@example.test`,
      first = signUp(email)
    await (mode === 'serial' ? first : new Promise((done) => setTimeout(done, i)))
    const statuses = await Promise.all([first, signUp(email)])
    seen.push(
      `${statuses}: ${(await (await fetch(`${base}/users`)).json()).filter((one) => one.email === email).length} users`,
    )
  }
  console.log(mode, seen)
}
