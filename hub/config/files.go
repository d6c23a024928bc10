package config

import (
	"net/url"
	"path/filepath"
	"time"

	"github.com/gemello/gemello/persistence/files"
	"github.com/gemello/gemello/persistence/files/store"
)

// FilesConfig is about what devices upload.
type FilesConfig struct {
	Dir       string `yaml:"dir" usage:"directory where the hub stores uploaded files; a cluster rejects uploads unless all nodes share this directory or use files.account; if empty, <data>/files is used"`
	Container string `yaml:"container" usage:"name of the blob container that devices upload to"`
	// Account takes the place of Dir.
	Account        string   `yaml:"account" usage:"URL of an Azure Storage or Azurite account that devices upload to, such as https://NAME.blob.core.windows.net; if empty, the hub stores the files itself"`
	AccountKeyFile string   `yaml:"account_key_file" usage:"file that contains the access key for files.account"`
	AccountKey     string   `yaml:"account_key" secret:"true"`
	Hosts          []string `yaml:"hosts" usage:"additional blob storage hosts that device import and export jobs are allowed to access"`
	MaxFile        Size     `yaml:"max_file" usage:"maximum size of one uploaded file"`
	MaxDevice      Size     `yaml:"max_device" usage:"maximum total size of the files of one device"`
	MaxTotal       Size     `yaml:"max_total" usage:"maximum total size of all uploaded files"`
	KeepFree       Size     `yaml:"keep_free" usage:"disk space that must stay free; uploads that would leave less are rejected"`
	UploadTime     Duration `yaml:"upload_time" usage:"how long a device has to finish an upload, from 1m to 48h"`
	NoticeTTL      Duration `yaml:"notice_ttl" usage:"how long a file upload notification is kept for a service to read, from 1m to 48h"`
}

func defaultFiles() FilesConfig {
	return FilesConfig{
		Container: "uploads", MaxFile: 5 << 30, MaxDevice: 10 << 30, MaxTotal: 100 << 30,
		// Much more than the log needs to go on.
		KeepFree:   1 << 30,
		UploadTime: Duration(time.Hour), NoticeTTL: Duration(time.Hour),
	}
}

// FilesDir is where the own endpoint keeps its files.
func (c *Config) FilesDir(data string) string {
	if c.Files.Dir != "" {
		return c.Files.Dir
	}
	return filepath.Join(data, "files")
}

func (c *Config) validateFiles() error {
	f := &c.Files
	if store.CheckContainer(f.Container) != nil {
		return c.Bad("files.container", f.Container, "a name of 3 to 63 lowercase letters, digits and non-consecutive hyphens", "")
	}
	if f.Container == files.ImageContainer {
		return c.unusable("files.container", f.Container, "the hub stores update images in this container", "choose another name")
	}
	if err := c.validateAccount(); err != nil {
		return err
	}
	for _, h := range f.Hosts {
		if u, err := url.Parse("https://" + h); err != nil || u.Host != h || u.Hostname() == "" {
			return c.Bad("files.hosts", h, "a host such as NAME.blob.core.windows.net or 10.0.0.1:10000", "")
		}
	}
	for _, n := range []struct {
		key   string
		value Size
	}{{"files.max_file", f.MaxFile}, {"files.max_device", f.MaxDevice}, {"files.max_total", f.MaxTotal}, {"files.keep_free", f.KeepFree}} {
		if n.value < minBytes {
			return c.Bad(n.key, n.value.String(), "a size of at least 1MiB", "")
		}
	}
	for _, d := range []struct {
		key   string
		value Duration
	}{{"files.upload_time", f.UploadTime}, {"files.notice_ttl", f.NoticeTTL}} {
		if t := time.Duration(d.value); t < time.Minute || t > 48*time.Hour {
			return c.Bad(d.key, d.value.String(), "a duration from 1m to 48h", "")
		}
	}
	return nil
}

func (c *Config) validateAccount() error {
	f := &c.Files
	if f.Account == "" {
		if f.AccountKeyFile != "" {
			return c.unusable("files.account_key_file", f.AccountKeyFile, "this key requires files.account", "set files.account, or remove files.account_key_file")
		}
		return nil
	}
	if f.Dir != "" {
		return c.unusable("files.dir", f.Dir, "files.account is also set, so the hub does not store files itself", "remove one of the two keys")
	}
	if _, _, err := files.ParseAccount(f.Account); err != nil {
		return c.Bad("files.account", f.Account, "a URL such as https://NAME.blob.core.windows.net", "")
	}
	if f.AccountKey == "" {
		return c.Bad("files.account_key_file", f.AccountKeyFile, "a file that contains the storage account key", "alternatively, set GEMELLO_FILES_ACCOUNT_KEY")
	}
	return nil
}
