/**
 * A connection to an engine through the user's own `ssh` program, as `docker` makes it. So the user's configuration,
 * keys and known hosts apply. Each connection is one process.
 */
import { spawn } from 'node:child_process';
import { Duplex } from 'node:stream';
import { processGroupOptions } from '../../../../base/platform.ts';
/** A run opens dozens of connections, so ssh must never prompt. It gives up on a silent server after 30 s. */
const OPTIONS = ['BatchMode=yes', 'ConnectTimeout=30', 'ServerAliveInterval=10'];
/** `ssh` has ended with an error. The message is the end of its error output. */
export class SshFailure extends Error {
    exitCode;
    /** This code makes callers treat the failure like any other broken connection. */
    code = 'ECONNRESET';
    constructor(message, 
    /** 255 is an error of `ssh` itself; other codes are those of the command on the server. */
    exitCode) {
        super(message);
        this.exitCode = exitCode;
    }
}
/** Implements the part of the socket interface that Node's HTTP client uses. */
export class SshStream extends Duplex {
    child;
    errorOutput = '';
    constructor({ destination, command }) {
        super({ allowHalfOpen: false });
        const options = OPTIONS.flatMap((option) => ['-o', option]);
        // Start ssh in its own process group, so that it survives Ctrl-C: the run still needs the engine to heal and clean up.
        this.child = spawn('ssh', [...options, '-T', ...destination, ...command], processGroupOptions);
        const { stdin, stdout, stderr } = this.child;
        this.child.on('error', (error) => this.destroy(error));
        // Ignore write errors. They only mean that ssh has exited, which the exit handler reports in more detail.
        stdin.on('error', () => { });
        stdout.on('data', (chunk) => this.push(chunk) || stdout.pause());
        stderr.setEncoding('utf8').on('data', (text) => {
            this.errorOutput = (this.errorOutput + text).slice(-1000);
        });
        // Close stderr soon after the exit. A ProxyCommand or ControlPersist process may hold it open, which would delay 'close'.
        this.child.on('exit', (code) => {
            const timer = setTimeout(() => stderr.destroy(), 500);
            stderr.on('close', () => clearTimeout(timer));
            if (stderr.destroyed)
                clearTimeout(timer);
            this.child.on('close', () => this.finish(code));
        });
    }
    finish(code) {
        const lines = this.errorOutput.trim().split(/\s*\n\s*/);
        if (code === 0)
            this.push(null);
        else
            this.destroy(new SshFailure(lines.slice(-2).join('; ') || 'ssh has ended', code));
    }
    _read() {
        this.child.stdout.resume();
    }
    _write(chunk, _, done) {
        this.child.stdin.write(chunk, () => done());
    }
    _final(done) {
        this.child.stdin.end(() => done());
    }
    _destroy(error, done) {
        for (const pipe of this.child.stdio)
            pipe?.destroy();
        this.child.kill();
        done(error);
    }
    handles() {
        return [this.child, ...this.child.stdio.slice(0, 3)];
    }
    ref() {
        for (const handle of this.handles())
            handle.ref();
        return this;
    }
    unref() {
        for (const handle of this.handles())
            handle.unref();
        return this;
    }
    /** Does nothing: idle SSH connections stay open, because a new login is expensive. */
    setTimeout() {
        return this;
    }
    /** Does nothing: `ssh` sends its own keep-alive messages. */
    setKeepAlive() {
        return this;
    }
    /** Does nothing: the TCP socket belongs to `ssh`. */
    setNoDelay() {
        return this;
    }
}
