/** The messages of nodes, as they are sent and handled. Only backends in which schism is the network can report them. */
export {};
