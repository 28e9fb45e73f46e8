/**
 * Schemas for the fields of Kubernetes objects that schism uses. Templates often leave a key without a value, which
 * counts as absent.
 */
import { z } from 'zod'

const optional = <T extends z.ZodType>(type: T) => type.nullish().transform((value) => value ?? undefined)
const list = <T extends z.ZodType>(type: T) =>
  z
    .array(type)
    .nullish()
    .transform((items) => items ?? [])
/** An object all of whose fields are optional. */
const section = <T extends z.ZodType>(type: T) => z.preprocess((value) => value ?? {}, type)

const text = z.union([z.string(), z.number(), z.bigint(), z.boolean()], { error: 'expected text' }).transform(String)
const textMap = section(
  z.record(
    z.string(),
    text.nullable().transform((value) => value ?? ''),
  ),
)
const flag = optional(z.boolean())
const natural = z.number().int().min(0)
const count = optional(natural.max(99))
const present = z
  .unknown()
  .optional()
  .transform((value) => value !== undefined && value !== null)

/** These names become part of host names, volume names and paths. */
export const nameSchema = z.string().regex(/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/, {
  error: ({ input }) => `found ${JSON.stringify(input)}, expected lower-case letters, digits, "-" and "."`,
})
const optionalName = z.preprocess((value) => value || undefined, nameSchema.optional())
const innerPath = z.string().refine((path) => !path.startsWith('/') && !path.split('/').includes('..'), {
  error: 'expected a relative path without ".."',
})
const portNumber = z.number().int().min(1).max(65_535)
const port = z.union([portNumber, z.string()], {
  error: 'expected the number or the name of a port',
})

const NOT_AN_OBJECT = 'expected a Kubernetes object with apiVersion, kind and metadata.name, as in the other documents'
const required = z.string({ error: NOT_AN_OBJECT })

export const headerSchema = z.object(
  {
    apiVersion: required,
    kind: required,
    metadata: z.object({ name: required, namespace: optionalName, annotations: textMap }, { error: NOT_AN_OBJECT }),
  },
  { error: NOT_AN_OBJECT },
)

const probe = optional(
  z.object({
    exec: optional(z.object({ command: z.array(text).min(1) })),
    httpGet: optional(
      z.object({
        port,
        path: optional(z.string()),
        scheme: optional(z.enum(['HTTP', 'HTTPS'])),
        httpHeaders: list(z.object({ name: z.string(), value: text })),
      }),
    ),
    tcpSocket: optional(z.object({ port })),
    grpc: optional(z.object({ port })),
  }),
)

const reference = z.object({ name: z.string(), optional: flag })
const keyReference = optional(reference.extend({ key: z.string() }))
const downward = {
  fieldRef: optional(z.object({ fieldPath: z.string() })),
  resourceFieldRef: optional(z.object({ resource: z.string(), divisor: optional(text) })),
}
const identity = { runAsUser: optional(natural), runAsGroup: optional(natural) }

const container = z.object({
  name: nameSchema,
  image: z.string().min(1),
  command: list(text),
  args: list(text),
  workingDir: optional(z.string()),
  env: list(
    z.object({
      name: z.string(),
      value: optional(text),
      valueFrom: optional(z.object({ configMapKeyRef: keyReference, secretKeyRef: keyReference, ...downward })),
    }),
  ),
  envFrom: list(
    z.object({
      prefix: optional(z.string()),
      configMapRef: optional(reference),
      secretRef: optional(reference),
    }),
  ),
  ports: list(
    z.object({
      name: optional(z.string()),
      containerPort: portNumber,
      protocol: optional(z.string()),
    }),
  ),
  volumeMounts: list(
    z.object({
      name: z.string(),
      mountPath: z.string().min(1),
      subPath: optional(innerPath),
      subPathExpr: optional(innerPath),
    }),
  ),
  volumeDevices: list(z.unknown()),
  readinessProbe: probe,
  startupProbe: probe,
  livenessProbe: present,
  lifecycle: section(z.object({ postStart: present, preStop: present })),
  resources: section(z.object({ limits: textMap, requests: textMap })),
  securityContext: section(
    z.object({
      ...identity,
      privileged: flag,
      readOnlyRootFilesystem: flag,
      capabilities: section(z.object({ add: list(z.string()), drop: list(z.string()) })),
    }),
  ),
  restartPolicy: optional(z.string()),
  stdin: flag,
  tty: flag,
})
export type Container = z.infer<typeof container>
export type DownwardValue = z.infer<z.ZodObject<typeof downward>>

