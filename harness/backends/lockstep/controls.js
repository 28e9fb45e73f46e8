/** The ways to look inside a run on virtual time. None of them changes the run before it triggers. */
export {};
