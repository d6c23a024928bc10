package kinds

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/png"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/dashboards/catalog"
)

// mistakesOfSite checks a folder with a type and a dashboard, after some files have been added or replaced.
func mistakesOfSite(changes map[string]string) string {
	files := fstest.MapFS{
		"types/th.yaml":        {Data: []byte("devices: tags.a = 1\nfields: {t: number}\n")},
		"dashboards/site.yaml": {Data: []byte("audience: ${WHO}\npanels:\n- title: Plan\n  kind: map\n  picture: plan\n  devices: |\n    SELECT deviceId,\n      latest.t FROM devices\n")},
	}
	for name, text := range changes {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	f := folder.Load(folder.Options{FS: files, Kinds: []folder.Kind{typeKind(), dashboardKind()}, AllowUnset: true, LookupEnv: func(string) (string, bool) { return "", false }})
	f.CheckLinks(nil)
	return fmt.Sprint(errors.Join(f.Errors...), f.Warnings)
}

func TestTypesAndPicturesAreCheckedWithoutAHub(t *testing.T) {
	var picture bytes.Buffer
	if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 1, 1))); err != nil {
		t.Fatal(err)
	}
	const plan, th, head, none = "dashboards/site/plan", "types/th.yaml", "devices: tags.a = 1\n", "<nil> []"
	const withProto = head + "fields: {t: number}\ndrivers: [{format: protobuf, message: M, proto: th/m.proto}]"
	const proto = `syntax = "proto3"; import "shared/n.proto"; message M { N t = 1; }`
	for _, c := range []struct {
		files map[string]string
		want  string
	}{
		{map[string]string{plan + ".png": picture.String()}, none},
		{map[string]string{plan + ".missing": ""}, none},
		{nil, "site.yaml:5: the picture has no file"},
		{map[string]string{plan + ".png": "<svg/>"}, "site.yaml:5: site/plan.png: the picture is not a PNG"},
		{map[string]string{plan + ".png": picture.String(), plan + ".jpg": picture.String()}, "a second file"},
		{map[string]string{th: head + "fields: {heat: number}\ndrivers: [{select: {t: x}}]"}, `site.yaml:8: the panel "Plan" of the dashboard site reads the field t`},
		{map[string]string{th: head + "fields: {t: number}\ndrivers: [{decoder: ../../x.js}]"}, "th.yaml:3: driver 1: decoder: cannot read the file: ../../x.js is outside"},
		{map[string]string{th: withProto, "types/th/m.proto": proto}, "shared/n.proto"},
		{map[string]string{th: withProto, "types/th/m.proto": proto, "shared/n.proto": `syntax = "proto3"; message N {}`, plan + ".missing": ""}, none},
	} {
		if got := mistakesOfSite(c.files); !strings.Contains(got, c.want) {
			t.Errorf("got %s\nwant %s", got, c.want)
		}
	}
}

func TestAPictureAloneChangesADashboard(t *testing.T) {
	picture := &catalog.Picture{Data: []byte("new")}
	file := picture.File("site", "plan")
	for old, want := range map[resource.File]string{
		file: resource.Unchanged, {Name: "site/plan.png", Sum: "old"}: resource.Updated, {Name: "site/plan.missing"}: resource.Updated,
	} {
		call := &folder.Call{DryRun: true, Current: &resource.Resource{Files: []resource.File{old}}, Effect: resource.Effect{Result: resource.Unchanged}}
		if err := putPicture(t.Context(), call, file, picture); err != nil || call.Effect.Result != want {
			t.Errorf("with %v, the dashboard is %s (%v)", old, call.Effect.Result, err)
		}
	}
}
