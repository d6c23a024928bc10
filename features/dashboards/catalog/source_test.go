package catalog

import (
	"bytes"
	"errors"
	"image"
	"image/png"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/internal/users"
)

func TestAResourceListsItsPicturesWithTheirETags(t *testing.T) {
	c, _ := newCatalog()
	var data bytes.Buffer
	_, _, err := c.Put(t.Context(), &definition.Dashboard{Name: "d", Panels: []definition.Panel{{Picture: "a"}, {Picture: "a"}, {Picture: "b"}}}, device.Audit{})
	upload := func(ifMatch ...string) error {
		return c.PutPicture(resource.WithRequest(t.Context(), &resource.Request{IfMatch: ifMatch}), "d", "a", Picture{data.Bytes()}, device.Audit{})
	}
	if err := errors.Join(err, png.Encode(&data, image.NewGray(image.Rect(0, 0, 1, 1))), upload()); err != nil {
		t.Fatal(err)
	}
	all, err := c.Source().List(t.Context(), users.User{})
	if err != nil {
		t.Fatal(err)
	}
	files := all[0].Files
	if len(files) != 2 || files[0] != (Picture{data.Bytes()}).File("d", "a") || files[0].Name != "d/a.png" || files[1].Name != "d/b.missing" {
		t.Fatalf("the files are %v", files)
	}
	if current, stale := upload(files[0].Sum), upload("stale"); current != nil || !errors.Is(stale, device.ErrPrecondition) {
		t.Errorf("the current ETag gives %v, and a stale ETag gives %v", current, stale)
	}
}
