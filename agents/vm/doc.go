// Package vm contains the code that runs in a LightVM's pod, before and alongside systemd.
//
// The container starts with the image as its root file system. [Start] mounts the disk as an overlay on it so that all
// writes persist, drops the capability to mount, and executes systemd. The user's files, packages and settings are
// therefore on the disk, and everything else comes from the current image.
package vm
