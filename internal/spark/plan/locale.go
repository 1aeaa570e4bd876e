package plan

import (
	"slices"
	"strings"
	"unicode"

	corev1 "k8s.io/api/core/v1"
)

// keepArguments gives the driver's container a UTF-8 locale if its arguments need one. In an image without a locale,
// Java replaces non-ASCII characters of arguments with question marks. Other drivers keep the locale of their image,
// because the locale also affects how Java formats numbers and dates.
func keepArguments(container *corev1.Container) {
	isASCII := !strings.ContainsFunc(strings.Join(container.Args, ""), func(r rune) bool { return r > unicode.MaxASCII })
	if isASCII || slices.ContainsFunc(container.Env, func(v corev1.EnvVar) bool { return v.Name == "LANG" }) {
		return
	}
	container.Env = append(container.Env, corev1.EnvVar{Name: "LANG", Value: "C.UTF-8"})
}
