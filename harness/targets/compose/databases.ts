/** Recognizes databases by their names. */
import { posix } from 'node:path'
import type { ComposeProject } from './read.ts'

/** Matches the names of images and programs of databases, caches and brokers. */
const DATABASE = new RegExp(
  `^(${[
    'postgres(ql)?|postgis|pgvector|timescaledb|pgbouncer|cockroach|yugabyte|mysqld?|mariadbd?|percona|mssql|clickhouse',
    'redis|redis-stack|valkey|keydb|dragonfly|memcached|mongod?|mongodb|cassandra|scylla|couchdb|neo4j|influxdb|dynamodb-local',
    'elasticsearch|opensearch|meilisearch|qdrant|etcd|consul|zookeeper|(cp-)?kafka|redpanda|rabbitmq|nats|mosquitto|minio|localstack',
  ].join('|')})(-server)?$`,
)

export const namesDatabase = (file: ComposeProject, service: string): boolean => {
  const { image = '', build, entrypoint = [], command = [] } = file.service(service)
  const [program = ''] = [...entrypoint, ...command]
  const names = [build === undefined ? image.replace(/(:[^/]*)?(@.*)?$/, '') : '', program]
  return names.some((one) => DATABASE.test(posix.basename(one)))
}
