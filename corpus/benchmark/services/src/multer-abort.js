// Receives uploads into one folder, and moves each into another. It empties the first when it starts.
import { mkdir, readdir, rename, rm } from 'node:fs/promises'
import express from 'express'
import multer from 'multer'

const [incoming, files] = ['incoming', 'files'].map(
  (name) => `${process.env.DATA ?? '/tmp'}/${name}`,
)
await rm(incoming, { recursive: true, force: true })
await mkdir(files, { recursive: true })

express()
  .post('/files', multer({ dest: incoming }).single('file'), async ({ file }, response) => {
    await rename(file.path, `${files}/${file.filename}`).finally(() =>
      rm(file.path, { force: true }),
    )
    response.json(file.filename)
  })
  .get('/incoming', async (_, response) => response.json(await readdir(incoming)))
  .listen(8080)
