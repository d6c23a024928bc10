package settings

import "testing"

func TestAnOldPipelineKeepsItsShufflePartitionsInALargerHub(t *testing.T) {
	for _, c := range []struct {
		key, value string
		from, to   int32
		want       string
	}{
		{"pipeline/p", `{"name":"p"}`, 16, 256, `{"name":"p","shufflePartitions":16}`},
		{"pipeline/p", `{"name":"p"}`, 1, 64, `{"name":"p","shufflePartitions":8}`},
		{"pipeline/p", `{"name":"p"}`, 64, 64, `{"name":"p"}`},
		{"pipeline/p", `{"shufflePartitions":2}`, 8, 64, `{"shufflePartitions":2}`},
		{"pipeline/p", `null`, 8, 64, `null`},
		{"sink/p", `{}`, 8, 64, `{}`},
	} {
		if got := KeepShufflePartitions(c.key, []byte(c.value), c.from, c.to); string(got) != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
