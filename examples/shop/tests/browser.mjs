// An ordinary test of the shop's page, which knows nothing of schism. It needs the package playwright-core.
import { chromium } from 'playwright-core'

await using browser = await chromium.launch({ executablePath: process.env.CHROMIUM })
const page = await browser.newPage()
await page.goto(process.env.SHOP_URL ?? 'http://localhost:3000')
for (const price of ['5', '7']) {
  await page.getByLabel('New price').fill(price)
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByText(`Price: ${price}`).waitFor()
}
