// Package fault has the error for a problem that users can act on. Its parts stay apart until it is printed, so that a program can
// show the problem at a flag or a form field, and decide by the code.
package fault

import (
	"errors"
	"fmt"
	"strings"

	"muster.sh/muster/internal/job/cause"
)

// Error is a problem that users can act on.
type Error struct {
	Code cause.Code
	// Field is the path of the invalid field, and Fix is a sentence. Both can be empty.
	Field, Problem, Fix string
}

// New returns an error with a code and a formatted problem.
func New(code cause.Code, format string, args ...any) *Error {
	return &Error{Code: code, Problem: fmt.Sprintf(format, args...)}
}

// Invalid returns the error for an invalid field.
func Invalid(field, problem string) *Error {
	return &Error{Code: cause.InvalidSetting, Field: field, Problem: problem}
}

// Of returns the first *Error in the chain of an error, or nil.
func Of(err error) *Error {
	found, _ := errors.AsType[*Error](err)
	return found
}

// Is reports whether an error is an *Error with a code.
func Is(err error, code cause.Code) bool {
	found := Of(err)
	return found != nil && found.Code == code
}

// Error returns the field, the problem and the fix in one line.
func (e *Error) Error() string {
	text := e.Problem
	if e.Field != "" {
		text = e.Field + ": " + text
	}
	if e.Fix != "" {
		text += ". " + strings.TrimSuffix(e.Fix, ".")
	}
	return text
}
