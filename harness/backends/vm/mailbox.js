/** The host's side of the mailbox (protocol.ts), and the file that receives the guest's console output. */
import { randomUUID } from 'node:crypto';
import { closeSync, ftruncateSync, openSync, readFileSync, readSync, rmSync, writeSync, } from 'node:fs';
import { join } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import { withFileError } from '../../../results/store.ts';
import { locateMachineCache } from '../lockstep/servers/cache.ts';
import { mailboxLayout } from './protocol.ts';
/** Opens an unlinked file, which disappears when the last process closes it. */
const openUnnamed = () => withFileError(locateMachineCache(), 'cannot be written to', () => {
    const path = join(locateMachineCache(), randomUUID());
    const file = openSync(path, 'wx+');
    rmSync(path, { force: true });
    return file;
});
export class Mailbox {
    position;
    file = openUnnamed();
    console = openUnnamed();
    chunk = Buffer.alloc(2 ** 16);
    decoder = new StringDecoder();
    unfinished = '';
    /** @param position where the machine's messages begin */
    constructor(position) {
        this.position = position;
        ftruncateSync(this.file, mailboxLayout.size);
    }
    write(part, bytes) {
        withFileError(locateMachineCache(), 'cannot be written to', () => writeSync(this.file, bytes, 0, bytes.byteLength, mailboxLayout[part]));
    }
    /** Returns the guest's messages since the last call. The first zero byte marks the end of what the guest has written. */
    readMessages() {
        for (let length = this.chunk.length; length === this.chunk.length;) {
            const read = readSync(this.file, this.chunk, 0, this.chunk.length, this.position);
            const end = this.chunk.subarray(0, read).indexOf(0);
            length = end === -1 ? read : end;
            this.unfinished += this.decoder.write(this.chunk.subarray(0, length));
            this.position += length;
        }
        const lines = this.unfinished.split('\n');
        this.unfinished = lines.pop();
        return lines.map((line) => JSON.parse(line));
    }
    readConsole() {
        return readFileSync(this.console, 'utf8');
    }
    close() {
        closeSync(this.file);
        closeSync(this.console);
    }
}
