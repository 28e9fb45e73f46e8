/**
 * How a container starts: image, command, files, volumes and dependencies. Most systems need only the first few
 * fields; the rest serves compose files and other user-defined systems.
 */
import type { NpmPackages } from './packages.ts'

/** Debian releases that images can be built on, oldest first. */
export const debianReleases = ['bullseye', 'bookworm', 'trixie', 'sid'] as const
export type DebianRelease = (typeof debianReleases)[number]

/** The package of conda-forge for containers in which schism runs JavaScript. @internal */
export const CONDA_NODE = 'nodejs=26.10.0'

export type Image = ImageSource & {
  /** The image for an arm64 engine, or `none` if there is none. Default: the same image. */
  readonly arm64?: ImageSource | 'none'
}

export type ImageSource =
  /** Built from these packages on a Debian base image. */
  | {
      readonly packages: readonly string[]
      /** The Debian release of the base image. Default: bookworm. */
      readonly release?: DebianRelease
      /** Skips the release's security updates, which could install a different version of a package. */
      readonly withoutSecurity?: true
    }
  /** Built from packages of conda-forge, such as `postgresql=15.17`, in the folder `/opt/conda`. */
  | {
      readonly conda: readonly string[]
      /** Additional packages from Debian bookworm. */
      readonly debian?: readonly string[]
      /**
       * Additional packages from npm with their dependencies, in the folder `/opt/node_modules`. Their scripts do not
       * run.
       */
      readonly modules?: NpmPackages
    }
  /** Built from an npm package (`NAME@VERSION`) that contains a program, in the folder `/opt/package`. */
  | { readonly npm: string }
  /** Used unchanged. Pulled from a registry if the engine does not have it. */
  | {
      readonly reference: string
      /** Such as `linux/amd64`. Default: that of the engine. */
      readonly platform?: string
    }
  /** Built from a local folder. */
  | { readonly build: ImageBuild }

/** An image build as in `docker build`. Paths are absolute or relative to the folder. */
export interface ImageBuild {
  readonly folder: string
  readonly dockerfile: string
  /** The Dockerfile's content, if it is not a file. */
  readonly text?: string
  readonly args: Readonly<Record<string, string>>
  readonly target?: string
  /** `name:address` lines for the hosts file during the build. */
  readonly hosts?: readonly string[]
  /** Secrets that build steps may mount, by id. */
  readonly secrets?: Readonly<Record<string, string>>
  /** Such as `linux/amd64`. Default: that of the engine. */
  readonly platform?: string
  /**
   * Further contexts by name, as for `--build-context`: an absolute path, an address such as `docker-image://NAME`, or
   * an image that is prepared first.
   */
  readonly contexts?: Readonly<Record<string, string | ImageSource>>
}

/** A local file or folder, mounted as it was when the run began. */
export interface BindMount {
  /** An absolute local path. */
  readonly from: string
  readonly to: string
  /** All containers that set this for the path get the same copy of it. */
  readonly isShared?: true
  /** Only for a shared one. Default: it is read-only. */
  readonly isWritable?: true
}

/** A local file or folder that is copied into a container before its first start. */
export interface Copy {
  readonly from: string
  readonly to: string
}

/** A container that must reach a state before this one starts. */
export interface StartsAfter {
  readonly name: string
  readonly until: 'started' | 'healthy' | 'completed'
}

/** The times of a health check, as Docker defines them. Those that are absent or 0 come from the image. */
export interface HealthTimes {
  readonly intervalMs?: number
  readonly timeoutMs?: number
  readonly startPeriodMs?: number
  readonly startIntervalMs?: number
  readonly retries?: number
}