const mode = optional(natural)
const keyItems = {
  items: list(z.object({ key: z.string(), path: innerPath, mode })),
  optional: flag,
  defaultMode: mode,
}
const configFiles = z.object({ name: z.string(), ...keyItems })
const downwardFiles = z.object({
  items: list(z.object({ path: innerPath, mode, ...downward })),
  defaultMode: mode,
})
const projection = z.object({
  configMap: optional(configFiles),
  secret: optional(configFiles),
  downwardAPI: optional(downwardFiles),
  serviceAccountToken: present,
})
export type Projection = z.infer<typeof projection>

/** Other keys are kept, so that an error can name the type of a volume that schism cannot provide. */
const volume = z.looseObject({
  name: nameSchema,
  configMap: optional(configFiles),
  secret: optional(
    z
      .object({ secretName: z.string(), ...keyItems })
      .transform(({ secretName, ...rest }) => ({ name: secretName, ...rest })),
  ),
  downwardAPI: optional(downwardFiles),
  projected: optional(z.object({ sources: list(projection), defaultMode: mode })),
  persistentVolumeClaim: optional(z.object({ claimName: nameSchema })),
})
export type Volume = z.infer<typeof volume>

export const podSchema = z.object({
  metadata: section(z.object({ labels: textMap, annotations: textMap })),
  spec: z.object({
    containers: z.array(container).min(1),
    initContainers: list(container),
    volumes: list(volume),
    restartPolicy: optional(z.enum(['Always', 'OnFailure', 'Never'])),
    terminationGracePeriodSeconds: optional(natural),
    hostname: optionalName,
    subdomain: optionalName,
    hostAliases: list(z.object({ ip: z.string(), hostnames: list(z.string()) })),
    hostNetwork: flag,
    hostPID: flag,
    hostIPC: flag,
    enableServiceLinks: flag,
    serviceAccountName: optional(z.string()),
    serviceAccount: optional(z.string()),
    automountServiceAccountToken: flag,
    securityContext: section(
      z.object({
        ...identity,
        fsGroup: optional(natural),
        supplementalGroups: list(natural),
        sysctls: list(z.object({ name: z.string(), value: text })),
      }),
    ),
  }),
})
export type PodTemplate = z.infer<typeof podSchema>

/** A Deployment, StatefulSet, ReplicaSet, DaemonSet or Job, or the `jobTemplate` of a CronJob. */
export const controllerSchema = z.object({
  spec: z.object({
    template: podSchema,
    replicas: count,
    serviceName: optionalName,
    podManagementPolicy: optional(z.enum(['OrderedReady', 'Parallel'])),
    ordinals: section(z.object({ start: optional(natural) })),
    volumeClaimTemplates: list(z.object({ metadata: z.object({ name: nameSchema }) })),
    completions: count,
    parallelism: count,
    completionMode: optional(z.string()),
    backoffLimit: optional(natural),
    suspend: flag,
  }),
})

export const cronJobSchema = z.object({
  spec: z.object({
    schedule: z.string(),
    timeZone: optional(z.string()),
    suspend: flag,
    jobTemplate: z.unknown(),
  }),
})

export const networkServiceSchema = z.object({
  spec: z.object({
    clusterIP: optional(z.string()),
    selector: textMap,
    ports: list(
      z.object({
        name: optional(z.string()),
        port: portNumber,
        targetPort: optional(port),
        protocol: optional(z.enum(['TCP', 'UDP'])),
      }),
    ),
  }),
})

/** A ConfigMap or a Secret. */
export const dataSchema = z.object({ data: textMap, binaryData: textMap, stringData: textMap })

export const accountSchema = z.object({ automountServiceAccountToken: flag })

export const bindingSchema = z.object({
  roleRef: z.object({ kind: z.string(), name: z.string() }),
  subjects: list(z.object({ kind: z.string(), name: z.string(), namespace: optional(z.string()) })),
})

export const roleSchema = z.object({
  rules: list(z.object({ verbs: list(z.string()), resources: list(z.string()) })),
})
