package devices

import (
	"encoding/binary"
	"slices"
	"time"
)

// movedNotices gives feedback and upload notifications new sequence numbers. Their old numbers are made
// of offsets, so items of two old partitions could have the same key in a new partition.
//
// A new number consists of the old partition and the item's place there. The items of a device thus keep
// their order, and come before all items that the restored hub adds (see device.RestoredFrom).
type movedNotices struct {
	old     map[noticeQueue][]int64 // the sorted sequence numbers of each old queue
	lengths map[noticeQueue]int     // of the new queues
	excess  int                     // items beyond maxNotices in their new queue
}

type noticeQueue struct {
	letter    byte
	partition int32
}

func isNoticeKey(key string, letter byte) bool {
	return len(key) == 2+8 && key[0] == 0 && key[1] == letter
}

func noticeRule[T any, P noticeItem[T]](m *Repartition, decode func(seq int64, b []byte) (T, error)) moveRule {
	n := &m.notices
	locate := func(r StateRecord) (q noticeQueue, seq int64, place int) {
		q, seq = noticeQueue{r.Key[1], r.Partition}, int64(binary.BigEndian.Uint64([]byte(r.Key[2:])))
		place, _ = slices.BinarySearch(n.old[q], seq)
		return q, seq, place
	}
	survey := func(r StateRecord) error {
		q, seq, place := locate(r)
		item, err := decode(seq, r.Value)
		if err != nil {
			return err
		}
		n.old[q] = slices.Insert(n.old[q], place, seq)
		q.partition = m.partitionOf(P(&item).owner())
		if n.lengths[q]++; n.lengths[q] > maxNotices {
			n.excess++
		}
		return nil
	}
	move := func(r StateRecord) ([]StateRecord, error) {
		_, seq, place := locate(r)
		item, err := decode(seq, r.Value)
		if err != nil {
			return nil, err
		}
		// A lock is settled in one partition, but the items under it may move to several.
		d := P(&item).state()
		d.lock, d.until = "", time.Time{}
		key := binary.BigEndian.AppendUint64([]byte(r.Key[:2]), uint64(r.Partition)<<32|uint64(place))
		return []StateRecord{{m.partitionOf(P(&item).owner()), string(key), P(&item).append(nil)}}, nil
	}
	return moveRule{survey: survey, move: move}
}