/** Further engine settings. */
export interface ContainerSettings {
  /** `argv` is passed to the image's own entry point and replaces its command, unless `argv` is empty. */
  readonly entryPoint?: 'image'
  readonly workingFolder?: string
  readonly hostname?: string
  readonly domain?: string
  /** Additional network names of the container. */
  readonly aliases?: readonly string[]
  /** `name:address` lines for its hosts file. */
  readonly hosts?: readonly string[]
  /** Connections from the network to the port `from` arrive at the port `to`. */
  readonly portRedirects?: readonly PortRedirect[]
  /**
   * Makes this helper an init container or a sidecar of another container: it shares that one's network and host name.
   */
  readonly joins?: string
  /** It also has the volumes and mounted files of the container that it joins, as with `--volumes-from`. */
  readonly inheritsMounts?: true
  readonly capabilities?: readonly string[]
  readonly withoutCapabilities?: readonly string[]
  /** Additional groups of its user. */
  readonly groups?: readonly string[]
  /** Keeps standard input open, without any data. */
  readonly openInput?: true
  /** Standard input, output and error are a terminal, into which nobody types. */
  readonly terminal?: true
  readonly sysctls?: Readonly<Record<string, string>>
  readonly limits?: readonly {
    readonly name: string
    readonly soft: number
    readonly hard: number
  }[]
  readonly sharedMemoryBytes?: number
  readonly init?: true
  readonly readOnly?: true
  /** In-memory folders: folder → mount options. They are empty after every start. */
  readonly memoryFolders?: Readonly<Record<string, string>>
  readonly binds?: readonly BindMount[]
  readonly copies?: readonly Copy[]
  /** Text files that are written into the container before its first start. */
  readonly texts?: readonly OwnedText[]
  /** Further folders that survive kill and restart. Disk faults do not affect them. */
  readonly volumes?: readonly VolumeMount[]
  /**
   * Its volumes and its data folder start without the image's files, and all users can write to them. New files get
   * this group.
   */
  readonly emptyVolumes?: { readonly gid?: number }
  /**
   * After which exits schism restarts the container, as Docker does: after 100 ms, and twice as late each time that it
   * ends within ten seconds. A helper is watched for crashes only if it has this setting.
   */
  readonly restart?: 'no' | 'on-failure' | 'always'
  /** After this many restarts, it stays down. Default: no limit. */
  readonly maxRestarts?: number
  /**
   * This helper is a job that starts only at these times, once the system is ready, and only if its last run has ended.
   */
  readonly schedule?: CronSchedule
  /**
   * Nothing says that the container must keep running. If it ends with code 0 and is not restarted, it has done its
   * work.
   */
  readonly mayFinish?: true
  /** Set with `mayFinish` if the user can declare jobs, and may have missed this one. */
  readonly mayBeJob?: true
  /** The container is a helper that does a job and exits. The system is not ready before it has exited with code 0. */
  readonly isOneShot?: true
  /** Health check, run in the container. Exit code 0 means ready. Default: that of the image. */
  readonly health?: readonly string[]
  readonly healthTimes?: HealthTimes
  /** Neither the command nor the times of the image's health check apply. */
  readonly ignoresImageHealth?: true
  /**
   * The time before each health check while the container starts, ms. Default: schism checks several times a second.
   */
  readonly healthIntervalMs?: number
  /** How long the container may take to become healthy, ms, if that is more than a minute. */
  readonly healthyWithinMs?: number
  readonly after?: readonly StartsAfter[]
}

export interface CronSchedule {
  /** Five fields, as in `30 2 * * 1-5`, or a word such as `@hourly`. */
  readonly cron: string
  /** A name such as `Europe/Berlin`. Default: UTC. */
  readonly timeZone?: string
}

export interface PortRedirect {
  readonly protocol: 'tcp' | 'udp'
  readonly from: number
  readonly to: number
}

export interface OwnedText {
  /** Absolute path in the container. */
  readonly to: string
  readonly text: string | Buffer
  readonly mode: number
  readonly uid: number
  readonly gid: number
}

/** A named volume of the run, which several containers may share. */
export interface VolumeMount {
  readonly name: string
  readonly to: string
  /** The volume starts without the image's files at that path, as a bind mount does. */
  readonly hidesImage?: true
  /** The volume is the data folder of the container `name`, which this container `joins`. */
  readonly isDataFolder?: true
}

export interface NodeSpec {
  readonly argv: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  readonly user?: string
  /** Files written before the first start: absolute path → text, or a function that produces it. */
  readonly files?: Readonly<Record<string, string | (() => Promise<string>)>>
  /** Folder that survives kill and restart, on its own volume. If absent, disk faults are refused. */
  readonly dataFolder?: string
  /** Signal for an orderly shutdown. Default: that of the image, or else SIGTERM. */
  readonly stopSignal?: string
  /** How long an orderly shutdown may take before the node is killed, ms. Default: ten seconds. */
  readonly stopGraceMs?: number
  /**
   * In production a supervisor restarts this node, so it may exit on purpose during a fault. Such an exit is a note,
   * and schism restarts the node after the last heal. A panic or an uncaught exception is still a crash.
   * If it exits before the system is ready for the first time, schism restarts it up to five times.
   */
  readonly isSupervised?: true
  readonly settings?: ContainerSettings
}

export interface FixedAddresses {
  readonly ipv4?: string
  readonly ipv6?: string
}

/** Network requirements of a run. */
export interface NetworkPlan {
  /** Whether nodes also have IPv6 addresses. */
  readonly ipv6: boolean
  /** `a.b.c.d/len`; absent: any free subnet. */
  readonly ipv4Subnet?: string
  readonly ipv6Subnet?: string
  /** This machine's address in the network; absent: the first one. */
  readonly ipv4Gateway?: string
  /** Requested subnets that need the user's consent if they would hide addresses that the Docker host already uses. */
  readonly unconfirmed?: readonly string[]
  /** Fixed addresses by member name. */
  readonly fixed: Readonly<Record<string, FixedAddresses>>
}
