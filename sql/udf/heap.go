package udf

import (
	"math/bits"
	"unsafe"

	"modernc.org/libc"
	qjs "modernc.org/libquickjs"
)

// heap is the start of a machine's memory. The blocks of the interpreter follow it, up to top.
//
// The allocator keeps its own state here, so the bytes from the heap up to top are the complete
// state of the interpreter. Copying them back to the same address undoes whatever a call did.
//
// Blocks are rounded up to one of four sizes per power of two, and a freed block waits in the list
// of its size. Blocks are never merged: the interpreter packs small objects into blocks of 4 KiB
// itself, and fragmentation cannot outlast one call.
type heap struct {
	top, end uintptr // addresses: of the first unused byte, and of the limit for the current call
	free     [sizeClasses]uintptr

	clock     float64 // milliseconds that Date.now returns
	clockRead bool

	usage     usage
	boundCall uintptr // the interpreter's own classCall for bound functions

	// The interpreter takes addresses, and Go's memory may move. So what is passed by address
	// lives here.
	allocator qjs.TJSMallocFunctions
	out       [2]uint64
}

const (
	sizeClasses = 4 * 32
	blockHeader = 16 // holds the size of the block, and keeps the block aligned
	leastBlock  = 64
)

// outOfMemory is the panic that ends a call at the limit of its heap. Returning a null pointer
// would raise an exception, which the script could catch.
type outOfMemory struct{}

// at returns a pointer to the value at an address outside Go's heap.
func at[T any](address uintptr) *T { return *(**T)(unsafe.Pointer(&address)) }

func bytesAt(address uintptr, n int) []byte { return unsafe.Slice(at[byte](address), n) }

func addressOf[T any](p *T) uintptr { return uintptr(unsafe.Pointer(p)) }

// callback returns a top-level function in the form in which the translated C code calls it.
func callback[F any](f F) uintptr { return *(*uintptr)(unsafe.Pointer(&f)) }

// newHeap makes an empty heap in the memory.
func newHeap(memory []byte) *heap {
	h := at[heap](addressOf(&memory[0]))
	*h = heap{allocator: qjs.TJSMallocFunctions{
		Fjs_malloc: callback(jsMalloc), Fjs_free: callback(jsFree), Fjs_realloc: callback(jsRealloc), Fjs_malloc_usable_size: callback(jsUsableSize),
	}}
	h.top = (addressOf(h) + unsafe.Sizeof(*h) + blockHeader - 1) &^ (blockHeader - 1)
	h.end = addressOf(h) + uintptr(len(memory))
	return h
}

// used returns the number of bytes that a snapshot needs.
func (h *heap) used() int { return int(h.top - addressOf(h)) }

// classOf returns the size class for a request, and the size of the blocks of that class.
func classOf(request uintptr) (class int, size uintptr) {
	if request > maxMemory {
		panic(outOfMemory{})
	}
	last := max(request, leastBlock) - 1
	shift := bits.Len(uint(last)) - 3
	return 4*shift + int(last>>shift&3), (last>>shift + 1) << shift
}

func sizeOf(block uintptr) *uintptr { return at[uintptr](block - blockHeader) }

func (h *heap) allocate(request uintptr) uintptr {
	class, size := classOf(request)
	if block := h.free[class]; block != 0 {
		h.free[class] = *at[uintptr](block)
		return block
	}
	block := h.top + blockHeader
	h.extend(block, size)
	return block
}

// extend makes a block the last one of the heap, with the given size.
func (h *heap) extend(block, size uintptr) {
	h.require(block + size)
	h.top, *sizeOf(block) = block+size, size
}

func (h *heap) release(block uintptr) {
	if block+*sizeOf(block) == h.top {
		h.top = block - blockHeader
		return
	}
	class, _ := classOf(*sizeOf(block))
	*at[uintptr](block), h.free[class] = h.free[class], block
}

func (h *heap) resize(block, request uintptr) uintptr {
	old := *sizeOf(block)
	_, size := classOf(request)
	switch {
	case size <= old:
		return block
	case block+old == h.top:
		h.extend(block, size)
		return block
	}
	moved := h.allocate(size)
	copy(bytesAt(moved, int(size)), bytesAt(block, int(old)))
	h.release(block)
	return moved
}

// The interpreter's allocation functions. They maintain its count of allocated bytes, which
// decides when it collects cycles.

func jsMalloc(tls *libc.TLS, state uintptr, size qjs.Tsize_t) uintptr {
	return jsRealloc(tls, state, 0, max(size, 1))
}

func jsFree(tls *libc.TLS, state, block uintptr) { jsRealloc(tls, state, block, 0) }

func jsRealloc(tls *libc.TLS, state, block uintptr, size qjs.Tsize_t) uintptr {
	s := at[qjs.TJSMallocState](state)
	h := at[heap](s.Fopaque)
	s.Fmalloc_size -= jsUsableSize(tls, block)
	switch {
	case size == 0 && block != 0:
		h.release(block)
		block = 0
	case block != 0:
		block = h.resize(block, uintptr(size))
	case size != 0:
		block = h.allocate(uintptr(size))
	}
	s.Fmalloc_size += jsUsableSize(tls, block)
	return block
}

func jsUsableSize(_ *libc.TLS, block uintptr) qjs.Tsize_t {
	if block == 0 {
		return 0
	}
	return qjs.Tsize_t(*sizeOf(block))
}
