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

// newestValues finds the last value of each key in a sequence of records. An empty value deletes its key.
//
// Whenever the keys exceed the limit, they move to files that their hashes choose. Each file is then a
// shorter sequence with all records of its keys, which another newestValues reduces in the same way.
//
// Why not read the topic twice, as for the devices: the first reading needs memory for every key, and a
// slow download would hold up the second reading until compaction has changed the topic.
type newestValues struct {
	dir   string
	limit int // bytes

	values map[string][]byte
	bytes  int

	seed    maphash.Seed
	files   []*os.File
	writers []*bufio.Writer
}

// put copies a record.
func (n *newestValues) put(key, value []byte) error {
	if n.values == nil {
		n.values = map[string][]byte{}
	}

	old, known := n.values[string(key)]
	n.values[string(key)] = slices.Clone(value)
	n.bytes += len(value) - len(old)
	if !known {
		n.bytes += len(key) + entryOverhead
	}

	// A single key stays even if it exceeds the limit, because files cannot divide it further.
	if n.bytes <= n.limit || len(n.values) == 1 {
		return nil
	}
	return n.spill()
}

// spill moves the values from memory to the files.
func (n *newestValues) spill() error {
	if n.files == nil {
		n.seed = maphash.MakeSeed()
	}
	for len(n.files) < spillFiles {
		f, err := os.CreateTemp(n.dir, "backup-*.tmp")
		if err != nil {
			return spillError(err)
		}
		os.Remove(f.Name()) // so that a crash leaves nothing behind; on Windows, only close succeeds
		n.files = append(n.files, f)
		n.writers = append(n.writers, bufio.NewWriterSize(f, 32<<10))
	}

	var b []byte
	for key, value := range n.values {
		b = binary.BigEndian.AppendUint32(b[:0], uint32(len(key)))
		b = binary.BigEndian.AppendUint32(b, uint32(len(value)))
		b = append(b, key...)
		b = append(b, value...)
		if _, err := n.writers[maphash.String(n.seed, key)%spillFiles].Write(b); err != nil {
			return spillError(err)
		}
	}

	n.values = nil
	n.bytes = 0
	return nil
}

// each visits the keys that have a value, in no particular order. It must follow the last put.
func (n *newestValues) each(visit func(key string, value []byte) error) error {
	if n.files == nil {
		return n.eachInMemory(visit)
	}

	if err := n.spill(); err != nil {
		return err
	}
	for i := range n.files {
		if err := n.eachInFile(i, visit); err != nil {
			return err
		}
	}
	return nil
}

func (n *newestValues) eachInMemory(visit func(key string, value []byte) error) error {
	for key, value := range n.values {
		if len(value) == 0 {
			continue
		}
		if err := visit(key, value); err != nil {
			return err
		}
	}
	return nil
}

func (n *newestValues) eachInFile(i int, visit func(key string, value []byte) error) error {
	if err := n.writers[i].Flush(); err != nil {
		return spillError(err)
	}

	part := &newestValues{dir: n.dir, limit: n.limit}
	defer part.close()

	if err := part.load(n.files[i]); err != nil {
		return err
	}
	return part.each(visit)
}

// load puts the records that spill has written to a file.
func (n *newestValues) load(f *os.File) error {
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}

	in := bufio.NewReaderSize(f, 32<<10)
	var head [8]byte
	var b []byte
	for {
		if _, err := io.ReadFull(in, head[:]); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		keySize := int(binary.BigEndian.Uint32(head[:]))
		size := keySize + int(binary.BigEndian.Uint32(head[4:]))

		b = slices.Grow(b[:0], size)[:size]
		if _, err := io.ReadFull(in, b); err != nil {
			return err
		}
		if err := n.put(b[:keySize], b[keySize:]); err != nil {
			return err
		}
	}
}

func (n *newestValues) close() {
	for _, f := range n.files {
		f.Close()
		os.Remove(f.Name())
	}
}

func spillError(err error) error {
	return fmt.Errorf("cannot write a temporary file: %w; check the free space of the node's data directory", err)
}
