package backupfile

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"math"
	"time"
)

// Errors of a Reader.
var (
	ErrFormat  = errors.New("the file is not a backup that this version can read")
	ErrCorrupt = errors.New("the backup is damaged (use another backup)")
	ErrPartial = errors.New("the backup is incomplete")
)

const (
	magic = "gemello backup 2"
	// magicV3 begins a backup that has alarms. Other backups stay readable for earlier builds.
	magicV3 = "gemello backup 3"
	// magicV4 begins a backup that has the state of the MQTT broker.
	magicV4 = "gemello backup 4"
	// magicV5 begins a backup that has the state of actors, or records of other topics of features.
	magicV5 = "gemello backup 5"
	// magicV1 begins a backup of the first version, whose end has no seal.
	magicV1 = "gemello backup 1"
	// maxFrame bounds a frame: a device with its queue has far less.
	maxFrame = 32 << 20
)

// Kind says what a frame holds. A number is never used again for another.
type Kind byte

// The kinds of frames, in the order in which they come.
const (
	KindHeader  Kind = 1
	KindState   Kind = 2
	KindSetting Kind = 3
	KindFile    Kind = 4
	KindAlarm   Kind = 6
	KindMQTT    Kind = 7
	KindTopic   Kind = 8 // the key is the name of a topic, a slash, and the key of a record
	KindActor   Kind = 9 // the key is the ID of an actor's state, a slash, and the key of a record
	KindEnd     Kind = 5
)

// place orders the kinds of frames.
func (k Kind) place() int {
	if k == KindEnd {
		return math.MaxInt
	}
	return int(k)
}

// Header says what a backup is of.
type Header struct {
	Hub        string     `json:"hub"`
	HubID      string     `json:"hubId"`
	Partitions int32      `json:"partitions"`
	Created    time.Time  `json:"created"`
	WithKey    bool       `json:"withKey"`
	Positions  []Position `json:"positions"`
	// MissingActors names the actors whose state the hub had lost.
	MissingActors []string `json:"missingActors,omitempty"`
	// TopicSettings is nil in the backup of a release that stored none.
	TopicSettings []Topic `json:"topics,omitempty"`
	// Warnings say what a restore would lose or repeat.
	Warnings []string `json:"warnings,omitempty"`
	// WithAlarms says that the backup may have entries of KindAlarm, which makes it version 3.
	WithAlarms bool `json:"-"`
	// WithMQTT says that the backup may have entries of KindMQTT, which makes it version 4. That version
	// may have alarms too, so a Reader also sets WithAlarms.
	WithMQTT bool `json:"-"`
	// WithTopics says the same of KindTopic, KindActor and version 5, for which a Reader also sets WithMQTT.
	WithTopics bool `json:"-"`
}

// Announce raises the version of the backup so that it may have entries of a kind.
func (h *Header) Announce(k Kind) {
	h.WithAlarms = h.WithAlarms || k == KindAlarm
	h.WithMQTT = h.WithMQTT || k == KindMQTT
	h.WithTopics = h.WithTopics || k == KindTopic || k == KindActor
}

// Position is where the device log stood: all records below Begin are contained,
// and none from End on.
type Position struct {
	Begin int64 `json:"begin"`
	End   int64 `json:"end"`
}

// Topic has the settings of a topic.
type Topic struct {
	Name          string            `json:"name"`
	Partitions    int32             `json:"partitions"`
	LogAppendTime bool              `json:"logAppendTime,omitempty"`
	Configs       map[string]string `json:"configs,omitempty"` // by their names in Kafka
}

// Entry is a record of the state topic, a setting, a file of the data directory, or a record of a
// topic that a feature or an actor owns.
type Entry struct {
	Kind      Kind
	Partition int32  // of a record of the state topic or of an actor
	Key       string // of the record, of the setting, name of the file
	Value     []byte
}

// Summary is what the end tells.
type Summary struct {
	States   int64 `json:"states"`
	Settings int64 `json:"settings"`
	Files    int64 `json:"files"`
	Alarms   int64 `json:"alarmRecords,omitempty"`
	MQTT     int64 `json:"mqttRecords,omitempty"`
	Topics   int64 `json:"topicRecords,omitempty"`
	Actors   int64 `json:"actorRecords,omitempty"`
}

// counts returns the numbers that the end of a backup has.
func (s *Summary) counts(h *Header) []*int64 {
	switch {
	case h.WithTopics:
		return []*int64{&s.States, &s.Settings, &s.Files, &s.Alarms, &s.MQTT, &s.Topics, &s.Actors}
	case h.WithMQTT:
		return []*int64{&s.States, &s.Settings, &s.Files, &s.Alarms, &s.MQTT}
	case h.WithAlarms:
		return []*int64{&s.States, &s.Settings, &s.Files, &s.Alarms}
	}
	return []*int64{&s.States, &s.Settings, &s.Files}
}

