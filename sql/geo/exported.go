package geo

import (
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

var (
	sridPrefix = regexp.MustCompile(`^SRID ?= ?(\d{1,9}) ?; ?`)
	dimensions = regexp.MustCompile(`(POINT|LINESTRING|POLYGON|COLLECTION) ?(ZM|Z|M)\b`)
	// longPosition matches a position with an altitude, a measure or both.
	longPosition = regexp.MustCompile(`([(,]) ?([-+.\dE]+ [-+.\dE]+)( ([-+.\dE]+|NAN|NULL)){1,2} ?`)
)

// degreeSystems are the SRIDs whose coordinates are longitudes and latitudes that lie within a few
// meters of WGS 84. PostGIS writes 0 for an unknown system.
var degreeSystems = []string{"0", "4326", "4979", "4258", "4269"}

// FromExtendedWKT is [FromWKT] for the forms that map tools and databases export: with an SRID before
// the shape, and with Z or M values, which it ignores.
func FromExtendedWKT(text string) (*Shape, error) {
	if s, err := FromWKT(text); err == nil {
		return s, nil
	}
	text = strings.ToUpper(strings.Join(strings.Fields(text), " "))
	if m := sridPrefix.FindStringSubmatch(text); m != nil {
		if !slices.Contains(degreeSystems, m[1]) {
			return nil, errkind.Errorf(errkind.NotSupported, "the SRID %s is not supported; export the shape in longitudes and latitudes, with the SRID 4326", m[1])
		}
		text = text[len(m[0]):]
	}
	return FromWKT(longPosition.ReplaceAllString(dimensions.ReplaceAllString(text, "$1"), "$1$2"))
}

// FromLooseGeoJSON is [FromGeoJSON], but also reads a polygon whose coordinates are one ring instead of a
// list of rings, as the examples of Azure Stream Analytics write it.
func FromLooseGeoJSON(v *windows.Value) (*Shape, error) {
	s, err := FromGeoJSON(v)
	if err != nil && strings.EqualFold(member(v, "type").Str(), "Polygon") {
		polygon := record("Polygon", windows.ArrayOf([]windows.Value{*member(v, "coordinates")}))
		if s, ringErr := FromGeoJSON(&polygon); ringErr == nil {
			return s, nil
		}
	}
	return s, err
}
