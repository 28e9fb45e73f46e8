/** The driver of NATS, which schism installs on first use. */
import type * as Nats from 'nats'
import { defineDriver } from '../../harness/index.ts'

export const driver = defineDriver<typeof Nats>('nats', '2.29.3', '2026-12-28')
