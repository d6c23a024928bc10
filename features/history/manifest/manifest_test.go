package manifest

import (
	"errors"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/history/rowfile"
)

func example() *Manifest {
	return &Manifest{
		Hub: "7f3a", Source: "devices", Number: 1001, Writer: "k4tqz2m7ab", Time: 1893544500000, Uptime: 300000,
		Begin:     Begin{1893544200000, NothingOlder},
		Positions: []Position{{TopicID: "00112233445566778899aabbccddeeff", Next: []int64{7, 4}, Through: 1893544500000, Newest: 1893544500000, CaughtUp: new(int64(300000))}},
		Gaps:      []Gap{{1893544300000, 1893544400000, LogRetention}},
		Files: []File{{
			Name: "_recent/part-11074e9a-000000001000-x5n3c6wd2e.parquet", Day: 1893542400000, Uptime: 290000,
			Summary: rowfile.Summary{Rows: 9, Bytes: 2048, MinTime: 1893544200000, MaxTime: 1893544490000, FooterBytes: 1200, FooterCRC: 305419896},
		}},
	}
}

func TestAManifestHasTheDocumentedBytes(t *testing.T) {
	m := example()
	data, err := Encode(m)
	page, readErr := os.ReadFile("../../../docs/internals/formats/history.md")
	if err := errors.Join(err, readErr); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"\n" + string(data), m.Name(), m.Files[0].DayName(), FilePrefix("devices")} {
		if !strings.Contains(string(page), text) {
			t.Errorf("the page lacks %s", text)
		}
	}
	if decoded, err := Decode(data); err != nil || !reflect.DeepEqual(decoded, m) {
		t.Errorf("decoded %+v, %v", decoded, err)
	}
}

func TestNoChangedBitChangesAManifestUnnoticed(t *testing.T) {
	data, _ := Encode(example())
	for bit := range 8 * len(data) {
		changed := slices.Clone(data)
		changed[bit/8] ^= 1 << (bit % 8)
		if m, err := Decode(changed); err == nil && !reflect.DeepEqual(m, example()) {
			t.Fatalf("%s was accepted", changed)
		}
	}
	if _, err := Decode([]byte(`{"version":2}`)); !errors.Is(err, errVersion) {
		t.Errorf("a later version gives %v", err)
	}
	m := example()
	m.Files[0].Name = "../../devices/" + m.Files[0].Name
	data, _ = Encode(m)
	if _, err := Decode(data); !errors.Is(err, ErrDamaged) {
		t.Errorf("a file of another source gives %v", err)
	}
}

func FuzzDecode(f *testing.F) {
	data, _ := Encode(example())
	f.Add(data)
	f.Fuzz(func(t *testing.T, data []byte) {
		ParseFileName(string(data))
		m, err := Decode(data)
		if err != nil {
			return
		}
		if data, err = Encode(m); err == nil {
			_, err = Decode(data)
		}
		if err != nil {
			t.Fatal(err)
		}
	})
}

func TestGapsAndPositionsAreBounded(t *testing.T) {
	var m Manifest
	m.AddGaps(Gap{5, 8, LogRetention}, Gap{0, 6, LogRetention})
	if !slices.Equal(m.Gaps, []Gap{{0, 8, LogRetention}}) {
		t.Errorf("the gaps are %v", m.Gaps)
	}
	const last = 3 * maxGaps
	for i := int64(1); i <= last; i++ {
		m.AddGaps(Gap{10 * i, 10*i + 1, LogRetention})
		m.SetPosition(Position{TopicID: string(rune('a' + i%20)), Through: i})
	}
	for i := int64(0); i <= last; i++ {
		if !slices.ContainsFunc(m.Gaps, func(g Gap) bool { return g.From <= 10*i && 10*i < g.To }) {
			t.Fatalf("gap %d was forgotten", i)
		}
	}
	if len(m.Gaps) != maxGaps || len(m.Positions) != maxPositions || m.Current().Through != last {
		t.Errorf("%d gaps, and the positions %v", len(m.Gaps), m.Positions)
	}
}
