package rowid

import (
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/gemello/gemello/windows"
)

func TestACoderAgreesWithSingleLabels(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	changes := []func(*Label){
		func(l *Label) { l.Writer ^= 1 }, func(l *Label) { l.Branch ^= 1 }, func(l *Label) { l.Shape ^= 1 },
		func(l *Label) { l.Start ^= 1 }, func(l *Label) { l.End ^= 1 }, func(l *Label) { l.Version ^= 1 },
		func(l *Label) { l.Revision ^= 1 }, func(l *Label) { l.Part ^= 1 },
		func(l *Label) { l.Plain = []Members{"", "1", "11"}[random.IntN(3)] },
		func(l *Label) { flag := l.flags()[random.IntN(len(flagLetters))]; *flag = !*flag },
		func(l *Label) { l.Group = windows.AppendStringTuple(nil, []string{"key", "other"}[random.IntN(2)]) },
	}

	var writer, reader Coder
	var got Label
	l, key := Label{End: windows.Hour, Group: windows.AppendStringTuple(nil, "key")}, []byte("key")
	for range 2000 {
		changes[random.IntN(len(changes))](&l)

		header := l.Append(nil, key)
		if written := writer.Append(nil, &l, key); string(written) != string(header) {
			t.Fatalf("the coder wrote %s for %s", written, header)
		}

		want, wantErr := Parse(header, key)
		err := reader.Parse(&got, header, key)
		if len(got.Group) == 0 {
			got.Group, want.Group = nil, nil
		}
		if err != nil || wantErr != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("the coder read %s as %+v (%v), want %+v (%v)", header, got, err, want, wantErr)
		}
	}
}
