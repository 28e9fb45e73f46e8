import { expect, test } from 'vitest'
import type { ImageBuild } from '../../../plugin/container.ts'
import type { ImageRequest } from '../servers/image-source.ts'
import { createServices, type ServiceContext } from './services.ts'

const base: ImageBuild = { folder: '/base', dockerfile: 'Dockerfile', args: {} }
const own: ImageBuild = { ...base, folder: '/app', contexts: { library: '/library', base: { build: base } } }

test.each<Partial<ImageBuild>>([
  { platform: 'linux/arm64' },
  { text: 'FROM other' },
  { contexts: { ...own.contexts, library: '/other' } },
  { contexts: { ...own.contexts, base: { build: { ...base, target: 'other' } } } },
])('a build with %j is not taken for another build of its folder', (change) => {
  const { prepareImage } = createServices({ builds: [own] } as unknown as ServiceContext)
  const request = { source: { build: { ...own, ...change } } } as ImageRequest
  expect(() => prepareImage(request, new AbortController().signal)).toThrow('the system names other builds')
})
