// Package protoschema compiles the text of one .proto file, and finds a message type in it.
//
// The package reads no files. The well-known types of Protobuf are built in. Any other import is
// ignored, and so are custom options, because such imports usually only configure a code generator
// such as nanopb. A type from such an import is an error that says so.
package protoschema
