package kinds

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/dashboards/catalog"
	"github.com/gemello/gemello/features/dashboards/dashfile"
)

func dashboardKind() folder.Kind {
	return folder.Kind{
		Kind: resource.Dashboard, Dir: "dashboards", Load: loadDashboard, Delete: folder.DeleteBelow("/dashboards/"),
		Code:     []string{"sql", "devices", "builder"},
		StandIns: map[string]string{"audience": "tags.unset = true", "device": folder.StandIn, "method": folder.StandIn},
		Download: func(ctx context.Context, c *client.Client, r *resource.Resource, file resource.File) ([]byte, error) {
			var picture catalog.Picture
			err := c.Call(ctx, http.MethodGet, picturePath(r.Name, file), nil, nil, nil, &picture)
			return picture.Data, err
		},
	}
}

func picturePath(dashboard string, file resource.File) string {
	return "/dashboards/" + dashboard + "/pictures/" + catalog.PictureName(file)
}

func loadDashboard(f *folder.File) (*folder.Item, error) {
	d, err := dashfile.Parse(f.Name, f.YAML)
	if err != nil {
		return nil, err
	}
	r, pictures := dashfile.Describe(d), map[string]*catalog.Picture{}
	for i := range d.Panels {
		name := d.Panels[i].Picture
		if name == "" || pictures[name] != nil {
			continue
		}
		pictures[name], err = readPicture(f, resource.FileName(d.Name)+"/"+name)
		if err != nil {
			return &folder.Item{Resource: r}, f.Errorf(fmt.Sprintf("panels[%d].picture", i), 0, "%w", err)
		} else if pictures[name] != nil {
			r.Files = append(r.Files, pictures[name].File(d.Name, name))
		}
	}
	return &folder.Item{Resource: r, Definition: d, Put: func(ctx context.Context, call *folder.Call) error {
		err := sender(http.MethodPut, "/dashboards/"+d.Name, d)(ctx, call)
		for i := 0; err == nil && i < len(r.Files); i++ {
			err = putPicture(ctx, call, r.Files[i], pictures[catalog.PictureName(r.Files[i])])
		}
		return err
	}}, nil
}

// readPicture returns the picture whose file has a name without its extension, or nil for a placeholder.
func readPicture(f *folder.File, stem string) (picture *catalog.Picture, _ error) {
	for _, name := range []string{stem + ".png", stem + ".jpg", stem + ".jpeg"} {
		data, err := f.Bytes(name, catalog.MaxPictureBytes)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if picture != nil {
			return nil, fmt.Errorf("%s is a second file for the same picture; delete one of them", name)
		}
		picture = &catalog.Picture{Data: data}
		if err := cmp.Or(err, picture.Check()); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	if _, err := f.Bytes(stem+catalog.Placeholder, catalog.MaxPictureBytes); picture == nil && err != nil {
		return nil, fmt.Errorf("the picture has no file; add %s.png or %[1]s.jpg, or an empty %[1]s%s if you upload the picture separately", stem, catalog.Placeholder)
	}
	return picture, nil
}

// putPicture uploads a picture that differs from the hub's, and adds the change to the dashboard's effect.
func putPicture(ctx context.Context, call *folder.Call, file resource.File, picture *catalog.Picture) error {
	change, header := resource.Change{Key: file.Name, From: "(none)", To: file.Sum}, http.Header{}
	for _, old := range cmp.Or(call.Current, &resource.Resource{}).Files {
		if old.Sum != "" && catalog.PictureName(old) == catalog.PictureName(file) {
			change.From = old.Sum
			header.Set("If-Match", `"`+old.Sum+`"`)
		}
	}
	if change.From == change.To {
		return nil
	}
	if call.Current != nil {
		call.Effect.Result, call.Effect.Changes = resource.Updated, append(call.Effect.Changes, change)
	}
	if call.DryRun {
		return nil
	}
	return call.Client.Call(ctx, http.MethodPut, picturePath(call.Effect.Name, file), nil, header, picture, nil)
}
