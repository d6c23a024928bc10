package encode

import (
	"errors"
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go"
)

// CheckParquet returns an error if a page of a Parquet file does not match its checksum. A file that it cannot parse
// passes, because it may be another program's.
func CheckParquet(content io.ReaderAt, size int64) error {
	if err := readPages(content, size); errors.Is(err, parquet.ErrCorrupted) {
		return err
	}
	return nil
}

func readPages(content io.ReaderAt, size int64) (err error) {
	defer func() {
		if p := recover(); p != nil { // the library trusts the sizes in a footer
			err = fmt.Errorf("cannot parse the file: %v", p)
		}
	}()

	file, err := parquet.OpenFile(content, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return err
	}
	for _, group := range file.RowGroups() {
		for _, chunk := range group.ColumnChunks() {
			if err := readChunk(chunk); err != nil {
				return err
			}
		}
	}
	return nil
}

func readChunk(chunk parquet.ColumnChunk) error {
	pages := chunk.Pages()
	defer pages.Close()

	for {
		page, err := pages.ReadPage()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		parquet.Release(page)
	}
}
