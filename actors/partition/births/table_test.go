package births

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql/payload/sparkplug"
	sp "github.com/gemello/gemello/sql/payload/sparkplug/sparkplugtest"
)

// topic is a compacted topic.
type topic map[string][]byte

func (c topic) write(key string, value []byte) {
	if c[key] = value; value == nil {
		delete(c, key)
	}
}

func birthOf(names ...string) *sparkplug.Birth { return sparkplug.ReadBirth(sp.Birth(names...)) }

func scopeOf(sender string, node int) sparkplug.Scope {
	return sparkplug.Scope{Sender: sender, Path: fmt.Sprintf("g/%d/", node)}
}

func from(offset int64) func() int64 { return func() int64 { return offset } }

// smallLimits have room for three births of a sender, and four in all.
func smallLimits() Limits {
	size := (&version{scope: scopeOf("a", 0), birth: birthOf("x")}).size()
	return Limits{Sender: 3 * size, Total: 4 * size}
}

func TestStoredBytes(t *testing.T) {
	stored := topic{}
	table := New(DefaultLimits(), stored.write)
	table.Learn(scopeOf("d", 1), birthOf("t", "rpm"), 40, from(0))
	table.Learn(scopeOf("d", 1), birthOf("t", "rpm"), 50, from(0))
	table.Learn(scopeOf("d", 1), birthOf("u"), 900, from(0))
	want := map[string]string{"40": "0150880e016404672f312f00830101740083020372706d", "900": "01880e01016404672f312f0083010175"}
	for key, value := range stored {
		if got := hex.EncodeToString(value); got != want[key] || len(stored) != len(want) {
			t.Errorf("the key %s has %s, want %s", key, got, want[key])
		}
		for _, bad := range [][]byte{nil, value[:3], value[:len(value)-1], append([]byte{2}, value[1:]...)} {
			if err := New(DefaultLimits(), nil).Load([][]byte{bad}); !errors.Is(err, partition.ErrCorrupt) {
				t.Errorf("%x: %v", bad, err)
			}
		}
	}
}

func TestASenderWithManyBirthsLosesOnlyItsOwn(t *testing.T) {
	table := New(smallLimits(), topic{}.write)
	table.Learn(scopeOf("a", 0), birthOf("x"), 0, from(0))
	table.Learn(scopeOf("b", 0), birthOf("x"), 1, from(1))
	for i := range int64(8) {
		table.Learn(scopeOf("z", int(i)), birthOf("x"), 2+i, from(2+i))
	}
	for scope, want := range map[sparkplug.Scope]bool{scopeOf("a", 0): true, scopeOf("b", 0): true, scopeOf("z", 5): false, scopeOf("z", 7): true} {
		if got := table.At(scope, 10) != nil; got != want {
			t.Errorf("%v is known: %v", scope, got)
		}
	}
	if table.Dropped != 6 {
		t.Errorf("%d births were dropped, want 6", table.Dropped)
	}
}

// The owner forgets as its rewind point moves, and restarts from the topic. The copy never does either.
func TestTablesAgreeAboutThePastWithinTheirBounds(t *testing.T) {
	for seed := range uint64(10) {
		random, stored, limits := rand.New(rand.NewPCG(seed, 1)), topic{}, smallLimits()
		owner, standby := New(limits, stored.write), New(limits, topic{}.write)
		var rewind int64
		var scopes []sparkplug.Scope
		var seen []*sparkplug.Birth
		for offset := range int64(200) {
			scope := scopeOf(string(rune('a'+random.IntN(3))), random.IntN(4))
			scopes, seen = append(scopes, scope), append(seen, standby.At(scope, offset))
			birth := birthOf(string(rune('p' + random.IntN(3))))
			owner.Learn(scope, birth, offset, from(rewind))
			standby.Learn(scope, birth, offset, from(rewind))
			if got := owner.At(scope, offset+1); got != nil && !bytes.Equal(got.Encoded(), birth.Encoded()) {
				t.Fatalf("seed %d, offset %d: a replaced birth still holds", seed, offset)
			}
			if random.IntN(10) == 0 {
				rewind += random.Int64N(offset + 1 - rewind)
				owner.Forget(rewind)
				owner = New(limits, stored.write)
				if err := owner.Load(slices.Collect(maps.Values(stored))); err != nil {
					t.Fatal(err)
				}
			}
			for at := rewind; at <= offset; at++ {
				if !bytes.Equal(owner.At(scopes[at], at).Encoded(), seen[at].Encoded()) {
					t.Fatalf("seed %d, offset %d: the birth for offset %d has changed", seed, offset, at)
				}
			}
			if owner.Size() > 3*limits.Total+limits.Sender {
				t.Fatalf("seed %d, offset %d: the table has %d bytes", seed, offset, owner.Size())
			}
		}
		owner.EndAll(200)
		if owner.Forget(201); len(stored)+owner.Size()+len(owner.scopes)+len(owner.senders) > 0 {
			t.Fatalf("seed %d: %d records and %d bytes are left", seed, len(stored), owner.Size())
		}
	}
}
