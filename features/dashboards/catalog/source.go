package catalog

import (
	"bytes"
	"context"
	"path"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/internal/users"
)

// Placeholder is the extension of the file that stands for a picture which was never uploaded. It lets a folder
// tell such a picture from a file that someone forgot to commit.
const Placeholder = ".missing"

func placeholders(d *definition.Dashboard) (files []resource.File) {
	for i := range d.Panels {
		name := d.Panels[i].Picture
		file := resource.File{Name: resource.FileName(d.Name) + "/" + name + Placeholder, Text: "Replace this file with a PNG or JPEG file of the same name.\n"}
		if name != "" && !slices.Contains(files, file) {
			files = append(files, file)
		}
	}
	return files
}

// PictureName returns the name of the picture in a dashboard's file.
func PictureName(f resource.File) string {
	return strings.TrimSuffix(path.Base(f.Name), path.Ext(f.Name))
}

// File returns a picture as a file of a dashboard. The file's sum is the picture's ETag.
func (p Picture) File(dashboard, name string) resource.File {
	return pictureFile(dashboard, name, rest.Marshal(storedPicture{pictureVersion, p}))
}

// pictureFile takes the stored form, because decoding all pictures would slow down each list of resources.
func pictureFile(dashboard, name string, value []byte) resource.File {
	extension := ".jpg"
	if bytes.Contains(value, []byte(`"iVBORw0K`)) { // the signature in base64
		extension = ".png"
	}
	return resource.File{Name: resource.FileName(dashboard) + "/" + name + extension, Sum: resource.Sum(value)}
}

// Source lists the dashboards with the pictures that they show. It is only for users without limits, who get
// every panel, whatever the audience is.
func (c *Catalog) Source() resource.Source {
	source := collection().Source(c.settings, users.ReadHub)
	withPlaceholders := source.List
	files := &pictureFiles{}

	source.List = func(ctx context.Context, u users.User) ([]*resource.Resource, error) {
		values, _ := c.settings.WithPrefix(settings.DashboardPicture)
		pictures := files.describe(values)

		all, err := withPlaceholders(ctx, u)
		for i, r := range all {
			all[i] = new(*r)
			all[i].Files = slices.Clone(r.Files)
			for n, file := range r.Files {
				if picture, ok := pictures[pictureKey(r.Name, PictureName(file))]; ok {
					all[i].Files[n] = picture.file
				}
			}
		}
		return all, err
	}
	return source
}
