// Package protoschema compiles the text of a .proto file, and finds a message type in it.
//
// The package reads no files. The well-known types of Protobuf are built in, and [Bundle] appends other
// imports to a file's text. An import that is missing is ignored, and so are custom options, because such
// imports usually only configure a code generator such as nanopb. A type from a missing import is an
// error that says so.
package protoschema
