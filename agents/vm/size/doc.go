// Package size makes free, top and uptime in a VM report the VM's resources instead of the node's.
//
// These tools read a few files in /proc, which the kernel fills with the node's values. A VM has regular files mounted
// over them, and a [Reporter] in the VM rewrites the files every second from the VM's limits and cgroup. lxcfs does the
// same from the node with FUSE. This approach needs no node daemon and no hostPath volume, and if the reporter dies,
// the files become stale instead of unreadable.
package size
