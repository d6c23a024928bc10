package kinds

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/payload/protoschema"
	"github.com/gemello/gemello/sql/pipeline"
)

// readPayloadSource returns the text of a decoder, a schema, or a .proto file with its imports.
func readPayloadSource(f *folder.File, name string) (pipeline.Source, error) {
	text, err := f.Text(name, textfile.JavaScriptComments)
	if err == nil && text == "" {
		err = fmt.Errorf("%s is empty", name)
	}
	if err == nil && strings.EqualFold(path.Ext(name), ".proto") {
		text, err = protoschema.Bundle(text, func(imported string) (string, error) {
			// The search ends at the edge of the folder, and the compiler then reports the missing import.
			for dir := path.Dir(name); ; dir = path.Join(dir, "..") {
				if text, err := f.Text(path.Join(dir, imported), textfile.JavaScriptComments); !errors.Is(err, fs.ErrNotExist) {
					return text, nil
				}
			}
		})
	}
	return pipeline.Source(text), err
}