func (s *Summary) count(k Kind) {
	switch k {
	case KindState:
		s.States++
	case KindSetting:
		s.Settings++
	case KindFile:
		s.Files++
	case KindAlarm:
		s.Alarms++
	case KindMQTT:
		s.MQTT++
	case KindTopic:
		s.Topics++
	case KindActor:
		s.Actors++
	}
}

// Writer writes a backup.
type Writer struct {
	key     []byte
	out     *bufio.Writer
	hash    hash.Hash
	summary Summary
	payload []byte
	header  Header
}

// NewWriter writes the header. The end will be sealed under the hub's key.
func NewWriter(w io.Writer, h *Header, hubKey []byte) (*Writer, error) {
	b := &Writer{key: hubKey, hash: sha256.New(), header: *h}
	b.out = bufio.NewWriterSize(io.MultiWriter(w, b.hash), 64<<10)
	stamp := magic
	switch {
	case h.WithTopics:
		stamp = magicV5
	case h.WithMQTT:
		stamp = magicV4
	case h.WithAlarms:
		stamp = magicV3
	}
	if _, err := b.out.WriteString(stamp); err != nil {
		return nil, err
	}
	text, err := json.Marshal(h)
	if err != nil {
		return nil, err
	}
	return b, b.frame(KindHeader, text)
}

// Add writes an entry.
func (w *Writer) Add(e *Entry) error {
	p := w.payload[:0]
	if e.Kind == KindState || e.Kind == KindActor {
		p = binary.BigEndian.AppendUint32(p, uint32(e.Partition))
	}
	p = binary.BigEndian.AppendUint32(p, uint32(len(e.Key)))
	p = append(append(p, e.Key...), e.Value...)
	w.payload = p
	w.summary.count(e.Kind)
	return w.frame(e.Kind, p)
}

// Close writes the end; it does not close what is written to.
func (w *Writer) Close() (Summary, error) {
	// The checksum covers all before the end's frame.
	if err := w.out.Flush(); err != nil {
		return w.summary, err
	}
	var p []byte
	for _, n := range w.summary.counts(&w.header) {
		p = binary.BigEndian.AppendUint64(p, uint64(*n))
	}
	p = w.hash.Sum(p)
	if err := w.frame(KindEnd, append(p, seal(w.key, p)...)); err != nil {
		return w.summary, err
	}
	return w.summary, w.out.Flush()
}

func (w *Writer) frame(k Kind, payload []byte) error {
	if len(payload) > maxFrame {
		return fmt.Errorf("cannot write the backup: an entry has %d bytes; at most %d are allowed", len(payload), maxFrame)
	}
	head := binary.BigEndian.AppendUint32([]byte{byte(k)}, uint32(len(payload)))
	sum := crc32.Update(crc32.Checksum(head, castagnoli()), castagnoli(), payload)
	for _, part := range [][]byte{head, payload, binary.BigEndian.AppendUint32(nil, sum)} {
		if _, err := w.out.Write(part); err != nil {
			return err
		}
	}
	return nil
}

func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }

// Reader reads a backup.
type Reader struct {
	// Header is there when NewReader returns.
	Header   Header
	in       *bufio.Reader
	hash     hash.Hash
	summary  Summary
	lastKind Kind
	sealed   bool   // of a version that has a seal
	end      []byte // what the seal is of, and the seal; nil until all is read
}

// NewReader reads the header.
func NewReader(r io.Reader) (*Reader, error) {
	b := &Reader{in: bufio.NewReaderSize(r, 64<<10), hash: sha256.New()}
	var stamp [len(magic)]byte
	if _, err := io.ReadFull(b.in, stamp[:]); err != nil && !cutShort(err) {
		return nil, err
	}
	b.Header.WithTopics = string(stamp[:]) == magicV5
	b.Header.WithMQTT = string(stamp[:]) == magicV4 || b.Header.WithTopics
	b.Header.WithAlarms = string(stamp[:]) == magicV3 || b.Header.WithMQTT
	b.sealed = string(stamp[:]) == magic || b.Header.WithAlarms
	if !b.sealed && string(stamp[:]) != magicV1 {
		return nil, ErrFormat
	}
	b.hash.Write(stamp[:])
	k, payload, err := b.frame()
	if err != nil {
		return nil, err
	}
	if k != KindHeader || json.Unmarshal(payload, &b.Header) != nil || int(b.Header.Partitions) != len(b.Header.Positions) || b.Header.Partitions < 1 {
		return nil, fmt.Errorf("%w: the header is invalid", ErrCorrupt)
	}
	b.lastKind = k
	return b, nil
}

