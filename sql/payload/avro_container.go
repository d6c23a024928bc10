package payload

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"

	"github.com/gemello/gemello/sql/pipeline"
)

const (
	containerMagic = "Obj\x01"
	syncBytes      = 16
	// keptSchemaBytes limits the texts of the containers' schemas that a decoder remembers.
	keptSchemaBytes = 2 * pipeline.MaxSourceBytes
)

func isContainer(data []byte) bool { return bytes.HasPrefix(data, []byte(containerMagic)) }

// containerReader reads Avro's object container files, which consist of a header with the schema and
// of blocks with records. It remembers recent schemas, because a device repeats its schema in each message.
type containerReader struct {
	schemas     map[string]*avroType
	schemaBytes int
	inflater    inflater
	decodeZstd  func(block, dst []byte) ([]byte, error) // nil until a block needs it
}

// container is the header of a container file.
type container struct {
	schema, codec, sync []byte
	*avroType
}

// convert adds an event for each record of a file whose blocks decompress to at most limit bytes.
// An event's Raw is its binary encoding.
func (c *containerReader) convert(file []byte, out *converted, limit int) (container, *Error) {
	r := newAvroReader(file, out)
	h := c.header(&r)
	records := newAvroReader(file, out)
	if limit > MaxDecompressed {
		records.values += ValuesPerByte * limit // a user's own file may be compressed very well
	}
	for r.err == nil && r.at < len(file) {
		count := r.long()
		block := r.take(r.long())
		if sync := r.take(syncBytes); r.err == nil && (count < 0 || !bytes.Equal(sync, h.sync)) {
			r.fail("the block that ends at byte %d is corrupt", r.at)
		}
		if r.err != nil {
			break
		}
		if records.data, r.err = c.decompress(h.codec, block, limit); r.err != nil {
			break
		}
		limit -= len(records.data)
		r.err = records.block(h.avroType, count)
	}
	if r.err == nil || r.err.TooLarge {
		return h, r.err
	}
	return h, malformed("cannot read the Avro container file: %s", r.err.Detail)
}

// block adds the events of the reader's data, which consists of count records.
func (r *avroReader) block(t *avroType, count int64) *Error {
	for r.at = 0; count > 0 && r.err == nil; count-- {
		from := r.at
		if r.value(t, 1); r.err == nil {
			r.err = r.out.add(r.data[from:r.at], nil)
		}
	}
	if r.name = ""; r.at < len(r.data) {
		r.fail("%d bytes remain after the last record of a block", len(r.data)-r.at)
	}
	return r.err
}

func (c *containerReader) header(r *avroReader) (h container) {
	r.take(int64(len(containerMagic)))
	for count := r.long(); count != 0 && r.err == nil; count = r.long() {
		if count < 0 {
			count = -count
			r.long()
		}
		for ; count > 0 && r.err == nil; count-- {
			switch key, value := r.take(r.long()), r.take(r.long()); string(key) {
			case "avro.schema":
				h.schema = value
			case "avro.codec":
				h.codec = value
			}
		}
	}
	if h.sync = r.take(syncBytes); len(h.schema) > pipeline.MaxSourceBytes {
		r.fail("its schema has more than %d KiB", pipeline.MaxSourceBytes>>10)
	}
	if h.avroType = c.schemas[string(h.schema)]; r.err != nil || h.avroType != nil {
		return h
	}
	var err error
	if h.avroType, err = compileAvro(string(h.schema)); err != nil {
		r.fail("%v", err)
		return h
	}
	if c.schemaBytes += len(h.schema); c.schemas == nil || c.schemaBytes > keptSchemaBytes {
		c.schemas, c.schemaBytes = map[string]*avroType{}, len(h.schema)
	}
	c.schemas[string(h.schema)] = h.avroType
	return h
}

// decompress returns the content of a block, which stays valid while later blocks are read.
func (c *containerReader) decompress(codec, block []byte, limit int) (data []byte, _ *Error) {
	var err error
	switch string(codec) {
	case "", "null":
		return block, nil
	case "deflate":
		z := &c.inflater
		z.compression, z.out = Deflate, z.out[:0]
		z.in.Reset(block)
		err = z.inflate(limit)
		z.in.Reset(nil)
		data = slices.Clone(z.out)
	case "snappy":
		data, err = unsnappy(block, limit)
	case "zstandard":
		data, err = c.unzstd(block, limit)
	default:
		return nil, malformed("its codec %.20q is not supported; use null, deflate, snappy or zstandard", codec)
	}
	switch c.inflater.total += len(data); {
	case errors.Is(err, errLimit):
		return nil, &Error{TooLarge: true, Detail: fmt.Sprintf("the Avro container file decompresses to more than the limit of %d bytes; send the data in several messages", MaxDecompressed)}
	case err != nil:
		return nil, malformed("a block with the codec %s is corrupt", codec)
	}
	return data, nil
}

// unsnappy decompresses a block that ends with the checksum of its content.
func unsnappy(block []byte, limit int) ([]byte, error) {
	end := len(block) - crc32.Size
	if end < 0 {
		return nil, snappy.ErrCorrupt
	}
	if size, _ := snappy.DecodedLen(block[:end]); size > limit { // Decode reports an invalid length
		return nil, errLimit
	}
	data, err := snappy.Decode(nil, block[:end])
	if err == nil && crc32.ChecksumIEEE(data) != binary.BigEndian.Uint32(block[end:]) {
		err = snappy.ErrCorrupt
	}
	return data, err
}

// maxZstdWindow is the largest window that the usual compression levels use.
const maxZstdWindow = 8 << 20

func (c *containerReader) unzstd(block []byte, limit int) (data []byte, err error) {
	if c.decodeZstd == nil {
		decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxZstdWindow))
		if err != nil {
			return nil, err
		}
		c.decodeZstd = decoder.DecodeAll
	}

	if data, err = c.decodeZstd(block, nil); len(data) > limit || errors.Is(err, zstd.ErrDecoderSizeExceeded) {
		return nil, errLimit
	}
	return data, err
}

// splitContainer returns a container file for each record of a container file.
func splitContainer(file []byte) ([]Message, *Error) {
	var out converted
	out.reset(maxSplitMessages, maxSplitBytes)
	h, err := new(containerReader).convert(file, &out, maxSplitBytes)
	if err != nil {
		return nil, err
	}
	sized := func(dst, b []byte) []byte { return append(binary.AppendVarint(dst, int64(len(b))), b...) }
	header := sized(sized(binary.AppendVarint([]byte(containerMagic), 1), []byte("avro.schema")), h.schema)
	header = binary.AppendVarint(append(append(header, 0), h.sync...), 1)
	if len(header)*len(out.events) > maxSplitBytes {
		return nil, malformed("the Avro container file has too many records; divide it into several files")
	}
	messages := make([]Message, len(out.events))
	for i := range out.events {
		messages[i] = Message{append(sized(slices.Clone(header), out.events[i].Raw), h.sync...), i + 1}
	}
	return messages, nil
}
