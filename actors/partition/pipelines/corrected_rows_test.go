package pipelines

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

func TestARevisionWithoutALabelIsReportedDespiteRepair(t *testing.T) {
	g := newMarkingRig(t, Options{})
	g.plans([]Definition{minuteSums("a", "t", windows.Hour)}, nil)
	g.apply(partition.Record{
		Arrival: afterMidnight(5), Key: []byte("d"), Value: fmt.Appendf(nil, `{"deviceId":"d","t":%q,"v":1}`, afterMidnight(5)),
		Headers: []partition.Header{{Key: "kind", Value: []byte("update")}, {Key: "rev", Value: []byte("1")}},
	})
	g.wantRemark(t, "a", remark.PresumedRevision)
}
