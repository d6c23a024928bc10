package hawkbit

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strconv"

	"github.com/gemello/gemello/device/campaign"
)

// Gateway takes the place of Hub on an edge gateway, and has the same errors.
//
// Only the hub knows the campaigns, so the server passes all requests on to the hub, except for
// downloads. Before each download, the server asks the hub for the device's offer. The gateway's copy
// of the twin would not do, because services can write to it, and it may have missed a halt.
type Gateway interface {
	// Verify checks the credentials of one request.
	Verify(ctx context.Context, c Credentials) error
	// Forward sends a child's request to the hub, and returns the body of a successful response.
	Forward(ctx context.Context, deviceID, method, path string, body []byte) ([]byte, error)
	// Open returns the content of an image that the hub serves at a path.
	Open(ctx context.Context, image campaign.Image, path string) (io.ReadSeekCloser, error)
}

// linkOrigin matches a link in a response of the hub, up to the link's path.
var linkOrigin = regexp.MustCompile(`"href":"https://[^/"]*`)

// forward answers a child's request with the hub's response, whose links then lead to the gateway.
func (x *exchange) forward() (err error) {
	var body, response []byte
	if x.method != http.MethodGet {
		if body, err = x.readBody(maxBody); err != nil {
			return err
		}
	}
	err = x.retry(func() (err error) {
		response, err = x.askHub(x.method, x.resource, body)
		return err
	})
	if err != nil {
		return err
	}
	if len(response) == 0 {
		return x.respond(http.StatusOK, nil)
	}
	return x.respond(http.StatusOK, json.RawMessage(linkOrigin.ReplaceAllLiteral(response, []byte(`"href":"https://`+x.r.Host))))
}

// askHub builds the path from checked parts, because the request carries the gateway's token.
func (x *exchange) askHub(method, resource string, body []byte) ([]byte, error) {
	return x.o.Gateway.Forward(x.ctx, x.deviceID, method, campaign.PathPrefix+url.PathEscape(x.deviceID)+resource, body)
}

// offerFromHub is openOffer for a gateway. The offer has only what a download needs.
func (x *exchange) offerFromHub() (*campaign.Offer, error) {
	body, err := x.askHub(http.MethodGet, "/"+deploymentBase+"/"+strconv.FormatInt(x.offerID, 10), nil)
	if err != nil {
		return nil, err
	}
	var res deploymentResponse
	if json.Unmarshal(body, &res) != nil || len(res.Deployment.Chunks) != 1 || len(res.Deployment.Chunks[0].Artifacts) != 1 {
		return nil, errors.New("the hub's hawkBit deployment response does not list exactly one firmware image, so the gateway cannot serve the image to the device")
	}
	c := res.Deployment.Chunks[0]
	a := c.Artifacts[0]
	return &campaign.Offer{ID: x.offerID, Image: campaign.Image{Name: c.Name, Version: c.Version, FileName: a.Filename, Size: a.Size, SHA256: a.Hashes["sha256"]}}, nil
}
