# The shim that replaces the vDSO's clock_gettime, gettimeofday and time in a process with a shifted clock. It calls the
# real clock_gettime and shifts the result. The code is position-independent, follows the C calling convention, and is
# copied into the unused end of the vDSO. `real` is filled in at installation (see ../architecture.ts).
#
# `header` and `slots` are data, which schism updates while the process runs. A slot has one record for wall clocks and one
# for monotonic clocks: t0, offset, rate, half, amplitude (in ns; the rate in units of 2^-32), active. At true time t, the
# shim returns
#   t + offset + (t - t0) * rate / 2^32 + (amplitude, while (t - t0) / half is even).
# The lowest bit of `header` selects the active slot. As in a seqlock, the writer fills the inactive slot and then
# increments the header's first byte, and the shim retries if that byte changes while it reads a slot.

	.text
	.set	RECORD, 48
	.set	SLOT, 2 * RECORD
	.set	WALL, 1 << 0 | 1 << 5 | 1 << 8 | 1 << 11               # REALTIME, _COARSE, _ALARM, TAI
	.set	MONOTONIC, 1 << 1 | 1 << 4 | 1 << 6 | 1 << 7 | 1 << 9  # MONOTONIC, _RAW, _COARSE, BOOTTIME, _ALARM

header:	.quad	0
	.ascii	"schism01"
slots:	.fill	2 * SLOT, 1, 0

# int clock_gettime(edi: clock, rsi: struct timespec *)
	.balign	16
clock_gettime:
	cmp	$11, %edi
	ja	real                    # unsigned, so negative ids (CPU-time clocks) are skipped too
	xor	%edx, %edx              # edx: which record of a slot
	mov	$WALL, %eax
	bt	%edi, %eax
	jc	1f
	mov	$MONOTONIC, %eax
	bt	%edi, %eax
	jnc	real
	mov	$RECORD, %edx
1:	test	%rsi, %rsi
	je	real
	movzbl	header(%rip), %ecx
	and	$1, %ecx
	imul	$SLOT, %ecx, %ecx
	lea	slots(%rip), %r8
	add	%rcx, %r8
	cmpq	$0, 40(%r8,%rdx)        # active?
	je	real
	sub	$24, %rsp
	mov	%rsi, (%rsp)
	mov	%rdx, 8(%rsp)
	call	real
	test	%eax, %eax
	jne	9f
	mov	(%rsp), %r11
	imul	$1000000000, (%r11), %r8
	add	8(%r11), %r8            # r8: t
2:	movzbl	header(%rip), %r9d      # r9: the header as first read
	mov	%r8, %rcx               # rcx: the shifted time
	cmpl	$0x69686373, header + 8(%rip)
	jne	4f                      # the patch was removed meanwhile
	mov	%r9d, %ecx
	and	$1, %ecx
	imul	$SLOT, %ecx, %ecx
	lea	slots(%rip), %r10
	add	%rcx, %r10
	add	8(%rsp), %r10           # r10: the record
	mov	%r8, %rax
	sub	(%r10), %rax
	mov	%rax, %rdi              # rdi: t - t0
	imulq	16(%r10)
	shrd	$32, %rdx, %rax
	add	8(%r10), %rax
	lea	(%rax,%r8), %rcx
	mov	24(%r10), %rsi          # read the divisor once: it may change to zero
	test	%rsi, %rsi
	je	3f
	mov	%rdi, %rax
	cqo
	idiv	%rsi
	test	$1, %al
	jne	3f
	add	32(%r10), %rcx
3:	movzbl	header(%rip), %eax
	cmp	%eax, %r9d
	jne	2b
4:	xor	%edx, %edx
	test	%rcx, %rcx
	cmovs	%rdx, %rcx              # clamp a negative time to 0
	mov	%rcx, %rax
	mov	$1000000000, %ecx
	div	%rcx
	mov	%rax, (%r11)
	mov	%rdx, 8(%r11)
	xor	%eax, %eax
9:	add	$24, %rsp
	ret

# int gettimeofday(rdi: struct timeval *, rsi: struct timezone *)
	.balign	16
gettimeofday:
	sub	$40, %rsp
	mov	%rdi, 16(%rsp)
	mov	%rsi, 24(%rsp)
	xor	%edi, %edi              # CLOCK_REALTIME
	mov	%rsp, %rsi
	call	clock_gettime
	test	%eax, %eax
	jne	9f
	mov	16(%rsp), %rdi
	test	%rdi, %rdi
	je	1f
	mov	(%rsp), %rax
	mov	%rax, (%rdi)
	mov	8(%rsp), %rax
	xor	%edx, %edx
	mov	$1000, %ecx
	div	%rcx
	mov	%rax, 8(%rdi)
1:	mov	24(%rsp), %rsi
	xor	%eax, %eax
	test	%rsi, %rsi
	je	9f
	xor	%edi, %edi
	mov	$96, %eax               # get the time zone with the system call
	syscall
9:	add	$40, %rsp
	ret

# time_t time(rdi: time_t *)
	.balign	16
time:
	sub	$24, %rsp
	mov	%rdi, 16(%rsp)
	mov	$5, %edi                # CLOCK_REALTIME_COARSE, as in the kernel's time()
	mov	%rsp, %rsi
	call	clock_gettime
	mov	(%rsp), %rax
	mov	16(%rsp), %rdi
	test	%rdi, %rdi
	je	1f
	mov	%rax, (%rdi)
1:	add	$24, %rsp
	ret

# Filled in at installation: a trampoline to the vDSO's original clock_gettime, or the system call.
	.balign	16
real:	.fill	32, 1, 0xcc
end:
