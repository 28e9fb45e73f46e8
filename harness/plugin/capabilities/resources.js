/** Resource faults: limits CPU, memory and open files of nodes. */
export {};
