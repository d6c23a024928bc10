package sparkplugtest

import (
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// Number encodes a field with a varint.
func Number(field protowire.Number, v uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(nil, field, protowire.VarintType), v)
}

// Message encodes a field with a message, a string or bytes.
func Message(field protowire.Number, content ...[]byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, field, protowire.BytesType), slices.Concat(content...))
}

// Birth returns a payload that defines metrics of the type Int32 with the value 0 and the aliases 1, 2 and so on.
func Birth(names ...string) (payload []byte) {
	const int32Type = 3
	for i, name := range names {
		payload = append(payload, Message(2, Message(1, []byte(name)), Number(2, uint64(i+1)), Number(4, int32Type), Number(10, 0))...)
	}
	return payload
}

// Data returns a payload with one metric that has neither a name nor a data type.
func Data(alias uint64, value int32) []byte {
	return Message(2, Number(2, alias), Number(10, uint64(uint32(value))))
}
