import { DatabaseError } from 'pg'
import { testErrorClassification } from '../testing/outcomes.ts'
import { classifyError } from './errors.ts'

const serverError = (severity: string, code: string | undefined): Error =>
  Object.assign(new DatabaseError(`${severity} ${code}`, 0, 'error'), { severity, code })

testErrorClassification({
  database: 'PostgreSQL',
  classifyError,
  definite: [
    serverError('ERROR', '40001'),
    serverError('ERROR', '40P01'),
    serverError('ERROR', '40002'),
    serverError('ERROR', '23505'),
    serverError('ERROR', '25006'),
    serverError('ERROR', '42P01'),
    serverError('ERROR', '53100'),
    serverError('ERROR', '55P03'),
    serverError('ERROR', '57014'),
    serverError('ERROR', '58030'),
    serverError('ERROR', 'XX001'),
    new Error('Client has encountered a connection error and is not queryable'),
    new Error('Client was closed and is not queryable'),
  ],
  indefinite: [
    new Error('Connection terminated unexpectedly'),
    new Error('Connection terminated'),
    Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET', syscall: 'read' }),
    Object.assign(new Error('write EPIPE'), { code: 'EPIPE', syscall: 'write' }),
    serverError('ERROR', '08006'),
    serverError('ERROR', '40003'),
    serverError('ERROR', 'XX000'),
    serverError('ERROR', undefined),
    // FATAL and PANIC end the connection or the server, possibly while a commit is being written to disk.
    serverError('FATAL', '57P01'),
    serverError('PANIC', '53100'),
    serverError('PANIC', '58030'),
    serverError('FATAL', '40001'),
    // This has the code of a definite error, but it is not a DatabaseError from the server, so it is indefinite.
    Object.assign(new Error('40001'), { severity: 'ERROR', code: '40001' }),
  ],
  code: '40001',
})
