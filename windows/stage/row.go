package stage

import "github.com/gemello/gemello/windows"

// A Row is what one stage hands to the next. The row and everything that it refers to are valid
// only during the call, so a stage that keeps a row must copy it.
type Row struct {
	// Time is the value of System.Timestamp().
	Time windows.Tick
	// Origin and Offset are the partition and the offset of the record that the row comes from.
	// Offset also counts the events of the record: see sql.EventOffset.
	// Rows with equal times are ordered by Origin and Offset, and then in the order of their
	// arrival at the stage. The row of a window has the partition that computed it, and the Offset 0.
	Origin int32
	Offset int64
	// ID tells the row apart from others, and is the same in every replay. It seeds the random
	// numbers of user functions.
	ID uint64
	// RecordKey becomes the key of the output record, unless the query groups or repartitions.
	RecordKey []byte

	// Key is the tuple of the operator's keys: the join keys, PARTITION BY or GROUP BY.
	Key []byte
	// KeyFloats has the types that Key has lost. It is set only for windows.
	KeyFloats windows.KeyFloats
	// Values are the columns. A window gets the arguments of its aggregates instead.
	Values []windows.Value
}

// MixID combines an ID with a number or with another ID, such as that of the other side of a join.
func MixID(id, with uint64) uint64 {
	// The finalizer of SplitMix64.
	x := id*0x9e3779b97f4a7c15 + with + 1
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Hash hashes a key with FNV-1a. The value decides which partition owns the key, so it must
// never change.
func Hash(key []byte) uint64 {
	h := uint64(14695981039346656037)
	for _, b := range key {
		h = (h ^ uint64(b)) * 1099511628211
	}
	return MixID(h, 0)
}
