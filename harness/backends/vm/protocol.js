/**
 * The protocol between the host and the controller in the guest. They share the mailbox, a host file that the guest sees as
 * persistent memory. Unlike a socket, it never makes the guest wait for the host, so it cannot change a run's timing.
 */
const MB = 2 ** 20;
/** Offsets in the mailbox, bytes. They are far apart, so that reading one part never caches another one. */
export const mailboxLayout = {
    /** A tar archive with schism and `setup.json`. */
    files: 0,
    /** Four 64-bit integers: the event and the time (ns) at which to stop, the time at which to branch, and the branch's seed. */
    requests: 512 * MB,
    /** The shell script to run after a stop. */
    script: 528 * MB,
    /** The length of the job in four bytes, and the job as JSON. */
    job: 544 * MB,
    /** Where the guest writes its JSON lines: `bootMessages` before the snapshot, and `runMessages` after it. */
    bootMessages: 640 * MB,
    runMessages: 704 * MB,
    size: 2048 * MB,
};
/** Containers in the machine are named `schism-vm-n1`, … */
export const GUEST_RUN_ID = 'vm';
