// The adapter of a storage engine. This one keeps a file for each key; put the calls of your own engine in its place.
import {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs'
import { serve } from './serve.mjs'

const sync = (path) => {
  const file = openSync(path)
  fsyncSync(file)
  closeSync(file)
}

await serve({
  // Power failures hit only this folder, so all data must be in it.
  open: (folder) => folder,
  read: (folder, key) => {
    // After a crash or an error, a read must not show a write that can still be lost.
    sync(folder)
    return existsSync(`${folder}/${key}`) ? readFileSync(`${folder}/${key}`, 'utf8') : undefined
  },
  // When this returns, the write must be durable.
  write: (folder, key, text) => {
    writeFileSync(`${folder}/next`, text)
    sync(`${folder}/next`)
    renameSync(`${folder}/next`, `${folder}/${key}`)
    sync(folder)
  },
})
