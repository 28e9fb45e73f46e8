/** Follows the tutorial for applications and the README, each in a new folder. */
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createProject, readSteps, runGuideStep } from '../../testing/guide.ts'
import { installShop } from '../../testing/shop.ts'

/** The recording, the hunt and the check take about five minutes of a processor, which other tests share. */
const TIMEOUT_MS = 45 * 60_000

test(
  'the tutorial finds the double charge, shows its cause, and guards against it',
  async () => {
    let at = createProject()
    const steps = readSteps('tutorials/application.md')
    const hunt = steps.findIndex(({ text }) => text.includes(' hunt '))
    for (const step of steps.slice(0, hunt - 1)) at = await runGuideStep(step, at)
    // The shop's own port may be in use on this host.
    const probe = createServer()
    await once(probe.listen(0, '127.0.0.1'), 'listening')
    const { port } = probe.address() as AddressInfo
    probe.close()
    await runGuideStep({ text: `sed -i s/3000:3000/${port}:3000/ compose.yaml` }, at)
    await runGuideStep({ ...steps[hunt - 1], text: `SHOP_URL=http://localhost:${port} ${steps[hunt - 1]!.text}` }, at)
    // A search waits this long after nearly each fault, while the worker polls. No timer of the shop exceeds 2 s.
    // With all faults, the hunts take ten minutes of a processor. `hunts.acceptance.test.ts` makes those.
    const less = "settle: '3s', faults: ['request:lose-answer'],"
    await runGuideStep({ text: `sed -i "s/^  visits,/& ${less}/" app.schism.js` }, at)
    const tutorial = readFileSync(join(import.meta.dirname, '../../../docs/tutorials/application.md'), 'utf8')
    expect(readFileSync(join(at, 'schism-visits/postOrders.js'), 'utf8')).toContain(
      /```js\n(.*?)```/s.exec(tutorial)![1],
    )
    expect(readdirSync(join(at, 'schism-visits')).join()).toBe('index.js,postOrders.js,postTransfers.js,putProducts.js')
    await runGuideStep({ text: "sed -i '/postOrders/!s|^export|// &|' schism-visits/index.js" }, at)
    // The budget only allows for a slow machine. The finding has one call and one fault, so it needs no minimizing.
    const limited = steps[hunt]!.text.replace(' hunt ', ' hunt --jobs 1 --seed 1 --budget 1h --shrink-runs 1 ')
    await runGuideStep({ ...steps[hunt], text: limited }, at)
    const run = join(at, 'results/runs/latest')
    const page = readFileSync(join(run, 'report.md'), 'utf8')
    expect(page).toMatch(/worker → payments #\d+: POST \/charges.*worker → payments #\d+: POST \/charges/s)
    expect(page).toContain('the runs part here')
    expect(existsSync(join(run, 'logs/traffic.pcap'))).toBe(true)
    await runGuideStep({ text: 'npx schism replay findings/*/*   # exit code 1: wrong-effect' }, at)
    for (const step of steps.slice(hunt + 1)) at = await runGuideStep(step, at)
  },
  TIMEOUT_MS,
)

test('the test in the README finds the double charge', async () => {
  const at = createProject()
  await installShop(at)
  for (const step of readSteps('../README.md')) await runGuideStep(step, at)
  const words = '--faults partition:payments-to-worker --time-limit 6 --backend virtual-time --seed 1'
  const text = `BUGS=no-payment-key npx schism test app.schism.js ${words}   # exit code 1: duplicated`
  await runGuideStep({ text }, at)
})
