// Package sheets reads CSV files of devices for the console, which then creates the devices with the ordinary
// routes, as gemello device import does. Both use the reader in package sheet.
package sheets
