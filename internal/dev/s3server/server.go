package s3server

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/gemello/gemello/internal/pause"
)

// The server has one bucket and one key.
const Bucket, AccessKey, SecretKey = "history", "id", "SECRET"

// Start starts a server on loopback that ends with the test, and returns its URL and a client. It
// skips the test if the server is not installed. Packages are tested at the same time, so each passes
// another firstPort, a multiple of 100 from 13100 on.
func Start(t *testing.T, firstPort int) (endpoint string, client *minio.Client) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	weed, err := exec.LookPath("weed")
	if err != nil {
		t.Skip("needs weed, the server of SeaweedFS")
	}
	dir := t.TempDir()
	const identities = `{"identities":[{"name":"test","credentials":[{"accessKey":"` + AccessKey + `","secretKey":"` + SecretKey + `"}],"actions":["Admin","Read","Write","List"]}]}`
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
	for port := firstPort; len(addresses) < len(flags); port++ {
		if port == firstPort+100 {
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
	client, err = minio.New(addresses[0], &minio.Options{Creds: credentials.NewStaticV4(AccessKey, SecretKey, ""), MaxRetries: 2})
	must(t, err)
	must(t, createBucket(t.Context(), client))
	return "http://" + addresses[0], client
}

// createBucket returns when the bucket accepts an object.
func createBucket(ctx context.Context, client *minio.Client) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for {
		_ = client.MakeBucket(ctx, Bucket, minio.MakeBucketOptions{}) // the upload shows whether it exists
		_, err := client.PutObject(ctx, Bucket, "probe", strings.NewReader("\n"), 1, minio.PutObjectOptions{DisableContentSha256: true})
		if err == nil {
			return client.RemoveObject(ctx, Bucket, "probe", minio.RemoveObjectOptions{})
		}
		if !pause.For(ctx, 100*time.Millisecond) {
			return fmt.Errorf("the S3 server has not become ready: %w", err)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
