/* One segment in which file offsets equal addresses, as in the kernel's vDSO. */
PHDRS {
  all PT_LOAD FILEHDR PHDRS FLAGS(5);
  dynamic PT_DYNAMIC FLAGS(4);
}
SECTIONS {
  . = SIZEOF_HEADERS;
  .hash : { *(.hash) } :all
  .dynamic : { *(.dynamic) } :all :dynamic
  .text : { *(.text*) *(.rodata*) } :all
  /DISCARD/ : { *(.note*) *(.eh_frame*) }
}
