/** Tells the user how to enable a missing ability. The advice depends on the product that provides the kernel. */
import type { Ability } from '../../plugin/capabilities/abilities.ts'
import { type EngineProduct, findProduct } from '../shared/engine/connection/products.ts'
import { type EngineInfo, engineAddress } from '../shared/engine/engine.ts'

const queue = 'nfnetlink_queue xt_NFQUEUE'

const modules: Partial<Readonly<Record<Ability, string>>> = {
  partition: 'nf_tables',
  loss: 'nft_numgen',
  duplicate: 'nft_dup_ipv4 nft_dup_ipv6',
  delay: `sch_netem ${queue}`,
  reorder: `sch_netem ${queue}`,
  corrupt: `sch_netem ${queue}`,
  hold: queue,
  rate: 'sch_htb sch_tbf sch_ingress cls_u32 act_mirred ifb',
  volume: 'loop',
}

/** The build or boot options that the kernel needs for each ability. */
const kernelOptions: Partial<Readonly<Record<Ability, string>>> = {
  reset: 'CONFIG_INET_DIAG_DESTROY',
  cpu: 'CONFIG_CFS_BANDWIDTH',
  memory: 'CONFIG_MEMCG, booted with cgroup_enable=memory',
  'disk-rate': 'CONFIG_BLK_DEV_THROTTLING',
}

const controllers: Partial<Readonly<Record<Ability, string>>> = {
  cpu: 'cpu',
  memory: 'memory',
  'disk-rate': 'io',
}

type Host = Pick<EngineInfo, 'isRootless' | 'cgroup' | 'kernel' | 'system' | 'host'>

/** Appends a remedy, if schism knows one, to the reason why an ability is missing. */
export const explainMissingAbility = (
  ability: Ability,
  reason: string,
  info: Host,
  address = engineAddress(),
): string => {
  const product = findProduct(address, `${info.system} ${info.host}`)
  const advice =
    (info.isRootless ? adviseOnRights(ability, info, product) : undefined) ?? adviseOnKernel(ability, info, product)
  return advice === undefined ? reason : `${reason}; ${advice}`
}

const adviseOnRights = (ability: Ability, { cgroup }: Host, product?: EngineProduct) => {
  const rootful = product?.howToGetRoot ?? 'use an engine that runs as root'
  if (ability === 'volume') return `a rootless engine may not use loop devices: ${rootful}`
  const controller = controllers[ability]
  if (controller === undefined) return undefined
  if (cgroup === 'v1')
    return `a rootless engine needs cgroup v2: boot its host with systemd.unified_cgroup_hierarchy=1, or ${rootful}`
  return `let systemd delegate ${controller} to users ("Delegate=cpu io memory pids" for user@.service), or ${rootful}`
}

const adviseOnKernel = (ability: Ability, { kernel }: Host, product?: EngineProduct) => {
  const [needed, option] = [modules[ability], kernelOptions[ability]]
  if (needed === undefined && option === undefined) return undefined
  if (/microsoft/i.test(kernel)) return 'WSL provides the kernel: run "wsl --update"'
  if (product?.howToGetKernel !== undefined) return product.howToGetKernel
  if (needed === undefined) return `the engine's host needs a kernel with ${option}`
  const modprobe = `sudo modprobe -a ${needed}`
  return product?.shell === undefined ? `run "${modprobe}" on the engine's host` : `run "${product.shell} ${modprobe}"`
}
