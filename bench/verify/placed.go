package verify

import (
	"fmt"

	"github.com/gemello/gemello/persistence/eventlog"
)

// placed names the i-th of those that send. They are dealt to the partitions of a topic in
// turn: the watermark of groups that lie in all partitions waits for each of them, and in one
// that nobody writes to it is the clock's less the late tolerance, which is long.
func placed(kind string, i, partitions int) string {
	for try := 0; ; try++ {
		id := fmt.Sprintf("%s-%d", kind, i)
		if try > 0 {
			id += fmt.Sprintf("x%d", try)
		}
		if int(eventlog.Partition([]byte(id), int32(partitions))) == i%partitions {
			return id
		}
	}
}
