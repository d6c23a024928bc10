// Package settingstest gives tests the settings of a hub.
package settingstest
