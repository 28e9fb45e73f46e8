/** Clock faults: skews the clocks of nodes and reads them back. */
export {};
