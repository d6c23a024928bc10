package nodecmd

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/internal/shellword"
)

func TestTheClusterIsPrintedByNode(t *testing.T) {
	var b strings.Builder
	err := printCluster(&b, &api.ClusterStatus{
		Members: []api.ClusterMember{
			{Node: "node-a", Process: "node-a-01", Address: "10.0.0.1:7946", Zone: "east", Weight: 1, Asked: true, Partitions: []int32{0, 1}, Copies: []int32{2}, Links: 1, Connections: 7},
			{Node: "node-b", Process: "node-b-02", Address: "10.0.0.2:7946", Leaving: true, Full: true, Partitions: []int32{2}, Links: 1},
			{Node: "node-c", Process: "node-c-03", Address: "10.0.0.3:7946", Weight: 1, NoAnswer: "no link"},
		},
		Partitions: []api.ClusterPartition{
			{Partition: 0, Owner: "node-a-01", State: "running", Lag: api.ClusterLag{Devices: 3, Pipelines: 4}, Copies: []api.ClusterCopy{{Process: "node-b-02", Warm: true}, {Process: "node-c-03"}},
				Move: &api.ClusterMove{To: "node-b-02", Seconds: 12.5}, TakeOver: &api.ClusterTakeOver{Process: "node-b-02", From: "copy", Seconds: 2}},
			{Partition: 1, Owner: "node-a-01", State: "recovering", Move: &api.ClusterMove{To: "node-c-03", WaitsForCopy: true},
				TakeOver: &api.ClusterTakeOver{Process: "node-a-01", From: "store", StoreAge: 90, Records: 1200, Seconds: 2.1}},
			{Partition: 2, Owner: "node-b-02", State: "running", Move: &api.ClusterMove{To: "node-a-01", UnderWay: true},
				TakeOver: &api.ClusterTakeOver{Process: "node-a-01", From: "log", Records: 50_000, Seconds: 7}},
			{Partition: 3, State: "moving"},
			{Partition: 4, Owner: "node-x-09", State: "abandoned"},
		},
	}, shellword.Gemello("node", "forget"))
	const want = `
NODE    PROCESS  ADDRESS        ZONE  WEIGHT  PARTITIONS  COPIES  LINKS   CONNECTIONS  STATE
node-a  01       10.0.0.1:7946  east  1       2           1       1 of 2  7            up, queried
node-b  02       10.0.0.2:7946  -     0       1           0       1 of 2  0            leaving, disk full
node-c  03       10.0.0.3:7946  -     1       0           ?       ?       ?            no link

PARTITION  OWNER      STATE       LAG  PIPELINES  COPIES                    NEXT OWNER  FROM               RECORDS  SECONDS  MOVE
0          node-a     running     3    4          node-b, node-c (syncing)  node-b      copy               0        2.0      to node-b in 12 s
1          node-a     recovering  0    0          -                         node-a      store (1m30s old)  1200     2.1      to node-c once its standby copy is ready
2          node-b     running     0    0          -                         node-a      log                50000    7.0      moving to node-a
3          -          moving      0    0          -                         ?           ?                  ?        ?        -
4          node-x-09  abandoned   0    0          -                         ?           ?                  ?        ?        -
`
	if err != nil || b.String() != want[1:] {
		t.Errorf("%v:\n%s", err, b.String())
	}
}
