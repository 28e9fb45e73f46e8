/** Returns how far a clock with these skews is ahead at the time `now`, which is in ns. */
export const sumSkewsMs = (skews, now) => {
    let offset = 0;
    for (const { skew, since } of skews) {
        const passedMs = (now - since) / 1e6;
        if (skew.kind === 'jump')
            offset += skew.ms;
        else if (skew.kind === 'drift')
            offset += (passedMs * skew.ppm) / 1e6;
        else if (Math.floor(passedMs / skew.periodMs) % 2 === 0)
            offset += skew.ms;
    }
    return offset;
};
