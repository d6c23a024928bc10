package manifest

import (
	"cmp"
	"regexp"
	"strings"
	"sync"
)

// imagePattern matches [REGISTRY/]PATH[:TAG][@DIGEST]. It keeps out names that would change the
// path of a request, and Podman's names for local files, such as oci:/DIRECTORY.
var imagePattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^((?:(?:[a-zA-Z0-9][a-zA-Z0-9.-]*|\[[0-9a-fA-F:]+\])(?::[0-9]+)?/)?[a-z0-9][a-z0-9._-]*(?:/[a-z0-9][a-z0-9._-]*)*)` +
		`(?::(\w[\w.-]*))?(?:@([a-z0-9]+:[0-9a-fA-F]+))?$`)
})

// SplitImage returns the repository of an image, and its digest or tag. The tag is never empty,
// because Docker would then pull all tags.
func SplitImage(image string) (repository, tag string, err error) {
	parts := imagePattern().FindStringSubmatch(image)
	if parts == nil {
		return "", "", Unreadable("settings.image %.128q is not an image name; write REGISTRY/NAME:TAG", image)
	}
	return parts[1], cmp.Or(parts[3], parts[2], "latest"), nil
}

// QualifyImage returns an image name that begins with its registry, which is Docker Hub by default.
func QualifyImage(image string) string {
	// This is Docker's rule. With any other rule, a registry could get the password of another one.
	if first, _, ok := strings.Cut(image, "/"); ok && (strings.ContainsAny(first, ".:") || first == "localhost" || first != strings.ToLower(first)) {
		return image
	}
	return "docker.io/" + image
}

// lowerImagePath returns an image name with its path in lower case. People name an image after its
// module, as in acme/edge-Simulator, but registries have only lower-case paths, so such a name has one
// possible meaning. The tag keeps its case, and so does the part before the first slash, in which
// Docker takes a capital letter for the sign of a host name.
func lowerImagePath(image string) string {
	start, end := strings.IndexByte(image, '/')+1, len(image)
	if n := strings.IndexAny(image[start:], ":@"); n >= 0 {
		end = start + n
	}
	lower := image[:start] + strings.ToLower(image[start:end]) + image[end:]
	if !imagePattern().MatchString(lower) {
		return image // the error must quote what the user wrote
	}
	return lower
}
