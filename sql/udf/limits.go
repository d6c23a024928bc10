package udf

import (
	"time"
	"unsafe"

	"modernc.org/libc"
	qjs "modernc.org/libquickjs"
)

// limits are what one run of a call may use.
//
// The interpreter takes its stack from the C library and not from the heap, and its own check counts
// only the depth. Two things can make a level of the stack large:
//
//   - A bound function copies its arguments to the stack. callBound counts them beforehand.
//   - A frame holds the variables of a function, up to 65,535 of them. No hook runs before a frame
//     is made, so poll measures the frames after every few calls and jumps.
//
// Both depend on nothing but the call, so a call reaches the memory limit in every run or in none.
type limits struct {
	memory     int           // bytes of heap and stack
	repeatable bool          // the run may end with errGuarded
	deadline   time.Duration // on the clock of threadTime; 0: none
}

// usage is what the current call uses beside its heap.
type usage struct {
	limits
	arguments, frames uintptr // bytes of stack
	polls             int
	countsSteps       bool // the call is limited to maxDecoderSteps
}

const (
	// pollEvery is the number of calls and jumps between two polls, and thereby the number of
	// frames by which a call can exceed its memory.
	pollEvery = 16
	// pollsPerClock is the number of polls between two readings of the CPU time, a system call.
	pollsPerClock = 512
	// levelBytes is what a level of the stack counts for beside the values that it holds.
	levelBytes = 2 << 10
	slotBytes  = unsafe.Sizeof(value{})
)

// classCall is how the interpreter calls an object of a class.
type classCall = func(tls *libc.TLS, context uintptr, f, this value, argc int32, argv uintptr, flags int32) value

// hookLimits makes a new interpreter call poll and callBound.
func (m *machine) hookLimits() {
	qjs.XJS_SetInterruptHandler(m.tls, m.runtime, callback(poll), m.context)
	classes := at[qjs.TJSRuntime](m.runtime).Fclass_array
	bound := at[qjs.TJSClass](classes + uintptr(qjs.EJS_CLASS_BOUND_FUNCTION)*unsafe.Sizeof(qjs.TJSClass{}))
	m.heap.boundCall, bound.Fcall = bound.Fcall, callback[classCall](callBound)
}

// poll is the interpreter's interrupt handler. It panics if the call has exceeded a limit.
func poll(tls *libc.TLS, runtime, context uintptr) int32 {
	at[qjs.TJSContext](context).Finterrupt_counter = pollEvery
	h := at[heap](qjs.XJS_GetContextOpaque(tls, context))
	u := &h.usage
	u.frames = uintptr(tls.StackSlots())*levelBytes + frameBytes(runtime)
	h.require(h.top)
	if u.polls++; u.deadline > 0 && u.polls%pollsPerClock == 0 && threadTime() > u.deadline {
		panic(failure{errTime})
	}
	if u.countsSteps && u.polls > maxDecoderSteps/pollEvery {
		panic(failure{errSteps})
	}
	return 0
}

// frameBytes returns the size of the values in the frames of all running functions. The frames of
// generators and async functions are in the heap, and are left out.
func frameBytes(runtime uintptr) (size uintptr) {
	for next := at[qjs.TJSRuntime](runtime).Fcurrent_stack_frame; next != 0; {
		frame := at[qjs.TJSStackFrame](next)
		if next = frame.Fprev_frame; frame.Fcur_func.Ftag != qjs.EJS_TAG_OBJECT {
			continue
		}
		if class, data := objectOf(frame.Fcur_func); class == qjs.EJS_CLASS_BYTECODE_FUNCTION {
			code := at[qjs.TJSFunctionBytecode](data)
			size += (uintptr(code.Farg_count) + uintptr(code.Fvar_count) + uintptr(code.Fstack_size) + uintptr(code.Fvar_ref_count)) * slotBytes
		}
	}
	return size
}

// objectOf returns the class of an object, and the address of the data that the class keeps for it.
func objectOf(v value) (class int, data uintptr) {
	object := at[qjs.TJSObject](pointerOf(v))
	return int(object.Fclass_id), *(*uintptr)(unsafe.Pointer(&object.Fu))
}

// callBound calls a bound function, and counts its arguments as memory of the call meanwhile.
func callBound(tls *libc.TLS, context uintptr, f, this value, argc int32, argv uintptr, flags int32) value {
	h := at[heap](qjs.XJS_GetContextOpaque(tls, context))
	_, data := objectOf(f)
	size := uintptr(at[qjs.TJSBoundFunction](data).Fargc+argc) * slotBytes
	h.usage.arguments += size
	h.require(h.top)
	result := (*at[classCall](addressOf(&h.boundCall)))(tls, context, f, this, argc, argv, flags)
	h.usage.arguments -= size
	return result
}

// require ends the call unless its memory suffices for the stack and for a heap up to an address.
func (h *heap) require(top uintptr) {
	if top+h.usage.arguments+h.usage.frames > h.end {
		panic(outOfMemory{})
	}
}
