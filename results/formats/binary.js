/** Reads the fields of a binary file in order. Errors name the file and the byte. */
import { toExactValue } from './edn-numbers.ts';
import { FormatError } from './format-error.ts';
export class BinaryReader {
    name;
    bytes;
    at = 0;
    /** The offset of the last field read. */
    field = 0;
    constructor(name, bytes) {
        this.name = name;
        this.bytes = bytes;
    }
    get left() {
        return this.bytes.length - this.at;
    }
    byte(what) {
        return this.bytes[this.skip(1, what)];
    }
    flag(what) {
        const byte = this.byte(what);
        if (byte > 1)
            throw this.error(`found ${byte}: expected 0 or 1 for ${what}`);
        return byte === 1;
    }
    /** A 64-bit integer as Rust's bincode writes it. Returns a string if a number would lose precision. */
    unsignedLittleEndian(what) {
        return toExactValue(this.bytes.readBigUInt64LE(this.skip(8, what)));
    }
    /** A 64-bit integer as Java writes it. Returns a string if a number would lose precision. */
    signedBigEndian(what) {
        return toExactValue(this.bytes.readBigInt64BE(this.skip(8, what)));
    }
    /** Skips `length` bytes, and returns the offset at which they began. */
    skip(length, what) {
        this.field = this.at;
        if (length > this.left)
            throw this.error(`found the end of the file: expected ${what}`);
        this.at += length;
        return this.field;
    }
    /** Builds an error that points at the last field read. */
    error(message) {
        return new FormatError(`${this.name}: byte ${this.field}: ${message}`);
    }
}
