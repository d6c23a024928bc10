//go:build !purego

#include "textflag.h"

// NOT_PLAIN sets a bit in AX for each of the 16 bytes at offset DI that is not plain. As signed numbers,
// both control characters and bytes outside ASCII are less than a space.
#define NOT_PLAIN \
	MOVOU    (SI)(DI*1), X3 \
	MOVO     X2, X4         \
	PCMPGTB  X3, X4         \
	MOVO     X3, X5         \
	PCMPEQB  X0, X5         \
	PCMPEQB  X1, X3         \
	POR      X5, X4         \
	POR      X3, X4         \
	PMOVMSKB X4, AX

// func plainPrefixSSE2(b []byte) int
TEXT ·plainPrefixSSE2(SB), NOSPLIT, $0-32
	MOVQ       b_base+0(FP), SI
	MOVQ       b_len+8(FP), DX
	SUBQ       $16, DX                 // the offset of the last 16 bytes
	MOVQ       $0x2222222222222222, AX // quotes
	MOVQ       AX, X0
	PUNPCKLQDQ X0, X0
	MOVQ       $0x5c5c5c5c5c5c5c5c, AX // backslashes
	MOVQ       AX, X1
	PUNPCKLQDQ X1, X1
	MOVQ       $0x2020202020202020, AX // spaces
	MOVQ       AX, X2
	PUNPCKLQDQ X2, X2
	XORQ       DI, DI

loop:
	NOT_PLAIN
	TESTL AX, AX
	JNZ   found
	ADDQ  $16, DI
	CMPQ  DI, DX
	JLT   loop

	// The last 16 bytes overlap bytes that are known to be plain, so nothing beyond b is read.
	MOVQ DX, DI
	NOT_PLAIN
	ORL  $0x10000, AX // stands for the end of b

found:
	BSFL AX, AX
	ADDQ DI, AX
	MOVQ AX, ret+24(FP)
	RET
