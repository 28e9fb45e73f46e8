/**
 * The parts that the first full run has not completed. `records.test.ts` accepts their open checks, and fails once a part on
 * this list is complete. Delete this file when the list is empty.
 */
export const NOT_RUN_YET: readonly string[] = [
  'blind-bugs',
  'bullmq-postgres',
  'dbos',
  'deployments',
  'etcd',
  'galera',
  'garage',
  'mariadb',
  'minio',
  'mongodb',
  'mongodb-sharded',
  'mysql-group',
  'nats',
  'openworkflow',
  'pg-boss',
  'pg-boss-replicated',
  'planted-bugs',
  'postgres',
  'postgres-replicated',
  'rabbitmq',
  'seaweedfs',
  'zookeeper',
]
