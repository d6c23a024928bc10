package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
)

// newestAPI is the minor number of the newest API version whose changes the driver accounts for.
const newestAPI = 52

// open sends a request with an API version, and returns the body of a successful answer.
func (c *client) open(ctx context.Context, r request) (io.ReadCloser, error) {
	prefix, err := c.versionPrefix(ctx)
	if err != nil {
		return nil, err
	}
	body, err := c.send(ctx, prefix, r)
	if hasStatus(err, http.StatusBadRequest) { // an upgraded engine may have dropped the version
		c.prefix.Store(nil)
		if next, err := c.versionPrefix(ctx); err == nil && next != prefix {
			return c.send(ctx, next, r)
		}
	}
	return body, err
}

// versionPrefix returns the start of all paths, such as "/v1.41", or "" if the engine names no version.
func (c *client) versionPrefix(ctx context.Context) (string, error) {
	if known := c.prefix.Load(); known != nil {
		return *known, nil
	}
	_, prefix, err := c.version(ctx)
	if _, answered := errors.AsType[*engineError](err); answered {
		return "", nil
	} else if err == nil {
		c.prefix.Store(&prefix)
	}
	return prefix, err
}

// version describes the engine, and chooses an API version from the range that the engine accepts.
// No single version is accepted by both old and new engines.
func (c *client) version(ctx context.Context) (e Engine, prefix string, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var answer struct {
		Version, APIVersion, MinAPIVersion string
		Components                         []struct{ Name string }
	}
	body, err := c.send(ctx, "", get("/version"))
	if err == nil {
		err = decodeAnswer(ctx, body, &answer)
	}
	if err != nil {
		return e, "", err
	}
	e = Engine{Name: "Docker", Version: answer.Version}
	e.Socket, _ = c.socket()
	for _, component := range answer.Components {
		if strings.HasPrefix(component.Name, "Podman") {
			e.Name = "Podman"
		}
	}
	if newest := minorVersion(answer.APIVersion); newest > 0 {
		oldest := cmp.Or(minorVersion(answer.MinAPIVersion), newest)
		prefix = fmt.Sprintf("/v1.%d", max(oldest, min(newest, newestAPI)))
	}
	return e, prefix, nil
}

// minorVersion returns 41 for "1.41", and 0 for text in another form.
func minorVersion(version string) int {
	n, _ := strconv.Atoi(strings.TrimPrefix(version, "1."))
	return n
}
