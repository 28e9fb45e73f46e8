/** The advice for ordinary mistakes in a test's set-up. */
import type { Mistake } from '../../checkers/core/mistakes.ts'
import type { Reason, ReasonCode } from '../contracts/outcome.ts'

export const adviceForMistakes: Readonly<Record<Mistake, string>> = {
  'needs-login':
    'The service wants a login. In a test file, log in with "setup" and send the token with "headers" (docs/guides/applications.md).',
  'no-route':
    'The service lacks this route or method: compare the call with its routes. A test file can call any route, but ' +
    '--client http only those of docs/reference/compose.md.',
  redirect:
    'A redirect does not say whether a write has succeeded. ' +
    "Send it with app.fetch(url, { method: 'POST', body }), and look at the response.",
  'bad-request':
    'The service rejects the request itself: compare its body, headers and user with what the route expects. ' +
    'In a test file, pass the body as an object: app.post encodes it as JSON.',
  'server-error': "The service fails on every such request. Its log, in the run's folder under logs/, should say why.",
  'unpublished-address':
    'schism publishes no ports and no names on this machine. Call the service by its name, as in http://api:3000/orders, or give ' +
    'your driver app.address(SERVICE).',
  'setup-too-early':
    "The services behind a proxy may still be starting. Give them health checks, or give the test ready: (app) => app.get('/').",
  'setup-refused': 'The application has refused this request of "setup". Correct it; the logs of the run may say why.',
  'no-data-folder':
    'A disk fault needs the data in a volume. Give the service a volume of its own, or choose other faults.',
  'listens-on-localhost': 'Make the service listen on 0.0.0.0. In a container, nobody else can reach localhost.',
  'wrong-port': 'Correct the port under "ports" or "expose" in the compose file, or in the service.',
  'client-program':
    'Correct the client program; its output is above. docs/guides/any-language.md describes what it must print.',
  'program-protocol':
    'Correct the program, as the first line says. docs/reference/history-format.md describes the protocol.',
  'program-ended': 'The program has ended before it served a call. The folder of the run has its whole log.',
  'service-ended': 'A service has ended while it was starting. Its last lines above say why.',
  'null-answers':
    'Correct the route or the field in the query. If null is the right answer, let the query return true or false.',
  'other-keys':
    'Make both sides give the same key: pick it from each effect in the query, and from the input with a third argument of ' +
    'exactlyOnce, such as ({ key }) => key. If the keys are null, check that the action sends an object, not JSON text.',
  'check-threw': 'Correct the check of this invariant, so that it handles the answer above.',
  'membership-hooks':
    'Check "membership" of the system against docs/guides/extending.md. If it is right, the logs of the nodes say ' +
    'why the system has not made the change.',
}

/** Mistakes that only the words of a container runtime or a registry show, which a reason quotes. */
const QUOTED: readonly { readonly codes?: readonly ReasonCode[]; readonly words: RegExp; readonly advice: string }[] = [
  {
    words: /executable file not found|exec: .*(no such file|permission denied)|exec format error/,
    advice:
      'The image cannot run this command. Correct "command", "entrypoint" or "healthcheck", or add the program to the image.',
  },
  {
    codes: ['pull-failed', 'build-failed'],
    words: /toomanyrequests|429 Too Many Requests/,
    advice: 'The registry limits its pulls. Wait, run docker login for a higher limit, or give the engine a mirror.',
  },
  {
    codes: ['pull-failed', 'build-failed'],
    words: /no match(ing manifest for| for platform)/,
    advice:
      'The registry has this image only for other processors. Name one of them with the key platform of the service.',
  },
  {
    codes: ['build-failed'],
    words: /requires BuildKit/,
    advice: 'Install buildx, the plug-in of docker. Its package is docker-buildx or docker-buildx-plugin.',
  },
  {
    codes: ['build-failed'],
    words: /("[^"]+": |" )not found/,
    advice:
      'A COPY of the Dockerfile names a file that its build context lacks. Build that file first, or correct the path or .dockerignore.',
  },
]

export const adviseOnMistake = ({ code, message, mistake }: Reason): string | undefined =>
  QUOTED.find(({ codes = [code], words }) => codes.includes(code) && words.test(message))?.advice ??
  (mistake && adviceForMistakes[mistake])
