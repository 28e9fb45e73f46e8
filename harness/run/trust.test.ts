import { expect, test } from 'vitest'
import { listExternalCode, requireTrust } from './trust.ts'

const receive = (rights: object) => () => {
  const userSystem = { compose: ['theirs.yml'], services: ['db'], client: 'redis', ...rights }
  requireTrust('run.json', listExternalCode({ userSystem }), {}, 'schism replay got')
}

test('the suggested command comes with a warning if it gives containers more rights', () => {
  expect(receive({ allowCapabilities: ['SYS_ADMIN'] })).toThrow(
    /asks for --allow-capability, .* more rights.* run: schism replay got .* SYS_ADMIN$/,
  )
  expect(receive({ allowMounts: ['/run'] })).toThrow(/asks for --allow-mount, .* more rights/)
  expect(receive({})).toThrow('nothing was executed. If you trust it')
})
