package file

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"github.com/gemello/gemello/internal/dev/s3server"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/sinktest"
)

// startSeaweed starts an S3 server with the bucket "history", and returns a definition for it.
func startSeaweed(t *testing.T) (definition.Sink, *minio.Client) {
	endpoint, client := s3server.Start(t, 13100)
	return definition.Sink{Files: "s3://" + s3server.Bucket, S3Endpoint: endpoint, S3AccessKey: s3server.AccessKey, S3SecretKey: s3server.SecretKey, Every: soon}, client
}

func objectsIn(ctx context.Context, t *testing.T, client *minio.Client, prefix string) map[string][]byte {
	objects := map[string][]byte{}
	for info := range client.ListObjectsIter(ctx, "history", minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		must(t, info.Err)
		object, err := client.GetObject(ctx, "history", info.Key, minio.GetObjectOptions{})
		must(t, err)
		objects[info.Key], err = io.ReadAll(object)
		must(t, errors.Join(err, object.Close()))
	}
	return objects
}

func TestBucket(t *testing.T) {
	t.Parallel() // a new server delays one of the first uploads for about 13 seconds
	def, client := startSeaweed(t)
	for want, change := range map[string]func(*definition.Sink){
		"--s3-secret-key": func(d *definition.Sink) { d.S3SecretKey = "SECRET2" },
		"--s3-access-key": func(d *definition.Sink) { d.S3AccessKey, d.S3SecretKey = "", "" },
	} {
		bad := def
		change(&bad)
		if err := newSink(t, bad, Options{}).Check(t.Context()); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%v, want %q", err, want)
		}
	}
	if left := objectsIn(t.Context(), t, client, ""); len(left) > 0 {
		t.Errorf("the checks have left %q", left)
	}
	sinktest.Run(t, sinktest.Kind{ExactlyOnce: true, New: func(t *testing.T, env sinktest.Env) sinktest.Destination {
		def, o := def, options(t, env)
		def.Files += "/" + env.Hub
		return sinktest.Destination{
			Sink:      func() sinks.Sink { return newSink(t, def, o) },
			Delivered: func() []int { return numbersIn(t, objectsIn(t.Context(), t, client, env.Hub+"/date=")) },
		}
	}})
}
