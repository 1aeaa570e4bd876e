// Package admission decides whether a gang may start now, given the gangs that wait ahead of it.
//
// A waiting gang is protected by a Hold on the nodes and the quota that it will need. Gangs that wait for the same nodes or for
// the same limit form a Class, and the first gang of each class gets a hold. The Table keeps the holds in order. Table.Decide
// returns a placement that delays no hold, with the victims that it needs, or the Obstacle that prevents a start.
// A Line estimates the starts of gangs that have no hold.
//
// docs/concepts/guarantees.md states the guarantees that follow from these rules.
package admission
