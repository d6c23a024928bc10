package forward

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gemello/gemello/internal/wholefile"
)

const (
	fileVersion = 1
	slotBytes   = 8 << 10
	slotHeader  = 17 // checksum (4 bytes), version (1), sequence number (8), length (4)
)

// stateFile stores one small JSON value durably. The file has two slots, which are overwritten in
// turn, so a write that a power failure tears leaves the previous value intact.
//
// Replacing the file would be simpler, but needs two syncs and free space. A gateway saves its state
// for each batch, and must be able to send batches when its disk is full.
type stateFile struct {
	path     string
	sequence uint64 // of the newest slot
}

// errDamaged means that neither slot of a state file is valid.
var errDamaged = errors.New("the gateway's forwarding state file is damaged")

// openStateFile reads the newest value into v, and creates the file if it is missing. A damaged file
// is replaced by an empty file, which is returned together with errDamaged.
func openStateFile(path string, v any) (*stateFile, error) {
	f := &stateFile{path: path}
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return f, f.create()
	}
	if err != nil {
		return nil, err
	}
	var newest []byte
	for ; len(data) >= slotBytes; data = data[slotBytes:] {
		length := binary.BigEndian.Uint32(data[13:])
		if length > slotBytes-slotHeader || binary.BigEndian.Uint32(data) != crc32.ChecksumIEEE(data[4:slotHeader+length]) {
			continue
		}
		if data[4] != fileVersion {
			return nil, fmt.Errorf("%s has format version %d; run the newer release of gemello that wrote the file", path, data[4])
		}
		if sequence := binary.BigEndian.Uint64(data[5:]); newest == nil || sequence > f.sequence {
			f.sequence, newest = sequence, data[slotHeader:slotHeader+length]
		}
	}
	if newest == nil {
		if err := f.create(); err != nil {
			return nil, err
		}
		return f, fmt.Errorf("%s: %w", path, errDamaged)
	}
	if err := json.Unmarshal(newest, v); err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", path, err)
	}
	return f, nil
}

func (f *stateFile) create() error {
	if err := os.MkdirAll(filepath.Dir(f.path), 0o700); err != nil {
		return err
	}
	data := make([]byte, 2*slotBytes)
	copy(data, encodeSlot(0, []byte("{}")))
	return wholefile.Write(f.path, data, 0o600)
}

// save returns when v is on disk. After an error, the file holds either v or the previous value.
func (f *stateFile) save(v any) error {
	value, err := json.Marshal(v)
	if err != nil {
		return err
	}
	if len(value) > slotBytes-slotHeader {
		return fmt.Errorf("internal error: cannot write %s: the gateway's forwarding state has %d bytes, which is more than the file holds", f.path, len(value))
	}
	file, err := os.OpenFile(f.path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	next := f.sequence + 1
	if _, err = file.WriteAt(encodeSlot(next, value), int64(next%2)*slotBytes); err == nil {
		err = syncData(file)
	}
	if err = errors.Join(err, file.Close()); err == nil {
		f.sequence = next
	}
	return err
}

func encodeSlot(sequence uint64, value []byte) []byte {
	b := append(make([]byte, 4, slotHeader+len(value)), fileVersion)
	b = binary.BigEndian.AppendUint64(b, sequence)
	b = append(binary.BigEndian.AppendUint32(b, uint32(len(value))), value...)
	binary.BigEndian.PutUint32(b, crc32.ChecksumIEEE(b[4:]))
	return b
}
