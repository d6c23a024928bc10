// Package loginapi has the admin routes of shared logins. No response contains a password or a hash.
package loginapi
