package deployfile

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/gateways/edgeadmin"
	"github.com/gemello/gemello/internal/plainjson"
)

// File is a file that the hub must have before it gets the deployment.
type File struct {
	Name    string // as the manifest names it
	SHA256  string
	Content []byte
}

// Content returns the object with the member modulesContent. Azure's tools save that object either
// as the whole manifest or in the member content. Early manifests call the member moduleContent.
func Content(manifest []byte) (json.RawMessage, error) {
	var in struct {
		ModulesContent, Content json.RawMessage
		ModuleContent           map[string]json.RawMessage
	}
	switch err := json.Unmarshal(manifest, &in); {
	case err == nil && in.ModulesContent != nil:
		return plainjson.Encode(map[string]any{"modulesContent": in.ModulesContent}), nil
	case err == nil && in.ModuleContent["$edgeAgent"] != nil:
		return plainjson.Encode(map[string]any{"modulesContent": in.ModuleContent}), nil
	case err == nil && in.Content != nil:
		return Content(in.Content)
	}
	return nil, errors.New(`the manifest must be a JSON object with the member "modulesContent"`)
}

// Prepare returns the content of a deployment or a configuration as the hub takes it, and the files
// that the content names. Relative paths start in dir.
func Prepare(content []byte, dir string) (json.RawMessage, []File, error) {
	var root map[string]any
	decoder := json.NewDecoder(bytes.NewReader(content))
	decoder.UseNumber()
	if err := decoder.Decode(&root); err != nil {
		return nil, nil, errors.New("the deployment's content must be a JSON object")
	}
	modules, _ := root["modulesContent"].(map[string]any)
	agent, ok := modules["$edgeAgent"].(map[string]any)
	if !ok {
		return content, nil, nil
	}
	p := preparer{dir: dir}
	if err := p.members(agent, nil); err != nil {
		return nil, nil, err
	}
	return plainjson.Encode(root), p.files, nil
}

type preparer struct {
	dir   string
	files []File
}

// members prepares an object in place. path leads to the object from the twin's root, so the
// settings of a module are at properties, desired, modules, NAME, settings. In a layered deployment,
// one key can hold several of these names.
func (p *preparer) members(object map[string]any, path []string) error {
	for _, key := range slices.Sorted(maps.Keys(object)) {
		at := slices.Concat(path, strings.Split(key, "."))
		child, isObject := object[key].(map[string]any)
		text, _ := object[key].(string)
		var err error
		switch {
		case isSetting(at, 0, "createOptions"):
			splitCreateOptions(object, key)
		case isSetting(at, 0, "query") && len(text) > device.MaxTwinString:
			object[key] = p.add(at[3]+".sql", []byte(text))
		case isObject && (isSetting(at, 0, "proto") || isSetting(at, 0, "decoder")),
			isObject && (isSetting(at, 0, "query") || isSetting(at, 1, "functions") || isSetting(at, 1, "references")):
			err = p.file(child)
		case isObject:
			if err := p.members(child, at); err != nil {
				return err
			}
		}
		if err != nil {
			return fmt.Errorf("module %q: %s: %w", at[3], strings.Join(at[4:], "."), err)
		}
	}
	return nil
}

// isSetting reports whether a path leads to a module's setting, or depth levels below the setting.
func isSetting(path []string, depth int, name string) bool {
	return len(path) == 6+depth && (strings.EqualFold(path[2], "modules") || strings.EqualFold(path[2], "systemModules")) &&
		strings.EqualFold(path[4], "settings") && strings.EqualFold(path[5], name)
}

// file reads the file that {"file": PATH} names, and adds its hash to the object.
func (p *preparer) file(reference map[string]any) error {
	name, _ := reference["file"].(string)
	if name == "" || reference["sha256"] != nil {
		return nil
	}
	path := filepath.FromSlash(name)
	if !filepath.IsAbs(path) {
		path = filepath.Join(p.dir, path)
	}
	f, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("%w; a relative path starts in the manifest's directory", err)
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, edgeadmin.MaxFileBytes+1))
	if err != nil {
		return err
	}
	if len(content) > edgeadmin.MaxFileBytes {
		return fmt.Errorf("%s is larger than %d MiB, which is the limit for a file of an edge deployment", path, edgeadmin.MaxFileBytes>>20)
	}
	maps.Copy(reference, p.add(name, content))
	return nil
}

// add lists a file for upload and returns the reference to it. The reference keeps the base name,
// because the extension tells the gateway how to read the file.
func (p *preparer) add(name string, content []byte) map[string]any {
	sum := sha256.Sum256(content)
	hash := hex.EncodeToString(sum[:])
	if !slices.ContainsFunc(p.files, func(f File) bool { return f.SHA256 == hash }) {
		p.files = append(p.files, File{name, hash, content})
	}
	return map[string]any{"file": filepath.Base(name), "sha256": hash}
}

// splitCreateOptions turns createOptions into text, and continues long text in createOptions01 and
// so on. An object would not do, because a twin forbids the dots in the names of Docker's labels.
func splitCreateOptions(settings map[string]any, key string) {
	text, isText := settings[key].(string)
	if _, isObject := settings[key].(map[string]any); isObject {
		text = string(plainjson.Encode(settings[key]))
	} else if !isText {
		return
	}
	if settings[key+"01"] != nil { // the author has split the text
		return
	}
	for part, name := 1, key; text != ""; part, name = part+1, fmt.Sprintf("%s%02d", key, part) {
		n := min(len(text), device.MaxTwinString)
		for n < len(text) && !utf8.RuneStart(text[n]) {
			n--
		}
		settings[name], text = text[:n], text[n:]
	}
}
