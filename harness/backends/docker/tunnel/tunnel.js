/**
 * Lets clients reach containers whose addresses this machine cannot route to: those of Docker Desktop, Colima, a rootless
 * engine or another host. A relay runs in a container on the cluster's network, and the engine's API carries its input and
 * output:
 *
 *   driver → redirect.ts → proxy.ts → multiplexer.ts → engine → relay.pl → node
 *
 * Nodes see the relay as their client, so faults on the links of clients apply to its connections. Operations are timed in
 * the controller, so their recorded intervals include the tunnel's delay and always contain the real ones.
 */
import { EnvironmentError } from '../../../base/errors.ts';
import { callEngine } from '../../shared/engine/engine.ts';
import { openChannel } from '../channel.ts';
import { buildProgramCommand } from '../programs.ts';
import { PortForward } from './forward.ts';
import { LOOPBACK } from './loopback.ts';
import { Multiplexer, WINDOW_BYTES } from './multiplexer.ts';
import { startProxy } from './proxy.ts';
import { redirectSockets } from './redirect.ts';
/** Part of the name of the relay's container. Plain `relay` could collide with a service in a compose file. */
export const RELAY_NAME = 'schism-relay';
/**
 * Starts the relay, and redirects this process's connections to it. The container has the run's labels, so it is removed
 * with the run.
 * @returns the tunnel, and the source addresses that nodes see for clients (undefined in the `host` network)
 */
export const startTunnel = async (engine, request) => {
    const { name, image, labels, network, listAddresses } = request;
    const { NetworkSettings } = await callEngine('start the relay of the tunnel', async () => {
        const container = await engine.createContainer({
            name,
            Image: image,
            Cmd: ['sleep', 'infinity'],
            Labels: { ...labels },
            HostConfig: {
                Init: true,
                CapDrop: ['ALL'],
                NetworkMode: network,
                LogConfig: { Type: 'none', Config: {} },
            },
        });
        await container.start();
        return container.inspect();
    });
    const { IPAddress: ipv4, GlobalIPv6Address: ipv6 } = NetworkSettings.Networks?.[network] ?? {};
    const addresses = ipv4 ? { ipv4, ipv6: ipv6 || undefined } : undefined;
    const tunnel = new OpenTunnel(listAddresses);
    await tunnel.open((events) => openChannel(engine, name, relayCommand(), events));
    return { tunnel, addresses };
};
export const relayCommand = () => buildProgramCommand('tunnel/relay.pl', [WINDOW_BYTES]);
export class OpenTunnel {
    listAddresses;
    multiplexer = new Multiplexer((bytes) => this.channel?.write(bytes));
    forwards = new Map();
    ended = new AbortController();
    channel;
    server;
    endRedirection = () => { };
    isClosed = false;
    constructor(listAddresses) {
        this.listAddresses = listAddresses;
    }
    /**
     * Starts the relay and the local proxy.
     * @param startRelay runs `relayCommand`
     * @throws EnvironmentError if the relay does not answer
     */
    async open(startRelay) {
        const { multiplexer, listAddresses } = this;
        let errorOutput = '';
        this.channel = await startRelay({
            onOutput: (bytes) => multiplexer.read(bytes),
            onErrorOutput: (text) => {
                errorOutput = `: ${text.trim()}`;
            },
            onEnd: () => {
                if (!this.isClosed)
                    this.ended.abort(new EnvironmentError(`the tunnel through the engine broke${errorOutput}`));
                multiplexer.close();
            },
        });
        await this.ping();
        this.server = await startProxy({ multiplexer, listAddresses });
        this.endRedirection = redirectSockets({
            ...this.route,
            get addresses() {
                return listAddresses();
            },
        });
    }
    /** Aborts if the tunnel ends before `close`. */
    get gone() {
        return this.ended.signal;
    }
    get proxy() {
        return `socks5://${LOOPBACK}:${this.route.proxyPort}`;
    }
    /** The route that lets another process use this tunnel, through `redirectSockets`. */
    get route() {
        const { proxyPort, dataPort } = this.server;
        return { proxyPort, dataPort, addresses: this.listAddresses() };
    }
    async forward(target) {
        if (this.isClosed || !this.listAddresses().includes(target.host))
            throw new EnvironmentError(`the tunnel does not lead to ${target.host}`);
        const key = `${target.host} ${target.port}`;
        if (!this.forwards.has(key))
            this.forwards.set(key, PortForward.start(this.multiplexer, target));
        return (await this.forwards.get(key)).local;
    }
    /** Runs `work`, which stops the servers at these addresses. Their forwarded ports start to refuse connections first. */
    async whileEnding(addresses, work) {
        const releases = (await Promise.all(this.forwards.values()))
            .filter(({ target }) => addresses.includes(target.host))
            .map((forward) => forward.hold());
        try {
            return await work();
        }
        finally {
            for (const release of releases)
                release();
        }
    }
    /** Sends a UDP packet to each target from the relay, and waits until the relay has sent them all. */
    async sendDatagrams(targets) {
        for (const target of targets)
            this.multiplexer.sendDatagram(target);
        await this.ping();
    }
    /** One round trip to the relay. @throws EnvironmentError when the tunnel has ended */
    async ping() {
        if (await this.multiplexer.ping())
            return;
        throw this.gone.reason ?? new EnvironmentError('the tunnel is closed');
    }
    close() {
        if (this.isClosed)
            return;
        this.isClosed = true;
        this.endRedirection();
        this.server?.close();
        this.multiplexer.close();
        this.channel?.close();
        for (const forward of this.forwards.values())
            forward.then((started) => started.close(), () => { });
    }
}
