import { EnvironmentError } from '../../base/errors.ts';
import { callEngine, describeEngine, } from '../shared/engine/engine.ts';
import { labelKeys } from '../shared/engine/labels.ts';
import { openChannel } from './channel.ts';
import { createVdsoAccess } from './memory.ts';
import { createAgentOnPodman, createWithVolumes } from './podman.ts';
import { buildProgramCommand, readPerl } from './programs.ts';
const requestTimeoutMs = 10000;
/**
 * SYS_ADMIN enters network namespaces, SYS_PTRACE opens another user's /proc/PID/ns, NET_ADMIN sets rules, and KILL signals
 * another user's processes. SETUID and SETGID switch to that user in order to lower its process limits. SYS_CHROOT confines
 * work on a node's files.
 */
const capabilities = [
    'NET_ADMIN',
    'SYS_ADMIN',
    'SYS_PTRACE',
    'KILL',
    'SETUID',
    'SETGID',
    'SYS_CHROOT',
];
const hostConfig = ({ CapAdd, DeviceCgroupRules, ...storage }, { isRootless, product }) => ({
    ...storage,
    // Omit the device rules on a rootless engine, which may reject them. The ability trials then report what is unavailable.
    ...(DeviceCgroupRules && !isRootless && { DeviceCgroupRules }),
    PidMode: 'host',
    NetworkMode: 'none',
    // In a namespace of its own the agent would not see the nodes' control groups. dockerode's types lack this field.
    ...{ CgroupnsMode: 'host' },
    CapDrop: ['ALL'],
    CapAdd: [...capabilities, ...CapAdd],
    // The default AppArmor and SELinux profiles would block the use of these capabilities.
    SecurityOpt: ['apparmor=unconfined', 'label=disable'],
    Binds: [
        '/sys/fs/cgroup:/host/cgroup:ro',
        // Bind the host's /proc. Before version 23, rootless Docker would try to mount a new one, which needs root.
        ...(isRootless && product === 'Docker' ? ['/proc:/proc'] : []),
    ],
});
/** Starts the agent's container and opens its channel. */
export const startAgent = async (engine, options) => {
    const { name, image, labels, storage } = options;
    const info = await describeEngine(engine);
    const config = hostConfig(storage, info);
    const hasDevices = config.DeviceCgroupRules !== undefined;
    const create = info.product === 'Podman' && hasDevices ? createAgentOnPodman : createWithVolumes;
    const id = await callEngine(`start the agent ${name}`, async () => {
        const container = await create(engine, {
            name,
            Image: image,
            Cmd: ['sleep', 'infinity'],
            Labels: { ...labels, [labelKeys.agent]: 'true' },
            HostConfig: { ...config, LogConfig: { Type: 'none', Config: {} } },
        });
        await container.start();
        return container.id;
    });
    const agent = new AgentChannel(engine, name, id);
    // Make a broken agent fail now instead of during the run.
    await agent.run(['true']);
    return agent;
};
class AgentChannel {
    containerId;
    #engine;
    #container;
    #pending = new Map();
    #channel;
    #unread = '';
    #errorOutput = '';
    #lastId = 0;
    #isClosed = false;
    #gone = new AbortController();
    gone = this.#gone.signal;
    memory = createVdsoAccess(async (text) => {
        const answer = await this.#request(text);
        if (answer.code === 0)
            return answer.out;
        throw new EnvironmentError(`${text.split(' ')[0]}: ${answer.err || answer.out}`);
    });
    constructor(engine, container, containerId) {
        this.containerId = containerId;
        this.#engine = engine;
        this.#container = container;
    }
    run(argv, stdin = '') {
        return this.#run('run', argv, stdin);
    }
    async succeeds(argv) {
        return (await this.#request(`run ${['', ...argv].map(toHex).join(' ')}`)).code === 0;
    }
    runProgram(task, file, args) {
        return this.runTask(task, buildProgramCommand(file, args));
    }
    runTask(task, argv) {
        return this.#run('run', argv, '', task);
    }
    runIn(pid, argv, stdin = '') {
        return this.#run(`enter ${pid}`, argv, stdin);
    }
    async #run(verb, argv, stdin, task = '') {
        const answer = await this.#request(`${verb} ${[stdin, ...argv].map(toHex).join(' ')}`);
        if (answer.code === 0)
            return answer.out;
        const reason = (answer.err || answer.out).trim().replaceAll(/\s*\n\s*/g, '; ');
        if (task !== '')
            throw new EnvironmentError(`cannot ${task}: ${reason}`);
        // Omit inline program text, which would bury the reason.
        const command = argv.map((word) => (word.length > 200 ? '…' : word)).join(' ');
        throw new EnvironmentError(`${command} ended with ${answer.code}: ${reason}`);
    }
    async observe(pid) {
        const answer = await this.#request(`state ${pid}`);
        if (answer.code !== 0)
            return undefined;
        const [state = '', startTime = '', cpu = '', frozen] = answer.out.split(' ');
        return { state, startTime, cpuNs: Number(cpu), isFrozen: frozen === '1' };
    }
    async listProcesses(pid) {
        const { out } = await this.#request(`processes ${pid}`);
        return [...out.matchAll(/^(\d+) (\S+)$/gm)].map(([, number, command = '']) => ({
            pid: Number(number),
            command: fromHex(command).replaceAll('\0', ' ').trim(),
        }));
    }
    async readGroups(pid, files) {
        return (await this.#request(`groups ${pid} ${files.join(' ')}`)).out;
    }
    async readTime() {
        const { out } = await this.#request('time');
        const [wall = '', monotonic = ''] = out.split(' ');
        return { wall: BigInt(wall), monotonic: BigInt(monotonic) };
    }
    close() {
        this.#isClosed = true;
        this.#channel?.then((channel) => channel.close(), () => { });
        this.#failAll('the cluster is down');
    }
    async #request(text) {
        if (this.#isClosed)
            throw new EnvironmentError('the agent is closed: the cluster is down');
        const id = ++this.#lastId;
        let timer;
        try {
            return await new Promise((resolve, reject) => {
                const silent = `the agent ${this.#container} did not answer within ${requestTimeoutMs} ms`;
                timer = setTimeout(() => reject(new EnvironmentError(silent)), requestTimeoutMs);
                this.#pending.set(id, { line: `${id} ${text}\n`, resolve, reject, attempts: 0 });
                this.#send(id);
            });
        }
        finally {
            clearTimeout(timer);
            this.#pending.delete(id);
        }
    }
    #send(id) {
        const request = this.#pending.get(id);
        if (request === undefined)
            return;
        request.attempts++;
        this.#channel ??= this.#open();
        this.#channel.then((channel) => channel.write(request.line), (error) => {
            // This request fails, but the next one tries to connect again.
            this.#channel = undefined;
            this.#giveUp(request, error);
        });
    }
    #open() {
        this.#unread = '';
        const argv = ['perl', '-e', readAgentProgram(), this.containerId];
        return openChannel(this.#engine, this.#container, argv, {
            onOutput: (bytes) => this.#read(bytes.toString()),
            onErrorOutput: (text) => {
                this.#errorOutput = text.trim();
            },
            onEnd: () => this.#reopen(),
        });
    }
    #read(text) {
        const lines = (this.#unread + text).split('\n');
        this.#unread = lines.pop();
        for (const line of lines) {
            const [id = '', code = '', out = '', err = ''] = line.split(' ');
            const answer = { code: Number(code), out: fromHex(out), err: fromHex(err) };
            this.#pending.get(Number(id))?.resolve(answer);
        }
    }
    /** Sends unanswered requests again, once, on a new connection. */
    #reopen() {
        this.#channel = undefined;
        if (this.#isClosed)
            return;
        // Reconnect even with nothing to send: other processes take the open connection as a sign that this run is alive
        // (leftovers.ts).
        if (this.#pending.size === 0)
            this.run(['true']).catch(() => { });
        for (const [id, request] of this.#pending) {
            if (request.attempts < 2)
                this.#send(id);
            else
                this.#giveUp(request, this.#broken(this.#errorOutput || 'the connection ended twice'));
        }
    }
    #giveUp(request, error) {
        if (!this.#isClosed)
            this.#gone.abort();
        request.reject(error);
    }
    #failAll(reason) {
        for (const request of this.#pending.values())
            request.reject(this.#broken(reason));
    }
    #broken(reason) {
        return new EnvironmentError(`the agent ${this.#container} is gone: ${reason}`);
    }
}
export const readAgentProgram = () => readPerl('clocks/vdso.pl', 'agent.pl');
const toHex = (text) => (text === '' ? '-' : Buffer.from(text).toString('hex'));
const fromHex = (hex) => (hex === '-' ? '' : Buffer.from(hex, 'hex').toString());
