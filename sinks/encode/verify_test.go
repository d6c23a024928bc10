package encode_test

import (
	"bytes"
	"testing"

	"github.com/gemello/gemello/sinks/encode"
)

func TestOnlyAWrongChecksumCountsAsDamage(t *testing.T) {
	check := func(content []byte) error { return encode.CheckParquet(bytes.NewReader(content), int64(len(content))) }

	content := file(t, encode.Parquet, "", `{"note":"a unique text"}`)
	must(t, check(content))
	must(t, check([]byte("the file of another program")))

	// The statistics have the text too, but no checksum.
	found := 0
	for at := range content {
		if bytes.HasPrefix(content[at:], []byte("unique")) {
			damaged := bytes.Clone(content)
			damaged[at] ^= 1
			if check(damaged) != nil {
				found++
			}
		}
	}
	if found != 1 {
		t.Errorf("%d of the changed texts are found, want the one in the page", found)
	}
}
