import { labelKeys } from '../../shared/engine/labels.ts';
import { locateDataMount, locateJail, makeJail } from './jail.ts';
export const chooseStorage = (needs) => {
    const wanted = Object.values(needs).flat();
    if (wanted.includes('volume'))
        return 'own';
    return wanted.includes('files') || wanted.includes('disk-rate') ? 'visible' : 'plain';
};
/** The capabilities to change any user's files while keeping their owners, and to drop all other capabilities in a jail. */
const fileCapabilities = ['DAC_OVERRIDE', 'FOWNER', 'CHOWN', 'FSETID', 'SETPCAP'];
/** Loop devices, and /dev/loop-control. */
const loopDevices = ['b 7:* rwm', 'c 10:237 rwm'];
/** Returns the container settings that the agent needs to reach the nodes' data. @param volumes node → its volume */
export const describeAgentStorage = (storage, volumes, labels) => {
    if (storage === 'plain')
        return { CapAdd: [] };
    if (storage === 'own')
        return { CapAdd: [...fileCapabilities, 'MKNOD'], DeviceCgroupRules: [...loopDevices] };
    const mounts = [...volumes].map(([node, volume]) => ({
        Type: 'volume',
        Source: volume,
        Target: locateDataMount(locateJail(node)),
        VolumeOptions: {
            // Only the node's own mount may copy the image's content into the volume.
            NoCopy: true,
            Labels: { ...labels, [labelKeys.member]: node },
            DriverConfig: { Name: 'local', Options: {} },
        },
    }));
    return { CapAdd: fileCapabilities, Mounts: mounts };
};
/** The command that thaws all nodes' file systems, in the agent's container. It ignores those that are not frozen. */
export const thawArgv = [
    'sh',
    '-c',
    'for folder in /disks/*/data; do fsfreeze -u "$folder" 2>/dev/null; done; true',
];
/**
 * ext4 commits after five minutes instead of five seconds, so a power failure loses more. `nodev` is set because a node can
 * create device files.
 */
export const mountOptions = 'nodev,commit=300,noinit_itable';
/** The image is a sparse file, so only written data takes space. */
const imageSize = '2G';
/** Creates a node's jail and its own file system, if faults need them. @returns the options of its volume */
export const prepareVolume = async (agent, storage, node) => {
    if (storage === 'plain')
        return undefined;
    await makeJail(await agent, locateJail(node));
    if (storage === 'visible')
        return undefined;
    const device = await createFileSystem(await agent, locateJail(node), imageSize);
    return { type: 'ext4', device, o: mountOptions };
};
/** Syncs the nodes' own file systems: a later power failure loses only what is written after this. */
export const syncVolumes = async (agent, nodes) => {
    const own = nodes.filter(({ device }) => device !== undefined);
    await Promise.all(own.map(({ name }) => agent.run(['sync', '-f', locateDataMount(locateJail(name))])));
};
/** Makes an ext4 file system in `<jail>.img`, and mounts it as the jail's data. @returns its loop device */
export const createFileSystem = async (agent, jail, size) => {
    const args = [jail, size, mountOptions];
    const task = `make a file system in ${jail}`;
    return (await agent.runProgram(task, 'disks/make-volume.sh', args)).trim();
};
