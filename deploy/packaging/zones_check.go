package main

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/gemello/gemello/windows/timezone"
)

// zoneVersion matches the versions of IANA's releases.
var zoneVersion = regexp.MustCompile(`^[0-9]{4}[a-z]+$`)

// checkZones fails unless the embedded time zone rules have the version with which a URL answers.
func checkZones(url string) error {
	newest, err := fetchZoneVersion(url)
	if err != nil {
		return fmt.Errorf("cannot find the newest version of the time zone rules: %w; check the URL, or try again", err)
	}

	if newest != timezone.Version() {
		return fmt.Errorf("the time zone rules have version %s, but IANA's newest is %s; renew them as windows/timezone/doc.go says", timezone.Version(), newest)
	}
	return nil
}

func fetchZoneVersion(url string) (string, error) {
	client := http.Client{Timeout: time.Minute}
	answer, err := client.Get(url)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()

	if answer.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s answers %s", url, answer.Status)
	}
	body, err := io.ReadAll(io.LimitReader(answer.Body, 64))
	if err != nil {
		return "", err
	}

	version := strings.TrimSpace(string(body))
	if !zoneVersion.MatchString(version) {
		return "", fmt.Errorf("%s answers %q, which is not a version", url, version)
	}
	return version, nil
}
