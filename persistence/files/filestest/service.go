package filestest

import (
	"os"
	"path"
	"testing"

	"github.com/gemello/gemello/persistence/files/sas"
)

// Service is the address of an account, and its key. ok is false when BLOB_SERVICE names none: tests
// run on the hub's own endpoint then. BLOB_KEY is the key in base64.
func Service(t *testing.T) (address string, key sas.Key, ok bool) {
	t.Helper()
	if address = os.Getenv("BLOB_SERVICE"); address == "" {
		return "", key, false
	}
	key, err := sas.ParseKey(path.Base(address), os.Getenv("BLOB_KEY"))
	if err != nil {
		t.Fatal(err)
	}
	return address, key, true
}
