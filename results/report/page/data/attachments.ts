/** Reads the report's attachments by name. */
import { inflate } from './inflate.ts'

/** The page renders before the browser has parsed the whole file, so the blocks may not exist yet. */
const parsed = new Promise<void>((done) => {
  if (document.readyState !== 'loading') done()
  else document.addEventListener('DOMContentLoaded', () => done())
})

/** The compressed blocks of an attachment in their order; none if the report has no such attachment. */
export const readAttachmentBlocks = async (name: string): Promise<readonly string[]> => {
  await parsed
  const blocks = document.querySelectorAll(`script[type="application/gzip"][data-name="${name}"]`)
  return [...blocks].map(({ textContent }) => textContent)
}

/** Inflates and joins all blocks of an attachment. @throws if a block is corrupt */
export const attachmentText = async (name: string): Promise<string> =>
  (await Promise.all((await readAttachmentBlocks(name)).map((block) => inflate(block).text()))).join('')
