package file

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/sinktest"
)

// startSeaweed starts an S3 server with the bucket "history", and returns a definition for it.
func startSeaweed(t *testing.T) (definition.Sink, *minio.Client) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	weed, err := exec.LookPath("weed")
	if err != nil {
		t.Skip("needs weed, the server of SeaweedFS")
	}
	dir := t.TempDir()
	const identities = `{"identities":[{"name":"sink","credentials":[{"accessKey":"id","secretKey":"SECRET"}],"actions":["Admin","Read","Write","List"]}]}`
	must(t, os.WriteFile(filepath.Join(dir, "s3.json"), []byte(identities), 0o600))
	args := []string{
		"-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3", "-s3.config=s3.json", "-s3.port.iceberg=0",
		"-master.telemetry=false", "-master.peers=none", "-master.volumeSizeLimitMB=16", "-volume.max=32", "-volume.minFreeSpace=0",
		"-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock",
	}
	flags := []string{"s3.port", "s3.port.grpc", "master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc"}
	// The server binds its ports only after seconds, so they lie where no other test looks for free
	// ports, and below those of outgoing connections.
	var addresses []string
	for port := 13100; len(addresses) < len(flags); port++ {
		if port == 13200 {
			t.Fatal("too few ports are free")
		}
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
			args = append(args, fmt.Sprintf("-%s=%d", flags[len(addresses)], port))
			addresses = append(addresses, l.Addr().String())
			l.Close()
		}
	}
	log, err := os.Create(filepath.Join(dir, "log"))
	must(t, err)
	cmd := exec.Command(weed, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, log, log
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		log.Close()
		if text, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("the end of the server's log:\n%s", text[max(len(text)-3000, 0):])
		}
	})
	def := definition.Sink{Files: "s3://history", S3Endpoint: "http://" + addresses[0], S3AccessKey: "id", S3SecretKey: "SECRET", Every: soon}
	client, err := minio.New(addresses[0], &minio.Options{Creds: credentials.NewStaticV4("id", "SECRET", ""), MaxRetries: 2})
	must(t, err)
	s := newSink(t, def, Options{})
	sinktest.Eventually(t, func() error {
		_ = client.MakeBucket(t.Context(), "history", minio.MakeBucketOptions{}) // the check shows whether it exists
		return s.destination.Check(t.Context())
	})
	return def, client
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
