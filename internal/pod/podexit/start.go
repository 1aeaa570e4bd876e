package podexit

import "regexp"

var runtimeLayers = regexp.MustCompile(`^.*unable to start container process: (error during container init: )?`)

// StartFailure returns the reason why a process cannot start, without the prefixes that the kubelet, containerd and runc add.
func StartFailure(message string) string { return runtimeLayers.ReplaceAllString(message, "") }
