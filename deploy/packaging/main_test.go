package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"time"
)

func TestVersionAndTimeComeFromTheBinary(t *testing.T) {
	info := &debug.BuildInfo{Main: debug.Module{Version: "v1.2.3"}, Settings: []debug.BuildSetting{{Key: "vcs.time", Value: "2026-01-02T03:04:05Z"}}}
	for _, c := range []struct {
		info                 *debug.BuildInfo
		given, epoch         string
		wantVersion, wantDay string
	}{
		{info, "", "", "1.2.3", "2026-01-02"},
		{info, "v2.0.0", "86400", "2.0.0", "1970-01-02"},
		{&debug.BuildInfo{Main: debug.Module{Version: "(devel)"}}, "", "", "0.0.0", "1980-01-01"},
	} {
		if got := releaseVersion(c.info, c.given); got != c.wantVersion {
			t.Errorf("version %q, want %q", got, c.wantVersion)
		}
		got, err := fileTime(c.info, c.epoch)
		if err != nil || got.Format(time.DateOnly) != c.wantDay {
			t.Errorf("time %v, %v, want %s", got, err, c.wantDay)
		}
	}
	if _, err := fileTime(info, "today"); err == nil || !strings.Contains(err.Error(), "SOURCE_DATE_EPOCH") {
		t.Errorf("a bad SOURCE_DATE_EPOCH: %v", err)
	}
}

func TestArchivesHoldWhatTheyWereGiven(t *testing.T) {
	dir := t.TempDir()
	files := []file{{"gemello", 0o755, []byte("binary")}, {"LICENSE", 0o644, []byte("terms")}}
	at := time.Date(2026, 1, 2, 3, 4, 6, 0, time.UTC)
	tgz, zipped := filepath.Join(dir, "a.tar.gz"), filepath.Join(dir, "a.zip")
	if err := writeTarGz(tgz, "top", at, files); err != nil {
		t.Fatal(err)
	}
	if err := writeZip(zipped, "top", at, files); err != nil {
		t.Fatal(err)
	}

	b, err := os.ReadFile(tgz)
	if err != nil {
		t.Fatal(err)
	}
	z, err := gzip.NewReader(bytes.NewReader(b))
	if err != nil {
		t.Fatal(err)
	}
	fromTar := tar.NewReader(z)
	fromZip, err := zip.OpenReader(zipped)
	if err != nil {
		t.Fatal(err)
	}
	defer fromZip.Close()
	for i, want := range files {
		h, err := fromTar.Next()
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(fromTar)
		if err != nil || h.Name != "top/"+want.name || h.FileInfo().Mode() != want.mode || !h.ModTime.Equal(at) || !bytes.Equal(data, want.data) {
			t.Errorf("tar: %s %v %v %q, %v", h.Name, h.FileInfo().Mode(), h.ModTime, data, err)
		}
		f := fromZip.File[i]
		r, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		data, err = io.ReadAll(r)
		if err != nil || f.Name != "top/"+want.name || f.Mode() != want.mode || !f.Modified.Equal(at) || !bytes.Equal(data, want.data) {
			t.Errorf("zip: %s %v %v %q, %v", f.Name, f.Mode(), f.Modified, data, err)
		}
	}
}
