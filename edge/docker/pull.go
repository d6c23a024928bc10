package docker

import (
	"bufio"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/internal/redact"
)

const (
	// pullSilence is how long a pull may report no progress. A pull as a whole has no time limit,
	// because a large image can take hours on a slow link.
	pullSilence = 10 * time.Minute
	// refreshSilence replaces pullSilence if the engine has a local image to fall back on.
	refreshSilence = 2 * time.Minute
	// latePullTimeout limits a pull during Start, while the module is down.
	latePullTimeout = 30 * time.Second
)

// imageState is what the driver remembers about a module's image from one call to the next.
type imageState struct {
	// prepared is the fingerprint of the module for which Prepare has pulled, until the next Start.
	prepared string
	// warning says why that pull has failed, if it has.
	warning string
	// replaced is the container that the last deployment has replaced. If that deployment is rolled
	// back, the tag may already name the build that has failed, so the container's image ID is used.
	replaced listed
}

// swapImageState stores a module's state, and returns the previous state.
func (d *Driver) swapImageState(module string, next imageState) imageState {
	old, _ := d.images.Swap(module, next)
	state, _ := old.(imageState)
	return state
}

// Prepare pulls the image for a container that is about to be created, while the old container runs.
func (d *Driver) Prepare(ctx context.Context, m manifest.Module, registries manifest.Registries) error {
	warning, err := d.fetch(ctx, m, registries)
	if err == nil && m.Status != manifest.Stopped {
		d.swapImageState(m.Name, imageState{prepared: m.Fingerprint(), warning: warning})
	}
	return err
}

// fetch pulls a module's image if its policy permits that. If the pull fails, the local image will do,
// with a warning.
func (d *Driver) fetch(ctx context.Context, m manifest.Module, registries manifest.Registries) (warning string, _ error) {
	if _, _, err := manifest.SplitImage(m.Image); err != nil {
		return "", err
	}
	switch err := d.engine.call(ctx, get("/images/"+m.Image+"/json"), nil); {
	case isNotFound(err) && m.PullPolicy == manifest.PullNever:
		return "", fmt.Errorf("the container engine does not have the image %s, and the module's imagePullPolicy is never; load the image on the gateway, or change the policy", m.Image)
	case isNotFound(err):
		return "", d.pullImage(ctx, m, registries, pullSilence)
	case err != nil || m.PullPolicy == manifest.PullNever:
		return "", err
	}
	if err := d.pullImage(ctx, m, registries, refreshSilence); errors.Is(err, context.Canceled) {
		return "", err
	} else if err != nil {
		d.o.Logger.Warn("cannot pull a module's container image; using the local image, which may be out of date", "module", m.Name, "image", m.Image, "err", err)
		warning = "the local image is used, and may be out of date: " + err.Error()
	}
	return warning, nil
}

func (d *Driver) pullImage(ctx context.Context, m manifest.Module, registries manifest.Registries, maxSilence time.Duration) error {
	repository, tag, _ := manifest.SplitImage(m.Image) // fetch has checked the name
	r := request{method: http.MethodPost, path: "/images/create", query: url.Values{"fromImage": {repository}, "tag": {tag}}}
	account, ok := registries.For(m.Image)
	if ok {
		auth, _ := json.Marshal(map[string]string{"username": account.Username, "password": account.Password, "serveraddress": account.Address})
		r.auth = base64.URLEncoding.EncodeToString(auth)
		// Podman can resolve a short name to another registry, such as that of a local image, and sends
		// the password there whatever serveraddress says.
		r.query.Set("fromImage", manifest.QualifyImage(repository))
	}
	d.o.Logger.Info("pulling an image", "module", m.Name, "image", m.Image)
	if err := d.pull(ctx, r, maxSilence); err != nil {
		if errors.Is(ctx.Err(), context.Canceled) {
			return ctx.Err()
		}
		d.pulls.WithLabelValues("failed").Inc()
		// The text comes from a registry, which may repeat what it was sent.
		basic := base64.StdEncoding.EncodeToString([]byte(account.Username + ":" + account.Password))
		cause := redact.Text(err.Error(), r.auth, basic, account.Password, oneLine(account.Password))
		return fmt.Errorf("cannot pull the image %s: %.500s", m.Image, cause)
	}
	d.pulls.WithLabelValues("pulled").Inc()
	return nil
}

// pull reads the progress of a pull to its end. The engine answers 200 before it begins, and reports
// most failures as a line of the progress.
func (d *Driver) pull(ctx context.Context, r request, maxSilence time.Duration) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(maxSilence, func() {
		cancel(fmt.Errorf("the container engine reported no progress for %v while it pulled the image; check the connection to the container registry", maxSilence))
	})
	defer silence.Stop()
	body, err := d.engine.open(ctx, r)
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	defer body.Close()
	lines := bufio.NewScanner(body)
	for lines.Scan() {
		silence.Reset(maxSilence)
		var progress struct {
			Error       string
			ErrorDetail struct{ Message string }
		}
		_ = json.Unmarshal(lines.Bytes(), &progress) // a line in another format is no failure
		if message := cmp.Or(progress.ErrorDetail.Message, progress.Error); message != "" {
			return errors.New(oneLine(message))
		}
	}
	return cmp.Or(context.Cause(ctx), lines.Err())
}
