# Does nothing. The host halts the machine for a snapshot with a breakpoint on one of the first two instructions (qemu.ts).
  .globl _start
_start:
  nop
  mov $60, %eax   # exit(0)
  xor %edi, %edi
  syscall
