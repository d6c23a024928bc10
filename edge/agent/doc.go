// Package agent runs the deployment of a gateway. It takes the place of the two system modules of
// Azure IoT Edge: it follows the twins of $edgeAgent and $edgeHub, reports in both, and answers the
// direct methods of $edgeAgent.
//
// A deployment is applied as a whole or not at all. The last good deployment is kept in a sealed
// file, so the gateway starts its modules without the hub. Package lifecycle decides when a module
// starts or stops, and a [driver.Driver] for each type of module does the work.
//
// The agent never reports registry passwords, variables or createOptions. It reports only what has
// changed, at a limited rate, so an idle gateway writes nothing.
package agent
