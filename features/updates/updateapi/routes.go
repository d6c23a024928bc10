package updateapi

import (
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/internal/users"
)

// MaxSignature is the largest size of a signature in bytes. It fits RSA with 16,384 bits, and its
// base64 text fits into a string of a twin.
const MaxSignature = 2048

// Catalog manages the hub's update images. Its errors wrap those of packages device and rest.
type Catalog interface {
	// Add stores an image. It returns false if the image already existed with the same content.
	Add(ctx context.Context, u Upload, a device.Audit) (image campaign.Image, created bool, err error)
	Get(ctx context.Context, name, version string) (campaign.Image, error)
	List(ctx context.Context) ([]campaign.Image, error)
	Delete(ctx context.Context, name, version string, a device.Audit) error
	// Check returns an error if the image's file cannot be served.
	Check(ctx context.Context, image campaign.Image) error
	SignatureRequired() bool
}

// Upload is an image that a client is sending.
type Upload struct {
	Name, Version string
	FileName      string // "" chooses a name
	Signature     []byte // nil if the image is not signed
	SHA256        string // in hexadecimal; "" if the client did not announce a hash
	Size          int64  // -1 if the client did not announce a size
	Content       io.Reader
}

// Image is an image as the API shows it.
type Image struct {
	Name      string    `json:"name"`
	Version   string    `json:"version"`
	FileName  string    `json:"fileName"`
	Size      int64     `json:"size"`
	SHA256    string    `json:"sha256"`
	SHA1      string    `json:"sha1"`
	MD5       string    `json:"md5"`
	Signature []byte    `json:"signature,omitempty"`
	Checked   bool      `json:"checked"` // the hub has verified the signature
	Signer    string    `json:"signer,omitempty"`
	Added     time.Time `json:"added"`
	Problem   string    `json:"problem,omitempty"` // why the file cannot be served
}

// List is the response that lists the images.
type List struct {
	Updates           []Image `json:"updates"`
	SignatureRequired bool    `json:"signatureRequired"`
}

func show(i campaign.Image) Image {
	return Image{
		Name: i.Name, Version: i.Version, FileName: i.FileName, Size: i.Size, SHA256: i.SHA256, SHA1: i.SHA1, MD5: i.MD5,
		Signature: i.Signature, Checked: i.Signer != "", Signer: i.Signer, Added: i.Added,
	}
}

type handlers struct {
	catalog Catalog
	endless func(*rest.Call) (context.Context, context.CancelFunc)
}

// Routes returns the routes. The function endless returns a context without the timeout of
// ordinary calls, because an upload can take hours.
func Routes(catalog Catalog, endless func(*rest.Call) (context.Context, context.CancelFunc)) []rest.Route {
	h := handlers{catalog, endless}
	const one = "updates/{name}/{version}"
	return []rest.Route{
		{Method: http.MethodGet, Path: "updates", Name: "list_updates", Right: users.ReadHub, Group: rest.NoDevices, Handle: h.list},
		{Method: http.MethodGet, Path: one, Name: "get_update", Right: users.ReadHub, Group: rest.NoDevices, Handle: h.get},
		{Method: http.MethodPut, Path: one, Name: "add_update", Right: users.Operate, Handle: h.add},
		{Method: http.MethodDelete, Path: one, Name: "delete_update", Right: users.Operate, Handle: h.delete},
	}
}

func (h handlers) list(ctx context.Context, c *rest.Call) error {
	images, err := h.catalog.List(ctx)
	if err != nil {
		return err
	}
	list := List{Updates: make([]Image, len(images)), SignatureRequired: h.catalog.SignatureRequired()}
	for i, image := range images {
		list.Updates[i] = show(image)
	}
	return c.Reply(http.StatusOK, rest.Marshal(list))
}

func (h handlers) get(ctx context.Context, c *rest.Call) error {
	image, err := h.catalog.Get(ctx, c.Path[3], c.Path[4])
	if err != nil {
		return err
	}
	shown := show(image)
	if err := h.catalog.Check(ctx, image); err != nil {
		if shown.Problem = err.Error(); c.Group != nil { // the error describes the hub's storage
			shown.Problem = "the image's file cannot be served; ask an admin"
		}
	}
	return c.Reply(http.StatusOK, rest.Marshal(shown))
}

func (h handlers) add(_ context.Context, c *rest.Call) error {
	q := c.R.URL.Query()
	u := Upload{Name: c.Path[3], Version: c.Path[4], FileName: q.Get("fileName"), SHA256: q.Get("sha256"), Size: c.R.ContentLength, Content: c.R.Body}
	if text := q.Get("signature"); text != "" {
		var err error
		// A plus sign that the client did not escape arrives as a space.
		if u.Signature, err = base64.StdEncoding.DecodeString(strings.ReplaceAll(text, " ", "+")); err != nil {
			return fmt.Errorf("%w: the parameter 'signature' is not valid base64", device.ErrArgument)
		}
	}
	ctx, cancel := h.endless(c)
	defer cancel()
	image, created, err := h.catalog.Add(ctx, u, c.Audit)
	if err != nil {
		return err
	}
	status := http.StatusOK
	if created {
		status = http.StatusCreated
	}
	return c.Reply(status, rest.Marshal(show(image)))
}

func (h handlers) delete(ctx context.Context, c *rest.Call) error {
	if err := h.catalog.Delete(ctx, c.Path[3], c.Path[4], c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}
