package kinds

import (
	"net/http"

	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver/script"
	"github.com/gemello/gemello/features/devicetypes/typefile"
	"github.com/gemello/gemello/sql/pipeline"
)

func typeKind() folder.Kind {
	return folder.Kind{
		Kind: resource.Type, Dir: "types", Load: loadType, Delete: folder.DeleteBelow("/types/"),
		Code: []string{"devices", "when", "time", "select", "write", "payload", "decoder", "proto", "schema"},
	}
}

func loadType(f *folder.File) (*folder.Item, error) {
	engine := script.NewEngine()
	defer engine.Close()
	t := &definition.Type{Name: f.Stem()}
	source := func(name string) (pipeline.Source, error) { return readPayloadSource(f, name) }
	_, err := typefile.ParseInto(t, f.Name, f.YAML, typefile.Options{Source: source, Load: engine.Load})
	if len(t.Fields) == 0 {
		return nil, err
	}
	item := &folder.Item{Resource: typefile.Describe(*t)}
	if err != nil {
		return item, err // a field that is only half renamed still breaks its readers
	}
	item.Definition = t
	item.Put = sender(http.MethodPut, "/types/"+t.Name, t)
	return item, nil
}
