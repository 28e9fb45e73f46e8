/** Packages from npm that schism installs on first use: drivers for its clients, and libraries under test. */
export {};
