package backup

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"os"
	"slices"
)

const (
	spillFiles    = 32
	entryOverhead = 96 // of a key in a map
)

// newest finds the last value of each key in a sequence of records. An empty value deletes its key.
//
// Whenever the keys exceed the limit, they move to files that their hashes choose. Each file is then a
// shorter sequence with all records of its keys, which another newest reduces in the same way.
//
// Why not read the topic twice, as for the devices: the first reading needs memory for every key, and a
// slow download would hold up the second reading until compaction has changed the topic.
type newest struct {
	dir   string
	limit int // bytes

	values map[string][]byte
	bytes  int

	seed    maphash.Seed
	files   []*os.File
	writers []*bufio.Writer
}

// put copies a record.
func (n *newest) put(key, value []byte) error {
	if n.values == nil {
		n.values = map[string][]byte{}
	}
	old, known := n.values[string(key)]
	if n.bytes += len(value) - len(old); !known {
		n.bytes += len(key) + entryOverhead
	}
	if n.values[string(key)] = slices.Clone(value); n.bytes <= n.limit || len(n.values) == 1 {
		return nil
	}
	return n.spill()
}

func (n *newest) spill() error {
	if n.files == nil {
		n.seed = maphash.MakeSeed()
	}
	for len(n.files) < spillFiles {
		f, err := os.CreateTemp(n.dir, "backup-*.tmp")
		if err != nil {
			return spillError(err)
		}
		os.Remove(f.Name()) // so that a crash leaves nothing behind; on Windows, only close succeeds
		n.files, n.writers = append(n.files, f), append(n.writers, bufio.NewWriterSize(f, 32<<10))
	}
	var b []byte
	for key, value := range n.values {
		b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(b[:0], uint32(len(key))), uint32(len(value)))
		b = append(append(b, key...), value...)
		if _, err := n.writers[maphash.String(n.seed, key)%spillFiles].Write(b); err != nil {
			return spillError(err)
		}
	}
	n.values, n.bytes = nil, 0
	return nil
}

// each visits the keys that have a value, in no particular order. It must follow the last put.
func (n *newest) each(visit func(key string, value []byte) error) (err error) {
	if n.files == nil {
		for key, value := range n.values {
			if len(value) > 0 && err == nil {
				err = visit(key, value)
			}
		}
		return err
	}
	err = n.spill()
	for i := 0; i < len(n.files) && err == nil; i++ {
		if err := n.writers[i].Flush(); err != nil {
			return spillError(err)
		}
		part := &newest{dir: n.dir, limit: n.limit}
		if err = part.load(n.files[i]); err == nil {
			err = part.each(visit)
		}
		part.close()
	}
	return err
}

// load puts the records that spill has written to a file.
func (n *newest) load(f *os.File) error {
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}
	var head [8]byte
	var b []byte
	for in := bufio.NewReaderSize(f, 32<<10); ; {
		if _, err := io.ReadFull(in, head[:]); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		key, value := int(binary.BigEndian.Uint32(head[:])), int(binary.BigEndian.Uint32(head[4:]))
		b = slices.Grow(b[:0], key+value)[:key+value]
		if _, err := io.ReadFull(in, b); err != nil {
			return err
		}
		if err := n.put(b[:key], b[key:]); err != nil {
			return err
		}
	}
}

func (n *newest) close() {
	for _, f := range n.files {
		f.Close()
		os.Remove(f.Name())
	}
}

func spillError(err error) error {
	return fmt.Errorf("cannot write a temporary file: %w; check the free space of the node's data directory", err)
}
