import { expect, it } from 'vitest'
import { collectDefaults } from '../../harness/base/define.ts'
import system from './index.ts'

it('starts RabbitMQ nodes that know each other', () => {
  const peers = system.members(3).map((member, index) => ({ ...member, address: `198.18.0.${index + 10}` }))
  const options = { ...collectDefaults(system.options), queue: 'classic', 'net-ticktime': 5 }
  const { env, files, settings } = system.spec(peers[1]!, peers, options)
  expect(env).toMatchObject({
    RABBITMQ_NODENAME: 'rabbit@n2',
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: expect.stringContaining('net_ticktime 5'),
  })
  expect(files!['/etc/schism/queue-type']).toBe('classic')
  const configuration = String(files!['/etc/schism/rabbitmq.conf']).split('\n')
  expect(configuration).toContain('cluster_formation.classic_config.nodes.3 = rabbit@n3')
  expect(configuration).toContain('cluster_partition_handling = pause_minority')
  expect(settings!.hosts).toContain('n3:198.18.0.12')
})
