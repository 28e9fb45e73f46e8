// npm install pg-boss@12.40.0; DATABASE_URL=postgres://… node THIS_FILE
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { PgBoss } from 'pg-boss'

const connectionString = process.env.DATABASE_URL
const other = new PgBoss({
  connectionString,
  superviseIntervalSeconds: 1,
  monitorIntervalSeconds: 1,
})
await other.on('error', console.log).start()

/** Holds back the statement that gives a job back, as a slow network or a paused process would, until `meanwhile` is done. */
const show = async (title, meanwhile, guard = '') => {
  const name = `queue-${Date.now()}`
  const stateOf = async (id) => (await other.findJobs(name, { id }))[0].state
  const work = async ([{ id }]) => {
    if (id === held) console.log('  the handler runs')
    await sleep(200)
  }
  let held
  const done = Promise.withResolvers()
  const pool = new pg.Pool({ connectionString })
  const executeSql = async (text, values) => {
    if (held || !/SET state = 'created',\s+started_on = NULL/.test(text))
      return pool.query(text, values)
    held = values[1][0]
    await meanwhile({ name, id: held, work, stateOf })
    console.log(`  the job is ${await stateOf(held)}`)
    const result = await pool.query(text.replace('WHERE', `WHERE ${guard}`), values)
    console.log(`  after the late statement, it is ${await stateOf(held)}`)
    done.resolve()
    return result
  }
  console.log(title)
  await other.createQueue(name, { expireInSeconds: 1 })
  for (const _ of [1, 2]) await other.send(name, {}, { group: { id: 'a' } })
  const slow = await new PgBoss({ db: { executeSql }, supervise: false, schedule: false }).start()
  await slow.work(
    name,
    { batchSize: 2, localGroupConcurrency: 1, pollingIntervalSeconds: 0.5 },
    work,
  )
  await done.promise
  await sleep(2000)
  console.log(`  in the end, it is ${await stateOf(held)}`)
}

await show('cancelled meanwhile:', ({ name, id }) => other.cancel(name, id))
await show('completed by another worker meanwhile:', async ({ name, id, work, stateOf }) => {
  await other.work(name, { pollingIntervalSeconds: 0.5 }, work)
  while ((await stateOf(id)) !== 'completed') await sleep(100)
})
await show(
  'control: cancelled meanwhile, and the statement changes only an active job:',
  ({ name, id }) => other.cancel(name, id),
  "state = 'active' AND",
)
process.exit()
