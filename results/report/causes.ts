/**
 * Ordinary mistakes in a test's set-up, known by the standard words of their errors: status codes of HTTP, error codes
 * of the operating system, and messages of container runtimes. A longer run or a second attempt cannot help with any of
 * them.
 */

export interface Cause {
  readonly pattern: RegExp
  readonly advice: string
  /** Whether a correct application would hardly give only this answer to a correct call. */
  readonly isHopeless?: true
}

/** Matches the status of an answer, as `--client http` and test files report it. Its body may name other codes. */
const status = (codes: string): RegExp =>
  new RegExp(String.raw`(^|succeeded: |last one: (refused with ")?)(HTTP|[A-Z]+ /\S*:) (${codes})\b`)

const REDIRECT =
  "A redirect does not say whether a write has succeeded. Send it with app.fetch(url, { method: 'POST', body }), and look at the response."

/**
 * Errors of operations. Any of them may also be a right answer, so they count only for an operation that never
 * succeeds.
 */
export const OPERATION_CAUSES: readonly Cause[] = [
  {
    pattern: status('401'),
    isHopeless: true,
    advice:
      'The service wants a login. In a test file, log in with "setup" and send the token with "headers" (docs/guides/applications.md).',
  },
  {
    pattern: status('404|405'),
    isHopeless: true,
    advice:
      'The service lacks this route or method: compare the call with its routes. A test file can call any route, but ' +
      '--client http only those of docs/reference/compose.md.',
  },
  {
    pattern: status('30[1-8]'),
    isHopeless: true,
    advice: REDIRECT,
  },
  {
    pattern: status('400|403|415|422'),
    advice:
      'The service rejects the request itself: compare its body, headers and user with what the route expects. ' +
      'In a test file, pass the body as an object: app.post encodes it as JSON.',
  },
  {
    pattern: status('500'),
    advice: "The service fails on every such request. Its log, in the run's folder under logs/, should say why.",
  },
  {
    pattern: /fetch failed.*(ECONNREFUSED (127\.0\.0\.1|::1):|ENOTFOUND|EAI_AGAIN)/,
    isHopeless: true,
    advice:
      'schism publishes no ports and no names on this machine. Call the service through "app", as in app.post(\'/orders\'), or give ' +
      'your driver app.address(SERVICE).',
  },
]

/** Reasons for which a run has failed or has no verdict. */
export const RUN_CAUSES: readonly Cause[] = [
  {
    pattern: /executable file not found|exec: .*(no such file|permission denied)|exec format error/,
    advice:
      'The image cannot run this command. Correct "command", "entrypoint" or "healthcheck", or add the program to the image.',
  },
  { pattern: /setting up \S+ failed: [A-Z]+ \S+ 30[1-8]/, advice: REDIRECT },
  {
    pattern: /setting up \S+ failed: [A-Z]+ \S+ 50[234]/,
    advice:
      "The services behind a proxy may still be starting. Give them health checks, or give the test ready: (app) => app.get('/').",
  },
  {
    pattern: /setting up \S+ failed: [A-Z]+ \S+ [45]\d\d/,
    advice: 'The application has refused this request of "setup". Correct it; the logs of the run may say why.',
  },
  {
    pattern: /has no data folder/,
    advice: 'A disk fault needs the data in a volume. Give the service a volume of its own, or choose other faults.',
  },
  {
    pattern: /listens only on (127\.|::1)/,
    advice: 'Make the service listen on 0.0.0.0. In a container, nobody else can reach localhost.',
  },
  {
    pattern: /listens on ports? \d.*, not on \d/,
    advice: 'Correct the port under "ports" or "expose" in the compose file, or in the service.',
  },
  {
    pattern: /the client program .* (ended with|printed|answered)/s,
    advice:
      'Correct the client program; its output is above. docs/guides/any-language.md describes what it must print.',
  },
  {
    pattern:
      /^\S+ (printed .*: expected |did not answer init |answered init with |(did not answer|answered) .*: expected \w+_ok)/,
    advice: 'Correct the program, as the first line says. docs/reference/history-format.md describes the protocol.',
  },
  {
    pattern: /^\S+ ended with exit code \d+;.* on standard error/,
    advice: 'The program has ended before it served a call. The folder of the run has its whole log.',
  },
  {
    pattern: /is not ready: .*\(exit code \d+.*\) ended/,
    advice: 'A service has ended while it was starting. Its last lines above say why.',
  },
  {
    pattern: /returned only null or undefined/,
    advice:
      'Correct the route or the field in the query. If null is the right answer, let the query return true or false.',
  },
  {
    pattern: /but the calls have keys such as/,
    advice:
      'Make both sides give the same key: pick it from each effect in the query, and from the input with a third argument of ' +
      'exactlyOnce, such as ({ key }) => key. If the keys are null, check that the action sends an object, not JSON text.',
  },
  {
    pattern: /(cannot pull|does not build).*(toomanyrequests|429 Too Many Requests)/,
    advice: 'The registry limits its pulls. Wait, run docker login for a higher limit, or give the engine a mirror.',
  },
  {
    pattern: /(cannot pull|does not build).*no match(ing manifest for| for platform)/,
    advice:
      'The registry has this image only for other processors. Name one of them with the key platform of the service.',
  },
  {
    pattern: /does not build: .*requires BuildKit/,
    advice: 'Install buildx, the plug-in of docker. Its package is docker-buildx or docker-buildx-plugin.',
  },
  {
    pattern: /does not build: .*("[^"]+": |" )not found/,
    advice:
      'A COPY of the Dockerfile names a file that its build context lacks. Build that file first, or correct the path or .dockerignore.',
  },
  {
    pattern: /its check threw for/,
    advice: 'Correct the check of this invariant, so that it handles the answer above.',
  },
]

export const findCause = (causes: readonly Cause[], text: string): Cause | undefined =>
  causes.find(({ pattern }) => pattern.test(text))
