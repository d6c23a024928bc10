// Package batch walks the JSON messages that have several readings, for sensor rules and drivers alike.
//
// A payload has documents: its lines, or the values of its top-level array. A [Document] has elements, in an
// array or under the keys of an object, and its other members are the outer members. The elements of a SenML
// pack also share a [Base]. [Read] finds all elements of a payload, and [Batch.Payload] puts some of them
// together again.
//
// The package copies bytes and never encodes a value again, so large numbers keep their digits.
package batch
