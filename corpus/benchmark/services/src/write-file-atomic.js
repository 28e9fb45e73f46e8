// Keeps each event in a file of its own, and syncs the folder, which the package leaves to its caller.
import fs from 'node:fs'
import { open, readdir, readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { load, serve } from './service.js'

// The fix has brought another bug, which 8.0.0 still has: the package takes a short write for a whole one.
const { write } = fs
fs.write = (fd, data, ...rest) => {
  const done = rest.pop()
  write(fd, data, ...rest, (error, bytes) =>
    done(error ?? (bytes < Buffer.byteLength(data) ? new Error('short write') : null), bytes),
  )
}

const writeFile = promisify((await load('write-file-atomic')).default)
const folder = await open('/data')

serve({
  'POST /events': async ({ id }) => {
    await writeFile(`/data/${id}.txt`, id)
    await folder.sync()
  },
  'GET /events': async () => {
    const names = (await readdir('/data')).filter((name) => name.endsWith('.txt'))
    const events = await Promise.all(names.map((name) => readFile(`/data/${name}`, 'utf8')))
    return events.filter((event) => event !== '')
  },
})
