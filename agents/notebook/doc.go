// Package notebook contains the code that runs in a Notebook's pod. It starts the server from the image, proxies requests
// to it, tracks its activity, and stops it when it is idle.
//
// Idle detection therefore needs no RBAC permissions, and works the same for every kind of server. The package does not
// import Kubernetes libraries, because its binary is copied into each pod.
package notebook
