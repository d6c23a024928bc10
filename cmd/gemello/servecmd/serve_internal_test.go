package servecmd

import (
	"os"
	"testing"

	"github.com/gemello/gemello/hub/config"
)

func TestDemoWithoutDataHasADirectoryThatGoesWithIt(t *testing.T) {
	c := config.Default()
	remove, err := (&server{demo: true}).chooseData(c)
	if err != nil {
		t.Fatal(err)
	}
	if st, err := os.Stat(c.Data); err != nil || !st.IsDir() || c.Data == config.Default().Data {
		t.Fatalf("data %q: %v", c.Data, err)
	}
	remove()
	if _, err := os.Stat(c.Data); !os.IsNotExist(err) {
		t.Errorf("%q stays: %v", c.Data, err)
	}

	kept := t.TempDir()
	c = config.Default()
	c.Data, c.Origin = kept, map[string]string{"data": "--data"}
	remove, err = (&server{demo: true}).chooseData(c)
	if err != nil || c.Data != kept {
		t.Fatalf("data %q, %v", c.Data, err)
	}
	remove()
	if _, err := os.Stat(kept); err != nil {
		t.Errorf("a directory of the user's was removed: %v", err)
	}
}
