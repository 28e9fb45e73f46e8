import { execFileSync } from 'node:child_process'

/** Runs `work` while PostgreSQL, in `container`, fails each write to `table` that matches the trigger's `condition`. */
export const withFailingWrite = async (container, table, condition, work) => {
  const failWhen = (when) => {
    const sql = `CREATE OR REPLACE FUNCTION fault() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'fault'; END$$;
      CREATE OR REPLACE TRIGGER fault BEFORE INSERT OR UPDATE ON "${table}" FOR EACH ROW WHEN (${when}) EXECUTE FUNCTION fault()`
    execFileSync('docker', ['exec', container, 'psql', '-U', 'app', '-c', sql])
  }
  failWhen(condition)
  try {
    return await work()
  } finally {
    // DROP TRIGGER would wait for the application's open transactions.
    failWhen('false')
  }
}
