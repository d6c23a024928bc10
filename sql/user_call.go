package sql

import "github.com/gemello/gemello/windows"

// UserFunction is a JavaScript function that a query calls. It is immutable.
type UserFunction struct {
	Name string // as the options spell it, without udf. or uda.
	Code string
	Hash string // of Name, Code, and the fields that change how the code runs
	// Aggregate is set if the query calls the function as uda.NAME.
	Aggregate bool
	// Actor is set if the query reads from the function as actor.NAME.
	Actor bool
	// RegExpStatics gives the code RegExp.$1 and the other properties of the last match.
	RegExpStatics bool
	// Base64 gives the code atob and btoa.
	Base64 bool
	// Buffer gives the code the class Buffer, and Module the objects module and exports.
	Buffer, Module bool
	// Intl gives the code Intl.DateTimeFormat, and lets toLocaleString heed its arguments.
	Intl bool
	// Codec prefers decodeUplink, the entry point of a LoRaWAN codec, to the first function in the code.
	Codec bool
	// Decoder is set for the decoder of a pipeline's payloads: see [NewDecoder].
	Decoder bool
}

// String returns the name by which a query calls the function.
func (f *UserFunction) String() string {
	if f.Decoder {
		return "decodeUplink"
	}
	if f.Aggregate {
		return "uda." + f.Name
	}
	if f.Actor {
		return "actor." + f.Name
	}
	return "udf." + f.Name
}

// UserCall is one call of a user function. The result must depend on nothing but the call.
type UserCall struct {
	Function *UserFunction
	// Args are the arguments of a scalar function. For an aggregate they are the values of the
	// group in time order, and Times has the time of each.
	Args  []windows.Value
	Times []windows.Tick
	// Clock is the time that Date reports, and Seed starts the sequence of Math.random.
	Clock windows.Tick
	Seed  uint64
	// Row identifies the record, or the row of a window or stage, for which the call is made.
	Row uint64
	// Actor is nil unless the function is an actor. Such a call has no Args, and its result is NULL.
	Actor *ActorCall
}

// Functions runs user functions for an [Env]. Package udf has the JavaScript engine.
type Functions interface {
	// Call returns the function's result. An error becomes an error of the current row. Call may
	// change the call's Seed, and must not keep the call.
	Call(*UserCall) (windows.Value, error)
}

// Runaway is the error of a call that exceeded a limit of time, memory or recursion.
type Runaway struct {
	// Reason completes a sentence that begins with the name of the function.
	Reason string
}

func (r *Runaway) Error() string { return r.Reason }
