package backups

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"path"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/backupstore"
	"github.com/gemello/gemello/persistence/files"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/sinks/encode"
)

// imageSettings is the prefix of the settings that describe update images; see docs/internals/formats/settings.md.
const imageSettings = "update/"

func checkOfLogFile(name string) backupstore.Check {
	return func(content io.ReaderAt, size int64) error { return logserver.CheckFile(name, content, size) }
}

// checkOfSinkFile returns nil for all formats but Parquet, because they have no checksums.
func checkOfSinkFile(name string) backupstore.Check {
	if path.Ext(name) != ".parquet" {
		return nil
	}
	return encode.CheckParquet
}

// checksOfUploads returns [folder.checkOf] for the uploads, of which only the update images have a check. A client can
// give any other upload any MD5 hash, so a wrong one is no sign of damage.
func checksOfUploads(stored *settings.Settings) func(name string) backupstore.Check {
	checks := map[string]backupstore.Check{}
	images, _ := stored.WithPrefix(imageSettings)
	for _, value := range images {
		var image struct{ Blob, SHA256 string }
		if json.Unmarshal(value, &image) == nil {
			checks[path.Join(files.ImageContainer, image.Blob)] = checkOfHash(image.SHA256)
		}
	}

	return func(name string) backupstore.Check { return checks[name] }
}

// checkOfHash returns the check against a SHA-256 hash in hexadecimal.
func checkOfHash(want string) backupstore.Check {
	return func(content io.ReaderAt, size int64) error {
		sum := sha256.New()
		if _, err := io.Copy(sum, io.NewSectionReader(content, 0, size)); err != nil {
			return err
		}

		if hex.EncodeToString(sum.Sum(nil)) != want {
			return errors.New("the file does not match its SHA-256 hash")
		}
		return nil
	}
}
