/** The same test, but schism also checks each refused compare-and-set. This is a separate file, because that bug hides the others. */
import { DefiniteError, defineSystem, Refused } from 'schism'
import antietcd from './antietcd.ts'

export default defineSystem({
  ...antietcd,
  clients: {
    register: async (target) => {
      const client = await antietcd.clients.register!(target)
      return {
        ...client,
        invoke: (call, signal) =>
          client.invoke(call, signal).catch((error) => {
            throw error instanceof DefiniteError ? new Refused(call.value) : error
          }),
      }
    },
  },
})
