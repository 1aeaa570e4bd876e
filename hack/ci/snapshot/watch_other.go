//go:build !linux

package snapshot

import "errors"

func watch(string, []string) (stop func() []Input, err error) { return nil, errors.ErrUnsupported }
