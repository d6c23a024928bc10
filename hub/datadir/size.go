package datadir

import (
	"errors"
	"io/fs"
	"path/filepath"
)

// FolderBytes returns the size of the files below a folder that is in use, so files may disappear
// meanwhile. After any other error, it returns the size of the remaining files and the last error.
func FolderBytes(folder string) (bytes int64, failure error) {
	_ = filepath.WalkDir(folder, func(_ string, e fs.DirEntry, err error) error { // the function returns no error
		if err == nil && e.Type().IsRegular() {
			var info fs.FileInfo
			if info, err = e.Info(); err == nil {
				bytes += info.Size()
			}
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			failure = err
		}
		return nil
	})
	return bytes, failure
}
