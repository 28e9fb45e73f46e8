/**
 * Assertions inside a tested system, with the meaning that Antithesis gives them. A failed assertion does not throw: the run
 * continues, so that its history can also show the harm to clients.
 */
export {};
