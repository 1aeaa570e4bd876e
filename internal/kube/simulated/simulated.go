// Package simulated identifies the objects that a local cluster simulates.
package simulated

// Label has the value "true" on a simulated object, such as a node that runs no containers.
const Label = "muster.sh/simulated"
