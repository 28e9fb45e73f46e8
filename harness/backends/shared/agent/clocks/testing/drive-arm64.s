// A test driver that runs the shim on cases from stdin. A case is a clock id (8 bytes), the true time (16 bytes) and a
// header. The output is the results of clock_gettime and gettimeofday (16 bytes each), and 8 bytes of padding.
	.text
	.globl	_start
shim:	.incbin	"shim", 0, REAL
	adr	x9, real_time
	ldp	x10, x11, [x9]
	stp	x10, x11, [x1]
	mov	w0, #0
	ret

_start:
1:	mov	x0, #0
	adr	x1, case
	mov	x2, #24 + HEADER
	mov	x8, #63
	svc	#0                      // read
	cmp	x0, #24 + HEADER
	b.ne	3f
	adr	x9, header
	adr	x10, shim
	mov	x11, #HEADER
2:	ldr	x12, [x9], #8
	str	x12, [x10], #8
	subs	x11, x11, #8
	b.ne	2b
	adr	x9, case
	ldr	x0, [x9]
	adr	x1, answer
	bl	shim + CLOCK_GETTIME
	adr	x0, answer + 16
	mov	x1, #0
	bl	shim + GETTIMEOFDAY
	mov	x0, #1
	adr	x1, answer
	mov	x2, #40
	mov	x8, #64
	svc	#0                      // write
	b	1b
3:	mov	x0, #0
	mov	x8, #93
	svc	#0                      // exit

	.balign	8
case:	.quad	0
real_time:
	.quad	0, 0
header:	.fill	HEADER, 1, 0
answer:	.quad	0, 0, 0, 0, 0
