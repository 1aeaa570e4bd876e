package output

import "fmt"

// ExitStatus is an error that sets the exit status. The command has already printed its output, so the caller must not
// print the error.
type ExitStatus int

// Error implements error.
func (s ExitStatus) Error() string { return fmt.Sprintf("exit status %d", int(s)) }