// Next returns the next entry, and io.EOF after the last one when the whole was
// as it was written. ErrPartial and ErrCorrupt say that it was not.
func (r *Reader) Next() (*Entry, error) {
	k, p, err := r.frame()
	if err != nil {
		return nil, err
	}
	if k.place() < r.lastKind.place() {
		return nil, fmt.Errorf("%w: an entry of type %d follows an entry of type %d, which is out of order", ErrCorrupt, k, r.lastKind)
	}
	r.lastKind = k
	e := &Entry{Kind: k}
	switch k {
	case KindEnd:
		return nil, r.finish(p)
	case KindState, KindSetting, KindFile:
	case KindAlarm, KindMQTT, KindTopic, KindActor:
		if r.Header.WithTopics || k == KindMQTT && r.Header.WithMQTT || k == KindAlarm && r.Header.WithAlarms {
			break
		}
		fallthrough
	default:
		return nil, fmt.Errorf("%w: unknown entry type %d", ErrCorrupt, k)
	}
	if k == KindState || k == KindActor {
		if len(p) < 4 {
			return nil, fmt.Errorf("%w: a state entry is truncated", ErrCorrupt)
		}
		e.Partition, p = int32(binary.BigEndian.Uint32(p)), p[4:]
		if e.Partition < 0 || e.Partition >= r.Header.Partitions {
			return nil, fmt.Errorf("%w: an entry has the invalid partition number %d", ErrCorrupt, e.Partition)
		}
	}
	if len(p) < 4 || int64(binary.BigEndian.Uint32(p)) > int64(len(p)-4) {
		return nil, fmt.Errorf("%w: cannot decode the key of a backup entry", ErrCorrupt)
	}
	n := int(binary.BigEndian.Uint32(p))
	e.Key, e.Value = string(p[4:4+n]), p[4+n:]
	r.summary.count(k)
	return e, nil
}

// Summary counts the entries read.
func (r *Reader) Summary() Summary { return r.summary }

// SameAs reports whether two readers have reached the end of the same backup.
func (r *Reader) SameAs(other *Reader) bool { return r.end != nil && bytes.Equal(r.end, other.end) }

func (r *Reader) finish(p []byte) error {
	var said Summary
	counts := said.counts(&r.Header)
	sumsBytes := 8*len(counts) + sha256.Size
	want := sumsBytes
	if r.sealed {
		want += sha256.Size
	}
	if len(p) != want {
		return fmt.Errorf("%w: the backup's final entry has the wrong length", ErrCorrupt)
	}
	for i, n := range counts {
		*n = int64(binary.BigEndian.Uint64(p[8*i:]))
	}
	if said != r.summary || string(p[8*len(counts):sumsBytes]) != string(r.hash.Sum(nil)) {
		return fmt.Errorf("%w: the entry counts or the file's checksum do not match", ErrCorrupt)
	}
	if _, err := r.in.ReadByte(); !errors.Is(err, io.EOF) {
		return fmt.Errorf("%w: unexpected data after the final entry", ErrCorrupt)
	}
	r.end = p
	return io.EOF
}

func (r *Reader) frame() (Kind, []byte, error) {
	var head [5]byte
	if _, err := io.ReadFull(r.in, head[:]); err != nil {
		return 0, nil, partial(err)
	}
	n := binary.BigEndian.Uint32(head[1:])
	if n > maxFrame {
		return 0, nil, fmt.Errorf("%w: an entry has the invalid length of %d bytes", ErrCorrupt, n)
	}
	body, err := readN(r.in, int(n)+4)
	if err != nil {
		return 0, nil, partial(err)
	}
	payload := body[:n]
	sum := crc32.Update(crc32.Checksum(head[:], castagnoli()), castagnoli(), payload)
	if binary.BigEndian.Uint32(body[n:]) != sum {
		return 0, nil, fmt.Errorf("%w: an entry has a wrong checksum", ErrCorrupt)
	}
	if Kind(head[0]) != KindEnd {
		r.hash.Write(head[:])
		r.hash.Write(body)
	}
	return Kind(head[0]), payload, nil
}

// readN takes memory as the bytes come: a damaged length must not take it.
func readN(r io.Reader, n int) ([]byte, error) {
	const step = 64 << 10
	b := make([]byte, 0, min(n, step))
	for len(b) < n {
		from, more := len(b), min(n-len(b), step)
		b = append(b, make([]byte, more)...)
		if _, err := io.ReadFull(r, b[from:]); err != nil {
			return nil, err
		}
	}
	return b, nil
}

func cutShort(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) }

func partial(err error) error {
	if cutShort(err) {
		return ErrPartial
	}
	return err
}
