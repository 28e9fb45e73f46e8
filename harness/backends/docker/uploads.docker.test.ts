/** Tests that local files uploaded through the engine's API behave like the mounts that they replace. */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { toySystem, withCluster } from './testing/toy-cluster.ts'

const root = mkdtempSync(join(tmpdir(), 'schism-uploads-'))
afterAll(() => rmSync(root, { recursive: true }))
const [folder, file] = [join(root, 'folder'), join(root, 'file')]
mkdirSync(join(folder, 'deep'), { recursive: true })
writeFileSync(join(folder, 'deep', 'script'), 'echo script\n')
writeFileSync(join(folder, 'covered'), 'covered\n')
writeFileSync(file, 'file\n')
symlinkSync(file, join(folder, 'outside'))
chmodSync(join(folder, 'deep', 'script'), 0o755)
chmodSync(file, 0o644)

const settings = {
  binds: [
    { from: folder, to: '/mounted/folder' },
    { from: file, to: '/etc/issue' },
    { from: file, to: '/data/covered' },
  ],
  copies: [
    { from: folder, to: '/data' },
    { from: file, to: '/copied/new/file' },
  ],
  texts: [{ to: '/run/secrets/text', text: 'text\n', mode: 0o400, uid: 7, gid: 8 }],
}
const system = toySystem({
  spec: (peer?: { readonly name: string }) => ({
    argv: ['perl', '-e', 'sleep'],
    dataFolder: '/data',
    settings: { ...settings, ...(peer?.name === 'n2' && { readOnly: true }) },
  }),
})

const script = `
  /mounted/folder/deep/script; /data/deep/script; cat /etc/issue /data/covered /run/secrets/text
  stat -c '%a %u %g' /run/secrets/text
  cat /mounted/folder/outside 2>/dev/null || echo 'no way out'
  hostname >>/copied/new/file; cat /copied/new/file
  touch /etc/issue /mounted/folder/new /data/new 2>&1 | grep -c Read-only`

test('mounted files are read-only and copied files are private to each node, even with a read-only root', () =>
  withCluster({ system, nodes: 2 }, async (cluster) => {
    // Change the local file. The nodes must not see this change, as they would through a bind mount.
    writeFileSync(file, 'changed\n')
    for (const node of ['n1', 'n2'])
      expect(await cluster.exec(node, ['sh', '-c', script])).toBe(
        `script\nscript\nfile\nfile\ntext\n400 7 8\nno way out\nfile\n${node}\n2\n`,
      )
  }))
