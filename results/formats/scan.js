/** A mutable event that is filled field by field and reused for the next one. */
export class EventDraft {
    index;
    time;
    type;
    process;
    f;
    key;
    value;
    node;
    servedBy;
    error;
    clear() {
        this.index = undefined;
        this.time = undefined;
        this.type = undefined;
        this.process = undefined;
        this.f = undefined;
        this.key = undefined;
        this.value = null;
        this.node = undefined;
        this.servedBy = undefined;
        this.error = undefined;
    }
    /** The event, or undefined if a required field is missing. */
    get event() {
        const isComplete = this.type !== undefined && this.process !== undefined && this.f !== undefined;
        return isComplete ? this : undefined;
    }
}
/** Returned by a scanner that gives up. */
export const SCAN_FAILED = Symbol('unknown');
/** Scanners give up on values that are nested more deeply than this. */
export const MAX_DEPTH = 16;
/** An integer with at most this many digits is always exact as a double. */
export const MAX_EXACT_DIGITS = 15;
export const toByte = (character) => character.charCodeAt(0);
/** Whether `word` occurs in `bytes` at offset `at`. */
export const matchesAt = (bytes, at, word) => {
    for (let place = 0; place < word.length; place++)
        if (bytes[at + place] !== word[place])
            return false;
    return true;
};
/** A direct-mapped cache of short strings. A history repeats a few names many times, so this saves decoding them again. */
export class TextCache {
    bytes = new Array(SLOTS);
    texts = new Array(SLOTS).fill('');
    of(bytes, from, to) {
        const length = to - from;
        if (length > MAX_CACHED_BYTES)
            return bytes.toString('utf8', from, to);
        let hash = length;
        for (let at = from; at < to; at++)
            hash = (Math.imul(hash, 31) + bytes[at]) | 0;
        const slot = (hash ^ (hash >>> 8)) & (SLOTS - 1);
        const known = this.bytes[slot];
        if (known !== undefined && known.length === length && matchesAt(bytes, from, known))
            return this.texts[slot];
        this.bytes[slot] = Uint8Array.prototype.slice.call(bytes, from, to);
        this.texts[slot] = bytes.toString('utf8', from, to);
        return this.texts[slot];
    }
}
const SLOTS = 1024;
const MAX_CACHED_BYTES = 24;
