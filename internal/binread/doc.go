// Package binread reads the fields of a binary record from front to back.
//
// After its first failure, a [Reader] has no bytes left and returns zero values. A decoder can therefore
// read all fields, and check once at the end.
//
// A format needs a reader of its own if its errors name each fault, or if it is decoded for every row.
package binread
