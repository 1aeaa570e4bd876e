// Command job fails if its two arguments are equal. The tests pass the pod's node and the bad node. With one argument, it
// runs until it is terminated.
package main

import (
	"os"
	"os/signal"
	"syscall"
)

func main() {
	if len(os.Args) == 2 {
		terminated := make(chan os.Signal, 1)
		signal.Notify(terminated, syscall.SIGTERM)
		<-terminated
		os.Exit(143)
	}
	if len(os.Args) == 3 && os.Args[1] == os.Args[2] {
		os.Exit(1)
	}
}
