// A client sends half of an upload, and leaves when the server has begun to store it.
import { readdirSync } from 'node:fs'
import { request } from 'node:http'
import { start, waitUntil } from '../reproduction.js'

await start('api.sock', [process.execPath, 'src/multer-abort.js'], {
  SOCKET: 'api.sock',
  DATA: '.',
})
const form = new FormData()
form.set('file', new Blob(['x'.repeat(10_000)]), 'note.txt')
const encoded = new Response(form)
const body = await encoded.bytes()
const headers = { ...Object.fromEntries(encoded.headers), 'content-length': body.length }
const upload = request({ socketPath: 'api.sock', method: 'POST', path: '/files', headers })
upload.on('error', () => {}).write(body.subarray(0, body.length / 2))

const countParts = () => readdirSync('incoming').length
if (!(await waitUntil(() => countParts() > 0))) throw new Error('the upload has not begun')
upload.destroy()
if (!(await waitUntil(() => countParts() === 0, 10))) console.log('a part of the upload is left')
process.exit()
