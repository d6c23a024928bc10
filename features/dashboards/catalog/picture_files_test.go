package catalog

import "testing"

func TestRememberedPicturesFollowTheSettings(t *testing.T) {
	var files pictureFiles
	key := pictureKey("plant", "floor")

	for _, value := range []string{"one", "one", "two"} {
		got := files.describe(map[string][]byte{key: []byte(value)})[key].file
		if want := pictureFile("plant", "floor", []byte(value)); got.Name != want.Name || got.Sum != want.Sum {
			t.Errorf("the picture %q has the file %+v, want %+v", value, got, want)
		}
	}

	if left := files.describe(nil); len(left) > 0 {
		t.Errorf("a deleted picture remains: %+v", left)
	}
}
