/** Disk faults: breaks the data folders of nodes. */
export {};
