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
	"regexp"
	"time"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/internal/redact"
)

// pullSilence is how long a pull may report no progress. A pull as a whole has no time limit,
// because a large image can take hours on a slow link.
const pullSilence = 10 * time.Minute

// imagePattern matches [REGISTRY/]PATH[:TAG][@DIGEST]. It keeps out names that would change the
// path of a request, and Podman's names for local files, such as oci:/DIRECTORY.
const imagePattern = `^((?:(?:[a-zA-Z0-9][a-zA-Z0-9.-]*|\[[0-9a-fA-F:]+\])(?::[0-9]+)?/)?[a-z0-9][a-z0-9._-]*(?:/[a-z0-9][a-z0-9._-]*)*)` +
	`(?::(\w[\w.-]*))?(?:@([a-z0-9]+:[0-9a-fA-F]+))?$`

// splitImage returns the repository of an image, and its digest or tag. The tag is never empty,
// because Docker would then pull all tags.
func splitImage(image string) (repository, tag string, err error) {
	parts := regexp.MustCompile(imagePattern).FindStringSubmatch(image)
	if parts == nil {
		return "", "", manifest.Unreadable("settings.image %.128q is not an image name; write REGISTRY/NAME:TAG, with NAME in lower case", image)
	}
	return parts[1], cmp.Or(parts[3], parts[2], "latest"), nil
}

// Prepare pulls the module's image if the engine does not have it.
func (d *Driver) Prepare(ctx context.Context, m manifest.Module, registries manifest.Registries) error {
	repository, tag, err := splitImage(m.Image)
	if err != nil {
		return err
	}
	if err := d.engine.call(ctx, get("/images/"+m.Image+"/json"), nil); !isNotFound(err) {
		return err
	}
	if m.PullPolicy == manifest.PullNever {
		return fmt.Errorf("the engine does not have the image %s, and imagePullPolicy is never; load the image on the gateway, or change the policy", m.Image)
	}
	r := request{method: http.MethodPost, path: "/images/create", query: url.Values{"fromImage": {repository}, "tag": {tag}}}
	account, ok := registries.For(m.Image)
	if ok {
		auth, _ := json.Marshal(map[string]string{"username": account.Username, "password": account.Password, "serveraddress": account.Address})
		r.auth = base64.URLEncoding.EncodeToString(auth)
	}
	d.o.Logger.Info("pulling an image", "module", m.Name, "image", m.Image)
	if err := d.pull(ctx, r); err != nil {
		if ctx.Err() != nil {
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
func (d *Driver) pull(ctx context.Context, r request) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(pullSilence, func() { cancel(fmt.Errorf("the engine reported no progress for %v", pullSilence)) })
	defer silence.Stop()
	body, err := d.engine.open(ctx, r)
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	defer body.Close()
	lines := bufio.NewScanner(body)
	for lines.Scan() {
		silence.Reset(pullSilence)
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
