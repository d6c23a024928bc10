// Package filestest runs the tests of the blob endpoint and its client against another blob
// service, such as Azurite. This verifies that the tests expect the same behavior as that
// service. A test that cannot run against another service states the reason.
//
// To start Azurite and run the tests:
//
//	test/clients/azurite.sh
package filestest
