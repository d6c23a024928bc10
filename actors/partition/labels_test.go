package partition

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/gemello/gemello/windows/rowid"
)

func TestASharedLabelIsLikeAnyOtherHeader(t *testing.T) {
	var shared, plain Effects
	other := Header{Key: "kind", Value: []byte("update")}
	for round := range 2 {
		for i := range 4 * maxSharedLabels {
			for _, e := range []*Effects{&shared, &plain} {
				e.Entry(e.Topic("rows"), "key", []byte("{}"))
				if i%3 == 2 {
					e.WithHeaders(other)
				}
			}
			label := fmt.Append(nil, round, i/3)
			shared.WithSharedLabel(label)
			plain.WithHeaders(Header{Key: rowid.Header, Value: label})
		}
		for i := range plain.Len() {
			want := plain.AppendHeaders(nil, i)
			if !bytes.Equal(shared.AppendHeaders(nil, i), want) ||
				!bytes.Equal(shared.AppendHeadersWith(nil, i, other), plain.AppendHeadersWith(nil, i, other)) ||
				!reflect.DeepEqual(slices.Collect(shared.Headers(i)), slices.Collect(plain.Headers(i))) {
				t.Errorf("output %d has other headers than %q", i, want)
			}
			if i%3 == 2 || i/3 >= maxSharedLabels {
				want = nil
			}
			if got := shared.SharedHeaders(i); !bytes.Equal(got, want) {
				t.Errorf("output %d shares %q, want %q", i, got, want)
			}
		}
		shared.Reset()
		plain.Reset()
	}
}
