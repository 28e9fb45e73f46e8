/* The version under which programs look for the symbols of the vDSO. */
VERSION {
  LINUX_2.6 { global: __vdso_*; local: *; };
}
